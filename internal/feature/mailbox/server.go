package mailbox

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

// The user's consent concerns public relays. A chat's own server is one of its keepers, to which the members connect
// anyway (spec/server.md#consent).

// mayContact reports whether this device may contact a relay now.
func (ms *Mailboxes) mayContact(url string) bool {
	return ms.Allowed() || ms.cfg.Possible && demes.IsServerRelay(url)
}

// MayUse reports whether this device may contact any of the relays.
func (ms *Mailboxes) MayUse(relays []string) bool { return slices.ContainsFunc(relays, ms.mayContact) }

// permitted returns those of the relays that this device may contact.
func (ms *Mailboxes) permitted(relays []string) []string {
	return slices.DeleteFunc(slices.Clone(relays), func(url string) bool { return !ms.mayContact(url) })
}

// open opens a box at the permitted relays. Nothing else opens one.
func (ms *Mailboxes) open(relays []string, secrets []nostr.Secret, since map[string]int64, spares ...string) *nostr.Box {
	return ms.client.Open(ms.permitted(relays), secrets, since, ms.permitted(spares)...)
}

// MayUseAny reports whether the user allows public relays, or some chat has its own server.
func (ms *Mailboxes) MayUseAny() bool {
	return ms.Allowed() || slices.ContainsFunc(ms.runningCouriers(), func(co *Courier) bool { return ms.MayUse(co.snapshot().relays) })
}

// withoutPasses returns relays for another chat, whose members must not learn a server's pass.
func withoutPasses(relays []string) (out []string) {
	for _, url := range relays {
		out = append(out, wire.WithoutPass(url))
	}
	return out
}

// checkOffered returns an error if a typed address looks like a server's, but is none of this chat. The members would
// contact it unasked.
func (o Operations) checkOffered(c *chat.Chat, typed []string) error {
	for _, one := range typed {
		url, _ := o.ms.client.NormalizeURL(one) // checkNamed reports that
		if demes.IsServerRelay(url) && !c.Servers().IsKnown(url) {
			return demes.Problem(demes.CodeBadInput, "This chat has no such server", "Add it as a keeper first, and then run: demes chat server on")
		}
	}
	return nil
}

// UseServer tests the mailbox that a keeper has offered, and then moves the chat there. With use false, the chat stops
// using that server.
func (o Operations) UseServer(ctx context.Context, id demes.ChatID, keeper demes.DeviceID, use bool) (demes.MailboxView, error) {
	var checked []demes.RelayView
	if use {
		one, err := o.checkServer(ctx, id, keeper)
		if err != nil {
			return demes.MailboxView{}, err
		}
		checked = append(checked, one)
	}
	return o.applyAndView(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Servers().Answer(keeper, use) }, checked)
}

// checkServer returns an error unless the user may accept a keeper's offer, and its mailbox works.
func (o Operations) checkServer(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) (demes.RelayView, error) {
	if !o.ms.cfg.Possible {
		return demes.RelayView{}, unavailableError()
	}
	var url string
	err := o.ms.cfg.Submit(ctx, id, nil, func(c *chat.Chat) error {
		url = c.Servers().Relay(keeper)
		return c.Servers().CheckAnswer(keeper)
	})
	if err != nil {
		return demes.RelayView{}, err
	}
	checked := o.check(ctx, []string{url})[0]
	if checked.State != demes.RelayReady {
		return checked, demes.Problem(demes.CodeUnreachable, "The server's mailbox does not work yet",
			"Nothing was changed. To find the cause, run demes node doctor on the server. "+checked.Detail)
	}
	return checked, nil
}

// DismissServer ends the question about a keeper's offer on this device.
func (o Operations) DismissServer(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) error {
	return o.ms.cfg.Submit(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Servers().Dismiss(keeper) }, nil)
}
