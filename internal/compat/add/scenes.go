package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat/sample"
)

// scenes are what each release plays. When a release stores something new, add it to a scene, for
// that format and later ones.
var scenes = []struct {
	name  string
	only  int // the one format that plays it; 0: all
	since int // the first format that plays it
	play  func(*stage)
}{
	{name: "friends", play: friends},
	{name: "guests", play: guests},
	{name: "crowd", only: 1, play: crowd},
	{name: "unknown", only: 2, play: unknown},
	{name: "saved", since: 3, play: saved},
	{name: "prologue", since: 5, play: prologue},
	{name: "imports", only: 5, play: overlappingImports},
	{name: "server", since: 6, play: ownServer},
	{name: "waiting", since: 8, play: waiting},
}

// friends has a bit of everything. Ann has two devices. Cy is killed early and misses much, Di comes
// and leaves, and Bo's last message has reached nobody. Bo and Cy also wait in a lobby.
func friends(s *stage) {
	ann, bo, cy, di := s.add("Ann"), s.add("Bo"), s.add("Cy"), s.add("Di")
	ducks := begin("Ducks", ann, bo, cy)
	first := ann.sendText(ducks, "Who feeds the ducks?")
	bo.write(ducks, body{"text": "I do, with **oats**", "reply_to": first})
	cy.call("PATCH", ducks.message("messages", cy.sendText(ducks, "Bred is bad for them")), body{"text": "Bread is bad for them"})
	bo.call("DELETE", ducks.message("messages", bo.sendText(ducks, "Wrong chat")), nil)
	cy.react(ducks, first, "🦆")
	ann.call("PUT", ducks.at("/members/"+bo.account()+"/role"), body{"role": "admin"})
	ann.call("PUT", ducks.at("/safety/"+bo.account()), body{"verified": true})
	cy.join(bo.invite(bo.found("Next trip"), false))
	tablet := ann.addDevice("Ann's tablet")
	cy.restart()
	tablet.sendText(ducks, "Grüße vom Tablet")
	awaitAgreement(ducks, ann, bo, cy, tablet)
	cy.setPassphrase()
	cy.kill()

	di.join(ann.invite(ducks, false))
	di.sendText(ducks, "I only came to say hello")
	di.call("POST", ducks.at("/leave"), nil)
	until("Di is out", func() bool { return len(field[[]fields](ann.view(ducks), "members")) == 4 })
	di.stop()
	ann.call("PATCH", string(ducks), body{"title": "Ducks and geese"})
	ann.call("PATCH", string(ducks), body{"settings": body{"admins_invite": true}})
	if s.release.Format > 1 {
		filesAndPolls(ducks, ann, bo)
	}
	if s.release.Format > 2 {
		bo.call("PUT", ducks.message("messages", first)+"/pin", nil)
		bo.call("PUT", ducks.message("messages", first)+"/star", nil)
		ann.call("PATCH", string(ducks), body{"description": "We feed them on Sundays"})
	}
	s.Invite = ann.invite(ducks, true)
	ann.sendText(ducks, "The geese are back")
	bo.sendText(ducks, "Cy will want to see them")
	awaitAgreement(ducks, ann, bo, tablet)
	ann.call("POST", ducks.at("/read"), body{"position": 3})
	ann.export(ducks)
	ann.setPassphrase()
	tablet.stop()
	ann.stop()
	bo.restart()
	bo.write(ducks, body{"text": "Is anybody there?"})
	bo.kill()
	s.addToSample(ann, tablet, bo, cy, di)
}

// addDevice starts a further device of the node's account, and waits until it is in its chat.
func (n *node) addDevice(name string) *node {
	other := n.stage.newNode(sample.Profile{Name: name})
	other.launch("--link", field[string](n.call("POST", "/account/devices", nil), "link"))
	until("the new device asks", func() bool { return field[fields](n.call("GET", "/account/devices", nil), "pending") != nil })
	pending := field[fields](n.call("GET", "/account/devices", nil), "pending")
	n.call("POST", "/account/devices/confirm", body{"code": field[string](pending, "code")})
	other.await()
	until("the new device is in the chat", func() bool { return len(field[[]fields](other.call("GET", "/chats", nil), "chats")) > 0 })
	return other
}

// upload uploads a file that repeats a line, and returns its id.
func (n *node) upload(name, line string) string {
	content := bytes.Repeat([]byte(line), 100)
	n.stage.Sent[name] = content
	file, err := n.api.Upload(context.Background(), demes.NewFile{Name: name, Type: "text/plain"}, int64(len(content)), bytes.NewReader(content))
	check("upload a file", err)
	return file.ID
}

// filesAndPolls adds what the first release did not have.
func filesAndPolls(c chat, ann, bo *node) {
	ann.write(c, body{"text": "What they like", "files": []string{ann.upload("food.txt", "oats, peas and lettuce\n")}})
	poll := field[string](bo.call("POST", c.at("/polls"), body{"question": "When?", "options": []string{"Saturday", "Sunday"}}), "id")
	bo.sendText(c, "Please vote")
	awaitAgreement(c, bo, ann)
	ann.call("POST", c.message("polls", poll)+"/choices", body{"option": 1})
	bo.call("PATCH", c.at("/desk"), body{"draft": "One more thing", "pinned": true})
}

// export saves what a user takes out of the program.
func (n *node) export(c chat) {
	s := n.stage
	s.Words = field[[]string](n.call("POST", "/account/words", body{}), "words")
	n.call("PATCH", "/account", body{"words_saved": true})
	s.AccountFile = field[[]byte](n.call("POST", "/account/export", body{"passphrase": sample.Passphrase}), "file")
	if s.release.Format == 1 {
		return
	}
	s.Exports = map[string][]byte{}
	queries := map[string]string{"html": "format=html", "jsonl": "format=jsonl"}
	if s.release.Format > 6 {
		queries["zip"] = "format=zip"
		queries["pages"] = "format=pages&zone=Europe/Berlin"
		queries["pages-fa"] = "format=pages&zone=Asia/Tehran&language=fa&clock=12"
	}
	for format, query := range queries {
		var err error
		s.Exports[format], err = n.api.Read(context.Background(), c.at("/export?signed=true&"+query))
		check("export the chat", err)
	}
}

// guests has what the releases judge differently. The founder writes alone, lets in a first guest
// without the history and another one with it, and leaves. Di is killed while she fetches the history.
func guests(s *stage) {
	ann, bo, cy, di := s.add("Ann"), s.add("Bo"), s.add("Cy"), s.add("Di")
	notes := begin("Notes", ann)
	ann.sendText(notes, "A note to myself")
	bo.join(ann.invite(notes, false))
	bo.sendText(notes, "The first guest is here")
	cy.join(ann.invite(notes, true))
	cy.sendText(notes, "And the second")
	awaitAgreement(notes, ann, bo, cy)
	until("three vote", func() bool { return len(ann.members(notes, "council")) == 3 })
	ann.call("POST", notes.at("/leave"), nil)
	until("Ann is out", func() bool { return len(field[[]fields](cy.view(notes), "members")) == 2 })
	cy.sendText(notes, "The founder has left")
	ann.stop()
	link := cy.invite(notes, true)
	slow := func(n *node) body {
		return body{"peer": n.device(), "delay_ms": 400, "jitter_ms": 0, "loss": 0, "cut": false}
	}
	di.call("PUT", "/faults", body{"links": []body{slow(bo), slow(cy)}})
	di.join(link)
	di.kill()
	bo.sendText(notes, "Di is gone again")
	awaitAgreement(notes, bo, cy)
	bo.stop()
	cy.stop()
	s.addToSample(cy, bo, di)
	if !bytes.Contains(di.Chats, []byte(`"history":{`)) {
		check("kill Di in time", fmt.Errorf("she has the history already: %s", di.Chats))
	}
}

// prologue has a second guest, Cy, who gets the founder's first messages without the history. Before he joins, the
// first guest votes on one of them.
func prologue(s *stage) {
	ann, bo, cy := s.add("Ann"), s.add("Bo"), s.add("Cy")
	trip := begin("Trip", ann)
	poll := field[string](ann.call("POST", trip.at("/polls"), body{"question": "When?", "options": []string{"Saturday", "Sunday"}}), "id")
	ann.call("PATCH", trip.message("messages", ann.sendText(trip, "Bring bots")), body{"text": "Bring boots"})
	ann.call("PUT", trip.message("messages", poll)+"/pin", nil)
	s.Invite = ann.invite(trip, false)
	bo.join(s.Invite)
	awaitAgreement(trip, ann, bo)
	bo.call("POST", trip.message("polls", poll)+"/choices", body{"option": 1})
	bo.sendText(trip, "Cy does not get this")
	cy.join(s.Invite)
	cy.sendText(trip, "Hello")
	until("Cy has the prologue", func() bool { return len(field[[]fields](cy.call("GET", trip.at("/messages"), nil), "messages")) == 3 })
	awaitAgreement(trip, ann, bo, cy)
	for _, n := range []*node{cy, bo, ann} {
		n.stop()
	}
	s.addToSample(ann, bo, cy)
}

// crowd has seven electors of the first release, who part. The first three of the sample are most of
// the council. They settle a commit and a message, which never become final. The other four then
// begin a generation without these.
func crowd(s *stage) {
	var all []*node
	for _, name := range []string{"Ann", "Bo", "Cy", "Di", "Ed", "Fay", "Gus"} {
		all = append(all, s.add(name))
	}
	choir := begin("Choir", all[0], all[1:]...)
	until("seven elect", func() bool {
		return len(all[0].members(choir, "elector")) == 7 && len(all[0].members(choir, "council")) == 5
	})
	link := all[0].invite(choir, false)
	all[1].sendText(choir, "All seven have this")
	awaitAgreement(choir, all...)
	for _, n := range all {
		until("it is final", func() bool {
			v := n.view(choir)
			return field[int](v, "final") == field[int](field[fields](v, "head"), "index")
		})
	}
	hal, council, epoch := s.add("Hal"), all[0].members(choir, "council"), field[int](all[0].view(choir), "epoch")
	var three, four []*node
	for _, n := range all {
		if len(three) < 3 && slices.Contains(council, n.device()) {
			three = append(three, n)
		} else {
			four = append(four, n)
		}
	}
	for _, n := range four {
		n.kill()
	}
	hal.call("POST", "/joins", body{"link": link})
	until("Hal is added", func() bool { return field[int](three[0].view(choir), "epoch") > epoch })
	three[0].sendText(choir, "Only three have this")
	awaitAgreement(choir, three...)
	for _, n := range append(three, hal) {
		n.kill()
	}
	for _, n := range three {
		n.start() // to empty its write-ahead log, which is large
		n.stop()
	}
	for _, n := range four {
		n.start()
	}
	four[0].sendText(choir, "Four go on")
	four[1].sendText(choir, "Without the three")
	awaitAgreement(choir, four...)
	for _, n := range four {
		n.stop()
	}
	s.addToSample(append(three, four...)...)
}
