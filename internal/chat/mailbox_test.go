package chat

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// The member who welcomes a guest may not have read the amend that turned the mailbox on. The guest's log begins
// after that amend, and it can ask nobody while it takes the mailbox for off.
func TestAnyMemberTellsAGuestThatTheMailboxWasTurnedOnBeforeItJoined(t *testing.T) {
	longtest.Only(t)
	for name, c := range map[string]struct{ isOff, isBeforeJoin, toGuest, isTaken bool }{
		"before the join":            {isOff: true, isBeforeJoin: true, toGuest: true, isTaken: true},
		"after the join":             {isOff: true, toGuest: true},
		"while the mailbox is on":    {isBeforeJoin: true, toGuest: true},
		"to a member with the entry": {isOff: true, isBeforeJoin: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t, 3)
			founder, member, to := r.guests[0], r.guests[1], r.guests[2]
			r.done(founder, founder.chat.At(r.clock()).mailbox.Boxes().SetRelays([]string{"wss://one.example"}))
			if c.isOff {
				r.done(founder, founder.chat.At(r.clock()).mailbox.Boxes().SetRelays(nil))
			}
			r.done(founder, founder.chat.At(r.clock()).metadata.Retitle("before"))
			index := founder.chat.facts.State().Head.Index
			guest := r.joins(member, 30)
			r.done(founder, founder.chat.At(r.clock()).metadata.Retitle("after"))
			if !c.isBeforeJoin {
				index = guest.chat.facts.State().Head.Index
			}
			if c.toGuest {
				to = guest
			}
			box := &wire.Mailbox{Relays: []string{"wss://two.example"}, Secret: make([]byte, 32), Index: index}
			if err := member.tells(to, &wire.Frame{Kind: &wire.Frame_Mailbox{Mailbox: box}}); err != nil {
				t.Fatal(err)
			}
			if got := to.chat.mailbox.Boxes().Relays(); slices.Equal(got, box.Relays) != c.isTaken {
				t.Errorf("the relays are %q; want the member's: %v", got, c.isTaken)
			}
		})
	}
}
