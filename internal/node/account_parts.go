package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/node/accountsync"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/profile/preferences"
)

// maxSyncedChats limits the chats in one part. The others follow as the device joins these.
const maxSyncedChats = 32

// syncedAccount cuts the account's document into the parts that the user's other devices get. It implements
// accountsync.Node.
type syncedAccount struct{ *announcer }

func (a syncedAccount) Others() []demes.DeviceID {
	cs := a.chats
	if cs.isRevoked() {
		return nil
	}
	return slices.DeleteFunc(cs.devicesOf(cs.me.Account), func(d demes.DeviceID) bool {
		return d == cs.me.Device || cs.revocations.Has(cs.me.Account, d)
	})
}

func (a syncedAccount) IsLinked(d demes.DeviceID) bool      { return a.chats.links.IsUp(d) }
func (a syncedAccount) Sleeps(d demes.DeviceID) func() bool { return a.chats.sleepCheck(d) }
func (a syncedAccount) Send(to demes.DeviceID, frame []byte) bool {
	return a.chats.sendFrame(to, frame)
}

// Parts has no revocations, because they reach every member of the chats, and so the user's devices too.
func (a syncedAccount) Parts(to demes.DeviceID) []accountsync.Part {
	cs := a.chats
	var carrier accountsync.Mailbox
	if r := cs.lookup(cs.carriersTo(cs.me.Account)[to]); r != nil {
		carrier = runnerMailbox{r}
	}
	consent := factsPart("consent", profile.Document{Consent: cs.consent.Encode()})
	marks := factsPart("verified", profile.Document{Verified: cs.verified.Encode()})
	names := factsPart("devices", profile.Document{DeviceNames: cs.deviceNames.Encode()})
	consent.Mailbox, marks.Mailbox, names.Mailbox = carrier, carrier, carrier
	marks.MailDelay, names.MailDelay = accountsync.Delay, accountsync.Delay
	parts := []accountsync.Part{consent, marks, names, cs.chatsPart(to, carrier)}
	for _, r := range cs.runners() {
		if part, isShared := r.preferencesPart(to); isShared {
			parts = append(parts, part)
		}
	}
	if cs.revocations.Has(cs.me.Account, to) { // the parts may be newer than that
		return nil
	}
	return parts
}

// factsPart returns a part whose version is the hash of its content.
func factsPart(name string, d profile.Document) accountsync.Part {
	raw := d.Encode()
	return accountsync.Part{
		Name: name, Version: demes.Sum(raw), IsEmpty: string(raw) == "{}",
		Encode: func(context.Context) ([]byte, []string) { return raw, nil },
	}
}

// chatsPart prompts a device to join the chats that it lacks. Without a link, those are the ones with a mailbox that it
// was never in. The blocks and requests go along, so that no chat arrives before the one that applies to it.
func (cs *chats) chatsPart(to demes.DeviceID, carrier accountsync.Mailbox) accountsync.Part {
	isLinked := cs.links.IsUp(to)
	part := accountsync.Part{Name: "chats", Repeats: true}
	if !isLinked {
		part.Mailbox = carrier
	}
	var missing []demes.ChatID
	var ids [][]byte
	for _, r := range cs.runners() {
		in := r.members.Load()
		if in == nil || !in.isLive {
			continue
		}
		_, isMember := in.devices[to]
		canJoin := isLinked || !in.ownGone[to] && len(r.mailReaders()) > 0
		if isMember || !canJoin {
			continue
		}
		missing, ids = append(missing, r.id), append(ids, r.id[:])
		if cs.isWorthPush(r.id) {
			part.Steps++
		}
	}
	part.Version, part.IsEmpty = demes.Sum(ids...), len(missing) == 0
	part.Encode = func(ctx context.Context) ([]byte, []string) { return cs.encodeChats(ctx, to, missing) }
	return part
}

func (cs *chats) encodeChats(ctx context.Context, to demes.DeviceID, missing []demes.ChatID) (document []byte, steps []string) {
	d := profile.Document{Consent: cs.consent.Encode()}
	for _, id := range missing {
		if len(d.Chats) == maxSyncedChats {
			break
		}
		one := cs.joinInfoFor(ctx, id, to)
		if one == nil {
			continue
		}
		d.Chats = append(d.Chats, profile.NewReturn(one))
		if cs.isWorthPush(id) {
			steps = append(steps, joinStep(id))
		}
	}
	if len(d.Chats) == 0 {
		return nil, nil
	}
	return d.Encode(), steps
}

// isWorthPush reports whether a device that seems to lack a chat should be woken for it.
func (cs *chats) isWorthPush(id demes.ChatID) bool {
	r := cs.runner(id)
	return r != nil && r.hasMessage.Load() && r.hasReadMail.Load()
}

// sharedPreferences is an immutable snapshot of a chat's preferences. Any goroutine may read it.
type sharedPreferences struct {
	preferences.Preferences
	version preferences.Version
	lasting demes.Hash // the version of what the file at a server has
}

// cachePreferences stores a snapshot of the chat's preferences if they have changed, and wakes the syncer.
func (r *runner) cachePreferences() {
	version, isKnown := r.feed.PrefsVersion()
	isOut := r.feed.Hidden() || r.chat.Facts().Gone() || r.chat.Facts().IsKeeper()
	if isOut || !isKnown {
		r.preferences.Store(nil)
		return
	}
	if last := r.preferences.Load(); last != nil && last.version == version {
		return
	}
	chosen, _ := r.feed.Prefs() // they are loaded
	r.preferences.Store(&sharedPreferences{chosen, version, chosen.Lasting().Version().Hash()})
	r.accountSync.Wake()
}

// preferencesPart returns the chat's preferences, if the device is in the chat. They are mailed only through the chat's
// own mailbox, so they arrive after the chat, and reach no relay that the chat does not use.
func (r *runner) preferencesPart(to demes.DeviceID) (part accountsync.Part, isShared bool) {
	own, in := r.preferences.Load(), r.members.Load()
	if own == nil || in == nil || in.active[to] != r.me.Account {
		return part, false
	}
	part = accountsync.Part{
		Name: "preferences " + r.id.String(), Version: own.version.Hash(), IsEmpty: own.IsEmpty(),
		Core: own.version.Rest, HasDraft: own.Draft != "", MailDelay: accountsync.Delay,
	}
	part.Encode = func(context.Context) ([]byte, []string) {
		d := profile.Document{Preferences: map[string]preferences.Preferences{r.id.String(): own.Preferences}}
		return d.Encode(), nil
	}
	if len(r.mailReaders()) > 0 {
		part.Mailbox = runnerMailbox{r}
	}
	return part, true
}

// runnerMailbox implements accountsync.Mailbox. A chat that is opened again has a new runner, and an empty queue.
type runnerMailbox struct{ r *runner }

func (m runnerMailbox) Update(ctx context.Context, change func(*dispatch.Queue)) error {
	return m.r.mutate(ctx, func(c *chat.Chat, now demes.Now) error {
		change(c.At(now).Mailbox().Dispatches())
		return nil
	})
}
