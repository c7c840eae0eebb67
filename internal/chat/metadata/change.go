package metadata

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Board changes are encrypted amends, so only members can read them (spec/contents.md#the-board).

// Describe changes the description of the chat. An empty one removes it.
func (md *Metadata) Describe(text string) error {
	if !wire.ValidDescription(text) {
		return demes.ProblemOf(demes.CodeBadInput, "The description cannot be used", demes.Wordsf("A description is plain text of at most %d characters.", demes.MaxDescription))
	}
	fallback := "I removed the description of this chat."
	if text != "" {
		fallback = "New description of this chat:\n" + text
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_Description{Description: text}}, fallback)
}

// SetPicture changes the picture of the chat. An empty one removes it.
func (md *Metadata) SetPicture(picture []byte) error {
	if !wire.ValidPicture(picture) {
		return fmt.Errorf("picture of %d bytes: %w", len(picture), wire.ErrMalformed)
	}
	fallback := ""
	if len(picture) > 0 {
		fallback = "I changed the picture of this chat. Update DeMes to see it."
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_Picture{Picture: picture}}, fallback)
}

// SetAdminsPost sets whether only the founder and admins post messages.
func (md *Metadata) SetAdminsPost(on bool) error {
	fallback := "Everybody can post in this chat again."
	if on {
		fallback = "From now on only admins can post in this chat. Members with a newer DeMes will not see what others write."
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_AdminsPost{AdminsPost: on}}, fallback)
}

// changeBoard queues a change to the chat's board (description, picture or who may post). Only the founder and
// admins may do so. fallback, if not empty, is a text message that announces the change to members on older
// releases.
func (md *Metadata) changeBoard(change *wire.BoardChange, fallback string) error {
	if !md.roster.HasAdminRights(md.facts.Self(), 0) {
		return feature.AdminsOnly()
	}
	_, err := md.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(change)}, "")
	if err == nil && fallback != "" && md.peers.HasMemberWithoutBoard() {
		_, err = md.outbox.SubmitContent(demes.KindMessage, &wire.MessageContent{Text: fallback, Fallback: true}, "")
	}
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
