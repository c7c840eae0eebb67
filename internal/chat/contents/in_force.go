package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// InForce returns the events that make a stored message what it is now: its last edit, and the reactions, votes and
// the like that stand. Nothing that was taken back is among them, whether that has settled or not. edited says that
// the message's own text was replaced.
func (c *Contents) InForce(message journal.Entry) (standing []journal.Entry, edited bool) {
	content, _ := wire.OpenContent(message.Event, message.Event.Plain)
	_, said := c.saidAbout(message.Event.ID, content)
	if len(said) == 0 {
		return nil, false
	}
	poll := activity.BeginPoll(content.GetActivity())
	said = c.withoutLapsed(poll, said)
	stands := map[*wire.Amend]bool{}
	if poll != nil {
		votes := c.actionsAmong(c.untilClosed(&demes.PollView{}, said))
		for _, vote := range votes {
			poll.Apply(vote.by, vote.does)
		}
		for _, vote := range votes {
			stands[vote.Says] = poll.Has(vote.by, vote.does)
		}
	}
	type reaction struct {
		by    demes.AccountID
		emoji string
	}
	takenBack := map[reaction]bool{}
	for _, a := range slices.Backward(said) {
		switch r := (reaction{c.s.PersonOf(a.Event.ID.Device), wire.EmojiKey(a.Says.GetReact() + a.Says.GetUnreact())}); {
		case a.Says.GetBoard() != nil:
			stands[a.Says] = a.Says.GetBoard().GetPin() && slices.Contains(c.settledPins(), message.Event.ID)
		case a.Says.GetAction().GetCallStep() != nil:
			stands[a.Says] = true
		case a.Says.GetEdit() != "" && poll == nil && !wire.IsCall(content):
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
