package courier

import (
	"context"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The user's consent concerns public relays. A chat's own server is one of its keepers, to which the members connect
// anyway (spec/server.md#known-servers).

// valueServers is the key of the known servers, one on each line, oldest first. They outlast their keepers, because a
// replacement is voted in through its own mailbox.
var valueServers = storekey.NewProfile("known servers", storekey.OfDevice, storekey.KeptOnRestore)

// maxServers bounds the known servers, far above what one person uses. The oldest is evicted.
const maxServers = 256

func (ms *Mailboxes) loadServers() {
	value, _ := ms.cfg.Store.Value(valueServers) // the chats repeat those of their keepers
	ms.servers.Store(new(mailbox.Servers(strings.Fields(string(value)))))
}

func (ms *Mailboxes) knownServers() mailbox.Servers { return *ms.servers.Load() }

// HasServer reports whether any of the relays is at a known server.
func (ms *Mailboxes) HasServer(relays []string) bool { return ms.knownServers().HasAny(relays) }

// TrustServers records the servers among relays that come with a keeper, or from a device of the user.
func (ms *Mailboxes) TrustServers(relays []string) { ms.addServers(mailbox.ServersAt(relays...)) }

// addServers persists servers, and wakes the chats and joins that may wait for one of them.
func (ms *Mailboxes) addServers(servers mailbox.Servers) {
	ms.addingServers.Lock()
	defer ms.addingServers.Unlock()
	all := slices.Clone(ms.knownServers())
	for _, one := range servers {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	if len(all) == len(ms.knownServers()) {
		return
	}
	all = all[max(len(all)-maxServers, 0):]
	if err := ms.cfg.Store.SetValue(valueServers, []byte(strings.Join(all, "\n"))); err != nil {
		ms.cfg.Log.Warn("the known servers were not stored", "err", err)
	}
	defer ms.cfg.Wake()
	ms.mu.Lock()
	defer ms.mu.Unlock()
	ms.servers.Store(&all)
	close(ms.changed)
	ms.changed = make(chan struct{})
}

// ForOwnDevice returns the relays to name to another device of the user, which trusts the servers among them. It omits
// those that look like a server and that this device does not contact.
func (ms *Mailboxes) ForOwnDevice(relays []string) []string {
	return slices.DeleteFunc(slices.Clone(relays), func(url string) bool {
		return demes.IsServerRelay(url) && !ms.Allowed() && !ms.knownServers().Has(url)
	})
}

// mayContact reports whether this device may contact a relay now.
func (ms *Mailboxes) mayContact(url string) bool {
	return ms.Allowed() || ms.cfg.Possible && ms.knownServers().Has(url)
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

// checkOffered returns an error if a typed address looks like a server's, but is none of this chat. A guest whose
// link names a keeper would contact it unasked.
func (o Operations) checkOffered(c *chat.Chat, typed []string) error {
	for _, one := range typed {
		url, _ := o.ms.client.NormalizeURL(one) // checkNamed reports that
		if demes.IsServerRelay(url) && !c.Servers().IsKnown(url) {
			return demes.Problem(demes.CodeBadInput, "This chat has no such server", "Add it to the chat first, and then run: demes chat server on")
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

// UseServerMailbox is UseServer without a change of the chat's browser app.
func (o Operations) UseServerMailbox(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) error {
	if _, err := o.checkServer(ctx, id, keeper); err != nil {
		return err
	}
	return o.ms.cfg.Submit(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Servers().AnswerForMailbox(keeper, true) }, nil)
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
		return checked, demes.ProblemOf(demes.CodeUnreachable, "The server's mailbox does not work yet",
			"Nothing was changed. To find the cause, run demes node doctor on the server. "+checked.CodedDetail)
	}
	return checked, nil
}

// DismissServer ends the question about a keeper's offer on this device.
func (o Operations) DismissServer(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) error {
	return o.ms.cfg.Submit(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Servers().Dismiss(keeper) }, nil)
}
