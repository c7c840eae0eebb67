package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// InForce returns the changes that are still in force for a message: its last edit, and its current reactions and
// actions, such as poll votes. edited reports whether its text was edited.
func (vs *Views) InForce(message journal.Entry) (standing []journal.Entry, edited bool) {
	content, _ := wire.OpenContent(message.Event, message.Event.Plain)
	said := vs.relevantAmends(message.Event.ID, content)
	if len(said) == 0 {
		return nil, false
	}
	editable := activity.BeginPoll(content.GetActivity()) == nil && !wire.IsCall(content)
	stands := map[*wire.Amend]bool{}
	for _, a := range vs.features.InForce(feature.Message{ID: message.Event.ID, Content: content, Changes: said}) {
		stands[a.Says] = true
	}
	type reaction struct {
		by    demes.AccountID
		emoji string
	}
	// A retracted reaction or vote is excluded, even if the retraction is uncommitted.
	takenBack := map[reaction]bool{}
	for _, a := range slices.Backward(said) {
		switch r := (reaction{vs.roster.PersonOf(a.Event.ID.Device), wire.EmojiKey(a.Says.GetReact() + a.Says.GetUnreact())}); {
		case a.Says.GetBoard() != nil: // it has the form of a reaction
		case a.Says.GetEdit() != "" && editable:
			stands[a.Says], edited = !edited, true
		case a.Says.GetUnreact() != "":
			takenBack[r] = true
		case a.Says.GetReact() != "":
			stands[a.Says] = !takenBack[r] || wire.ClosesPoll(a.Says)
		}
		if stands[a.Says] {
			standing = append(standing, a.Entry)
		}
	}
	return standing, edited
}
