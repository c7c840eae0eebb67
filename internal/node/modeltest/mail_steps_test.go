package modeltest

import (
	"encoding/base64"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// theft is a revoked device that goes on visiting.
type theft struct {
	stolen     *device
	notice     string          // the word that its owner wrote right after the revocation
	knownSince map[*device]int // the step at which a device first showed that word
}

// otherChat is a second chat of Ben and one other person.
type otherChat struct {
	id    demes.ChatID
	guest *person
	word  string // Ben's latest
}

// revokeStolen has a running device revoke another one of its user, who then says so in the group.
func (w *mailWorld) revokeStolen(d, stolen *device) {
	w.tracef("%s revokes %s", d.name, stolen.name)
	w.destroy(stolen)
	w.must(stolen.prepare(stolen.ignoreRevocations))
	w.t.Cleanup(stolen.kill)
	w.must(d.RevokeDevice(ctx, stolen.id))
	w.step++
	notice := w.sayPadded(d, 0).words[0]
	w.thefts = append(w.thefts, &theft{stolen, notice, map[*device]int{d: w.step}})
}

// ignoreRevocations fills a profile's quota for revocations of its account. Otherwise a stolen device would stop by
// itself when it hears of its own, and the checks would not show what it can decrypt.
func (d *device) ignoreRevocations(s *store.Store) error {
	nobody := &wire.DeviceCert{Account: d.owner.account[:], Device: make([]byte, len(d.id))}
	filler := slices.Repeat([]*wire.Revocation{{Revoked: nobody, By: nobody}}, max(profile.MaxRevocations, wire.MaxNews+1))
	return s.SetValue(storekey.StoredProfile("revocations"), wire.Marshal(&wire.AccountNews{Revocations: filler}))
}

// sayPadded sends a word, followed by random text of some length.
func (w *mailWorld) sayPadded(d *device, length int) *message {
	padding := make([]byte, base64.RawStdEncoding.DecodedLen(length))
	for i := range padding {
		padding[i] = byte(w.Uint32())
	}
	return w.send(d, func(word string) (demes.MessageView, error) {
		return d.SendMessage(ctx, w.chat, word+" "+base64.RawStdEncoding.EncodeToString(padding), nil, "")
	})
}

// sayIn sends a new word to a chat other than the group, and returns it.
func (w *mailWorld) sayIn(d *device, chat demes.ChatID) string {
	word := w.newWord()
	w.tracef("    %s, in another chat", word)
	_, err := d.SendMessage(ctx, chat, word, nil, "")
	w.must(err)
	return word
}

// startOtherChat has Ben found a second chat, and a device ask to join it.
func (w *mailWorld) startOtherChat(guest *device) *otherChat {
	ben, other := w.founder(), &otherChat{guest: guest.owner}
	w.arrive(ben)
	other.id = w.foundWithMailbox(ben, "Geese")
	other.word = w.sayIn(ben, other.id)
	w.must(ben.SetSettings(ctx, other.id, demes.SettingsChange{History: new(true)}))
	link, _, err := ben.Invite(ctx, other.id, 1, 0)
	w.must(err)
	w.depart(ben)
	w.during(guest, func() {
		_, err := guest.Join(ctx, link, "", "")
		w.must(err)
	})
	w.others = append(w.others, other)
	return other
}

// inviteGuests has Ben make one link, and several new people use it on the same day.
func (w *mailWorld) inviteGuests(count int) {
	w.visit(w.founder(), "invite")
	for range count {
		guest := w.addGuestByLink(w.link)
		guest.needsLink = false
		w.pass(readTime)
		w.depart(guest)
	}
}

// replaceByBackup loses a device. Its user restores their latest backup on a new one, and revokes the old one.
func (w *mailWorld) replaceByBackup(d *device) *device {
	w.tracef("%s is lost, and restored", d.name)
	next := w.restoreFrom(d, d.owner.backup)
	next.needsLink = next.needsLink || w.hasChangedMailbox // the backup may name no relay in use
	w.during(next, func() { w.decide(next, next.RevokeDevice(ctx, d.id)) })
	return next
}

// setConsent has the user of a running device turn mailboxes on or off.
func (w *mailWorld) setConsent(d *device, agrees bool) {
	w.tracef("%s uses mailboxes: %v", d.name, agrees)
	d.refusesMail.Store(false)
	w.decide(d, d.ChangeNetworkSettings(ctx, demes.NetworkChange{Mailboxes: &agrees}))
	w.pass(postTime) // for its last letter
	d.refusesMail.Store(!agrees)
}

// setRelays has a running device give the group's mailbox one relay, and spares.
func (w *mailWorld) setRelays(d *device, relay int, spares ...int) {
	w.tracef("%s chooses relay %d, and the spares %v", d.name, relay, spares)
	urls := []string{}
	for _, spare := range spares {
		urls = append(urls, w.allRelays[spare].URL)
	}
	_, err := d.SetMailbox(ctx, w.chat, []string{w.allRelays[relay].URL}, urls...)
	if w.decide(d, err) != nil {
		w.chosenRelay, w.hasChangedMailbox = w.allRelays[relay].URL, true
	}
}

func (w *mailWorld) turnMailboxOff(d *device) {
	w.tracef("%s turns the mailbox off", d.name)
	if w.decide(d, d.DeleteMailbox(ctx, w.chat)) != nil {
		w.chosenRelay, w.hasChangedMailbox = "", true
	}
}
