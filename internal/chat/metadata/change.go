package metadata

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Board changes are encrypted amends, so only members can read them (spec/contents.md#the-board).

// Describe changes the description of the chat. An empty one removes it.
func (md *Metadata) Describe(text string) error {
	if !wire.ValidDescription(text) {
		return demes.ProblemOf(demes.CodeBadInput, "The description cannot be used", demes.Wordsf("A description is plain text of at most %d characters.", demes.MaxDescription))
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_Description{Description: text}})
}

// SetPicture changes the picture of the chat. An empty one removes it.
func (md *Metadata) SetPicture(picture []byte) error {
	if !wire.ValidPicture(picture) {
		return fmt.Errorf("picture of %d bytes: %w", len(picture), wire.ErrMalformed)
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_Picture{Picture: picture}})
}

// SetAdminsPost sets whether only the founder and admins post messages.
func (md *Metadata) SetAdminsPost(on bool) error {
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_AdminsPost{AdminsPost: on}})
}

// changeBoard queues a change to the chat's board (description, picture or who may post). Only the founder and
// admins may do so.
func (md *Metadata) changeBoard(change *wire.BoardChange) error {
	if !md.roster.HasAdminRights(md.facts.Self(), 0) {
		return feature.AdminsOnly()
	}
	_, err := md.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(change)}, "")
	return err
}

// SetPortrait queues an event that sends the user's profile picture to the chat's members, unless the same picture
// is already on its way. chosenMs is when the user chose the picture, in Unix ms.
func (md *Metadata) SetPortrait(picture []byte, chosenMs int64) error {
	isIt := func(plain []byte) bool { return wire.AmendIn(plain).GetBoard().GetPortrait().GetChosenMs() == chosenMs }
	if slices.ContainsFunc(md.outbox.Unsigned(), func(item journal.OutboxItem) bool { return item.Kind == demes.KindAmend && isIt(item.Payload) }) ||
		slices.ContainsFunc(md.facts.Pending().Logs[md.facts.Self()], func(e *demes.Event) bool { return isIt(e.Plain) }) {
		return nil
	}
	portrait := &wire.Portrait{Cert: md.facts.Config().Cert, Picture: picture, ChosenMs: chosenMs}
	_, err := md.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(&wire.BoardChange{Kind: &wire.BoardChange_Portrait{Portrait: portrait}})}, "")
	return err
}

// Retitle changes the title of the chat. Only the founder and admins can do this. The new
// title is encrypted, so that only members learn it.
func (md *Metadata) Retitle(title string) error {
	me := md.facts.State().Members[md.facts.Self()]
	switch {
	case !wire.ValidTitle(title):
		return demes.ProblemOf(demes.CodeBadInput, "The title cannot be used", demes.Wordsf("A title has 1 to %d characters on one line.", demes.MaxTitle))
	case me == nil || me.Role == demes.RoleMember:
		return feature.AdminsOnly()
	}
	_, err := md.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: &wire.Amend{Kind: &wire.Amend_Title{Title: title}}}, "")
	return err
}
