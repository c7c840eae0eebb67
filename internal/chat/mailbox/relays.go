package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

// ProvisionalRelays returns the relay URLs that the chat will use once the given unsettled (uncommitted) changes
// are committed.
func (bs *Boxes) ProvisionalRelays(unsettled []feature.Change) []string {
	relays := bs.Relays()
	for _, c := range unsettled {
		if change := bs.relayChoiceIn(c); change != nil {
			relays = change.GetRelays()
		}
	}
	return relays
}

// relayChoiceIn returns the choice of relays that an unsettled change makes for this device, or nil.
func (bs *Boxes) relayChoiceIn(c feature.Change) *wire.Mailbox {
	change := c.Says.GetBoard().GetMailbox()
	if change == nil || change.GetRenews() || bs.isShutOut(c.Event.ID.Device) {
		return nil
	}
	return change
}

// MaySetRelays reports whether the user may change the relays of the chat's mailbox.
func (bs *Boxes) MaySetRelays() bool {
	return bs.outbox.CheckWritable() == nil && bs.roster.MayChooseRelays(bs.facts.Self(), 0)
}

// CheckSetRelays returns an error if the user may not change the relays of the chat's mailbox.
func (bs *Boxes) CheckSetRelays() error {
	if err := bs.outbox.CheckWritable(); err != nil || bs.MaySetRelays() {
		return err
	}
	return feature.AdminsOnly()
}

// SetRelays gives the chat a mailbox at the given relays and spare relays. An empty list turns the mailbox off.
func (bs *Boxes) SetRelays(relays []string, spares ...string) error {
	if err := bs.CheckSetRelays(); err != nil {
		return err
	}
	if err := cmp.Or(CheckRelays(relays), CheckRelays(spares)); err != nil {
		return err
	}
	unsettled := bs.contents.Views().Provisional().Unsettled
	if slices.Equal(relays, bs.ProvisionalRelays(unsettled)) && slices.Equal(spares, bs.ProvisionalSpares(unsettled)) {
		return nil
	}
	return bs.submitBox(&wire.Mailbox{Relays: relays, Spares: spares})
}

// CheckRelays returns an error if relays is not a valid list of relay addresses for a mailbox.
func CheckRelays(relays []string) error {
	if !wire.ValidRelays(relays) {
		return demes.ProblemOf(demes.CodeBadInput, "These servers cannot be used", demes.Wordsf("A mailbox has at most %d servers, with addresses of up to 200 characters.", demes.MaxRelays))
	}
	return nil
}

// submitBox proposes that the chat switch to a new box (message queue at the relays). It writes a fresh secret
// into the given change, and submits the change as an event.
func (bs *Boxes) submitBox(change *wire.Mailbox) error {
	change.Secret, change.Week = bs.newSecret(), weekOf(bs.wall())
	amend := wire.BoardAmend(&wire.BoardChange{Kind: &wire.BoardChange_Mailbox{Mailbox: change}})
	_, err := bs.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: amend}, "")
	return err
}
