package modeltest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/wire"
)

// check returns the first promise that does not hold now.
func (w *mailWorld) check() error {
	members, err := w.checkMemberships()
	if err != nil {
		return err
	}
	err = checkEach(members, w.checkComplete, w.checkCaughtUp, w.checkSameChat, w.checkSameRelays, w.checkServer, w.checkShownOnce, w.checkGone, w.checkFiles)
	err = cmp.Or(err, w.checkReceipts(members), w.checkSideMessages(), w.checkOtherChats())
	if err != nil {
		return err
	}
	err = checkEach(members, w.checkSettled, w.checkSameMessages, w.checkWholeViews)
	return cmp.Or(err, w.checkReceiptsArrive(members))
}

// checkSameRelays checks that the device has the mailbox that Ben chose last.
func (w *mailWorld) checkSameRelays(s, _ *snapshot) error {
	v, err := s.Mailbox(ctx, w.chat)
	if err != nil || len(v.Relays) != 1 || wire.WithoutPass(v.Relays[0].URL) != w.chosenRelay {
		return fmt.Errorf("S9: %s has the relays %v, want %s: %v", s.name, v.Relays, w.chosenRelay, err)
	}
	return nil
}

// maxFileAge is for how long a mailbox carries a file (docs/limits.md).
const maxFileAge = 30 * day

// finds reports whether a device shows a word in any of its chats.
func (d *device) finds(word string) bool {
	chats, _ := d.Chats(ctx) // none if it was killed
	return slices.ContainsFunc(chats, func(v demes.ChatView) bool {
		all, _ := d.messages(d.world.chatID(v, nil))
		return slices.ContainsFunc(all, func(m demes.MessageView) bool { return wordPattern.FindString(m.Text) == word })
	})
}

// sign returns what a device tells its user about the last message of a chat.
func (d *device) sign(chat demes.ChatID) string {
	v, _ := d.Chat(ctx, chat)
	return wording.Status(v)
}

// checkOtherChats checks that the guest of each further chat is in it, and reads what Ben wrote there.
func (w *mailWorld) checkOtherChats() error {
	for _, other := range w.others {
		reads := slices.ContainsFunc(other.guest.devices, func(d *device) bool { return d.finds(other.word) })
		// A chat that a backup lacks comes back only through one that is shared.
		hasNoWayBack := other.guest.hasReturned && len(other.guest.lost) > 0
		if !reads && !hasNoWayBack {
			return fmt.Errorf("L6: no device of %s has the second chat with %s", other.guest.name, other.word)
		}
	}
	return nil
}

// recordNewsOfThefts records from which step on a device knows of each revocation.
func (w *mailWorld) recordNewsOfThefts(d *device) {
	for _, theft := range w.thefts {
		if theft.knownSince[d] == 0 && d.isRunning() && d.finds(theft.notice) {
			w.tracef("    it reads that %s is revoked", theft.stolen.name)
			theft.knownSince[d] = w.step
		}
	}
}

// checkThieves has each stolen device visit. It must read nothing whose author knew of its revocation.
func (w *mailWorld) checkThieves() (broken error) {
	for _, theft := range w.thefts {
		w.during(theft.stolen, func() {
			for _, m := range w.messages {
				since, knows := theft.knownSince[m.sent.by]
				if knows && m.sent.step >= since && theft.stolen.finds(m.words[0]) {
					broken = fmt.Errorf("M3: %s reads %s, which %s wrote after it had news of the revocation", theft.stolen.name, m.words[0], m.sent.by.name)
				}
			}
		})
	}
	return broken
}
