package nodecmd

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// testRelays has the node test the relays of its chats.
func testRelays(ctx context.Context, node *client.Client) []check {
	tested, err := client.Post[struct{ Relays []demes.RelayView }](ctx, node, "/network/relays/check", nil)
	relays := checkRelays(tested.Relays, dispensableRelays(ctx, node, tested.Relays)...)
	return slices.Concat(relays, checkProxy(tested.Relays), unchecked("mailboxes", err))
}

// checkProxy says what uses the node's proxy and what does not, if a relay is reached through one.
func checkProxy(relays []demes.RelayView) []check {
	at := slices.IndexFunc(relays, func(r demes.RelayView) bool { return r.Proxy != "" && wording.IsWorking(r) })
	if at < 0 {
		return nil
	}
	return []check{{Name: "proxy", OK: true, Detail: "Mailbox servers are reached through " + relays[at].Proxy,
		Advice: "Connections to members, calls, the BitTorrent network, link previews and push notifications do not use it, and show your address."}}
}

// dispensableRelays returns the tested relays whose chats all have a relay or a spare that works. It returns none if
// the node does not tell.
func dispensableRelays(ctx context.Context, node *client.Client, tested []demes.RelayView) (urls []string) {
	list, err := client.Get[task.ChatList](ctx, node, "/chats")
	if err != nil {
		return nil
	}
	works, needed := map[string]bool{}, map[string]bool{}
	for _, relay := range tested {
		works[relay.URL] = wording.IsWorking(relay)
	}
	for _, chat := range slices.DeleteFunc(list.Chats, func(chat demes.ChatView) bool { return !chat.Mailbox }) {
		mailbox, err := client.Get[demes.MailboxView](ctx, node, client.Path("chats", chat.ID, "mailbox"))
		if err != nil {
			return nil
		}
		all := slices.Concat(mailbox.Relays, mailbox.Spares)
		isServed := slices.ContainsFunc(all, func(r demes.RelayView) bool { return works[r.URL] })
		for _, relay := range all {
			needed[relay.URL] = needed[relay.URL] || !isServed
		}
	}
	for _, relay := range tested {
		if isNeeded, isUsed := needed[relay.URL]; isUsed && !isNeeded {
			urls = append(urls, relay.URL)
		}
	}
	return urls
}

// checkRelays has one result for each relay, or one for all if this device contacts none. The failure of a
// dispensable relay is only mentioned.
func checkRelays(relays []demes.RelayView, dispensable ...string) (checks []check) {
	if len(relays) > 0 && !slices.ContainsFunc(relays, func(r demes.RelayView) bool { return r.State != demes.RelayOff }) {
		return []check{{Name: "mailbox", OK: true, Skipped: true, Detail: "Not checked: a chat has a mailbox, but this device does not use mailboxes",
			Advice: "To get messages that were sent while you were offline: demes node network --mailboxes on"}}
	}
	for _, relay := range relays {
		name := wording.RelayName(relay.URL)
		c := check{Name: "mailbox", OK: true, Detail: name + " takes and returns messages"}
		switch relay.State {
		case demes.RelayReady, demes.RelayIdle:
		case demes.RelayOff:
			c.Skipped = true
			c.Detail = "Not checked: " + name + ", because this device does not use public mailboxes"
			c.Advice = "To agree to them: demes node network --mailboxes on"
		case demes.RelayLimited:
			c.Detail, c.Advice = name+" works. "+relay.Detail, "DeMes sends less often there for a while."
		default:
			c.OK, c.Detail = false, name+" does not work. "+relay.Detail
			c.Advice = relayAdvice(relay)
			if slices.Contains(dispensable, relay.URL) {
				c.OK, c.Advice = true, "Its chats use another server meanwhile."
			}
		}
		checks = append(checks, c)
	}
	return checks
}

// relayAdvice says what to do about a relay that does not work.
func relayAdvice(relay demes.RelayView) string {
	const proxyAdvice = "Check HTTPS_PROXY and ALL_PROXY where the node starts: http://HOST:PORT or socks5h://HOST:PORT."
	switch {
	case relay.Reason == demes.RelayProxy:
		return proxyAdvice
	case relay.Reason == demes.RelayProxyAddress:
		return proxyAdvice + " In a password, write # as %23, / as %2F, ? as %3F and % as %25."
	case relay.Reason == demes.RelayLocalServer:
		return "" // the detail has the advice
	case demes.IsServerRelay(relay.URL):
		return "This is a chat's own server. Check that it runs with --web, and run demes node doctor there. If it is gone for good, an admin runs: demes chat server off"
	}
	return "A chat needs one server that works. If this lasts, choose others: demes chat mailbox on [RELAY...]"
}
