package main

import (
	"slices"

	"github.com/demes-chat/demes/internal/compat/sample"
)

// serverOrigin leads to loopback: see hostsFile.
const serverOrigin = "https://chat.example"

// withMail is the command of a member who may use the server's mailboxes.
var withMail = []string{"run", "--no-browser", "--faults", "--local-mailboxes"}

// expectServer starts the certificate authority, and lets the nodes resolve the server's name.
func (s *stage) expectServer() {
	s.Server = &sample.Server{Origin: serverOrigin, ACMEDirectory: acmeDirectory, Root: s.startAuthority()}
	s.flags = []string{"--no-dht", "--no-port-mapping", "--public", "127.0.0.1"} // with --loopback, a node resolves no name
}

// ownServer has a group with its own server, and a private chat of Ann and Bo that has inherited the mailbox. Nobody agrees
// to public relays. Cy's removal changes the pass. Bo is offline for Ann's last message in each chat, and for her file.
func ownServer(s *stage) {
	s.expectServer()
	ann, bo, cy := s.addWith("Ann", withMail...), s.addWith("Bo", withMail...), s.addWith("Cy", withMail...)
	family := begin("Family", ann, bo, cy)
	keeper := ann.addServer(family)
	s.Server.Outdated = ann.relay(family)
	ann.call("DELETE", family.at("/members/"+cy.device()), nil)
	until("the pass has changed", func() bool {
		s.Server.Current = ann.relay(family)
		return s.Server.Current != s.Server.Outdated && bo.relay(family) == s.Server.Current
	})
	cy.stop()
	private := ann.foundPrivate(bo)
	for _, c := range []chat{family, private} {
		until("Bo has the mailbox", func() bool { return bo.relay(c) != "" })
		bo.sendText(c, "Back tomorrow")
		awaitAgreement(c, ann, bo)
	}
	bo.stop()

	ann.write(private, body{"text": "Just between us"})
	ann.write(family, body{"text": "The recipe", "files": []string{ann.upload("cake.txt", "flour, eggs and plums\n")}})
	until("the keeper has the file", func() bool {
		return slices.ContainsFunc(field[[]fields](ann.call("GET", family.at("/messages"), nil), "messages"), func(m fields) bool {
			files := field[[]fields](m, "files")
			return len(files) > 0 && field[int](files[0], "keepers") > 0
		})
	})
	ann.awaitPosted(family, private)
	ann.stop()
	keeper.stop()
	s.addToSample(ann, bo, keeper)
}

// addServer starts a server, waits for its certificate, and moves the chat's mailbox there.
func (n *node) addServer(c chat) *node {
	keeper := n.stage.addWith("Server", "serve", "--web", serverOrigin, "--acme-directory", acmeDirectory)
	keeper.isKeeper = true
	awaitPage(serverOrigin, n.stage.Server.Root)
	keeper.join(field[string](n.call("POST", c.at("/invites"), body{"keeper": true}), "link"))
	until("the server offers its mailbox", func() bool { return n.view(c)["server_offer"] != nil })
	n.call("PUT", c.at("/server"), body{"keeper": keeper.device(), "answer": "on"})
	until("the chat has the mailbox", func() bool { return n.relay(c) != "" })
	return keeper
}

// relay returns the URL of a chat's first relay, or "".
func (n *node) relay(c chat) string {
	relays := field[[]fields](n.call("GET", c.at("/mailbox"), nil), "relays")
	if len(relays) == 0 {
		return ""
	}
	return field[string](relays[0], "url")
}

// foundPrivate founds a private chat, which the sample calls "Private", and waits until the other person has it.
func (n *node) foundPrivate(other *node) chat {
	id := field[string](n.call("POST", "/chats", body{"with": []string{other.account()}}), "id")
	n.stage.Chats["Private"] = id
	until(other.Name+" has the private chat", func() bool {
		return slices.ContainsFunc(field[[]fields](other.call("GET", "/chats", nil), "chats"), func(v fields) bool { return field[string](v, "id") == id })
	})
	return chat("/chats/" + id)
}
