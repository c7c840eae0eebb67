// Package polls implements polls, and lists of things to claim. A poll is a message, and its result is computed
// from the changes of that message, so nothing else is stored (spec/contents.md#actions).
package polls

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/wire"
)

// Polls writes and shows the polls of one chat.
type Polls struct {
	feature.Base
	writer feature.Writer
	people feature.People
}

// New returns the polls of a chat.
func New(writer feature.Writer, people feature.People) *Polls {
	return &Polls{writer: writer, people: people}
}

// Send queues a message with a poll, or with a list of things to claim.
func (p *Polls) Send(question string, poll *wire.Poll, key string, options ...func(*wire.MessageContent)) (demes.EventID, error) {
	if err := checkPoll(question, poll.GetOptions()); err != nil {
		return demes.EventID{}, err
	}
	content := &wire.MessageContent{Text: question, Activity: &wire.Activity{Kind: &wire.Activity_Poll{Poll: poll}}}
	for _, option := range options {
		option(content)
	}
	return p.writer.Post(content, key)
}

// checkPoll returns why a poll cannot be sent, or nil.
func checkPoll(question string, options []string) error {
	if err := feature.CheckText(question); err != nil {
		return err
	}
	bad := func(detail demes.Words) error {
		return demes.ProblemOf(demes.CodeBadInput, "The poll cannot be used", detail)
	}
	if strings.TrimSpace(question) == "" || utf8.RuneCountInString(question) > wire.MaxQuestion {
		return bad(demes.Wordsf("The question can have 1 to %d characters.", wire.MaxQuestion))
	}
	if len(options) == 0 || len(options) > wire.MaxOptions {
		return bad(demes.Wordsf("Give it 1 to %d options.", wire.MaxOptions))
	}
	for i, option := range options {
		switch {
		case !wire.ValidOption(option):
			return bad(demes.Wordsf("An option has 1 to %d characters on one line.", wire.MaxOption))
		case slices.Contains(options[:i], option):
			return bad("Two options are the same.")
		}
	}
	return nil
}

// Choose chooses an option of the poll in a message, or gives it back.
func (p *Polls) Choose(target demes.EventID, option int, back bool) error {
	return p.writer.Submit(feature.Act(target, &wire.Action{Kind: &wire.Action_Choice{Choice: &wire.Choice{Option: uint32(option), Back: back}}}))
}

// Close closes the poll in a message, which is shown as given. Its author, the founder and
// admins can do this. Closing it again does nothing.
func (p *Polls) Close(target demes.EventID, poll *demes.PollView) error {
	closing := wire.ClosePoll(wire.PutRef(target))
	switch {
	case poll == nil:
		return demes.Problem(demes.CodeBadInput, "This message is not a poll", "Only polls can be closed.")
	case !p.writer.May(closing):
		return demes.Problem(demes.CodeNotAllowed, "This poll is not yours", "Its author, the founder and admins can close it.")
	case poll.ClosedBy != nil || poll.Closing:
		return nil
	}
	return p.writer.Submit(closing)
}

// ShowMessage adds the poll, if the message has one.
func (p *Polls) ShowMessage(v *demes.MessageView, m feature.Message) {
	if poll := activity.BeginPoll(m.Content.GetActivity()); poll != nil {
		v.Poll = p.view(poll, m.Changes, m.Incomplete)
	}
}

// InForce returns the votes and claims on a poll that are still in effect.
func (p *Polls) InForce(m feature.Message) (standing []feature.Change) {
	poll := activity.BeginPoll(m.Content.GetActivity())
	if poll == nil {
		return nil
	}
	votes := feature.Actions(p.people, p.untilClosed(&demes.PollView{}, p.withoutLapsed(poll, m.Changes))...)
	for _, vote := range votes {
		poll.Apply(vote.By, vote.Payload)
	}
	for _, vote := range votes {
		if poll.Has(vote.By, vote.Payload) {
			standing = append(standing, vote.Change)
		}
	}
	return standing
}

// view returns the poll in a message with the settled choices, which are the same for
// everybody, and apart from them those that are not settled yet.
func (p *Polls) view(poll *activity.Poll, changes []feature.Change, incomplete bool) *demes.PollView {
	v := &demes.PollView{Several: poll.Asked.GetSeveral(), Limit: int(poll.Asked.GetPlaces()), Incomplete: incomplete}
	actions := feature.Actions(p.people, p.untilClosed(v, p.withoutLapsed(poll, changes))...)
	v.People = p.peopleOf(actions)
	for _, a := range actions {
		if a.Index != 0 {
			poll.Apply(a.By, a.Payload)
		}
	}
	next := poll.Clone()
	for _, a := range actions {
		if a.Index == 0 {
			next.Apply(a.By, a.Payload)
		}
	}
	for i, text := range poll.Asked.GetOptions() {
		have, late := poll.Places(i)
		v.Options = append(v.Options, demes.PollOptionView{
			Text: text, By: texts(have), Late: texts(late),
			Pending: without(next.Chosen[i], poll.Chosen[i]), Withdrawn: without(poll.Chosen[i], next.Chosen[i]),
		})
	}
	return v
}

// withoutLapsed omits the claims of people who left the chat while the list was open (spec/contents.md#actions).
func (p *Polls) withoutLapsed(poll *activity.Poll, said []feature.Change) []feature.Change {
	if !poll.IsList() {
		return said
	}
	closed := uint64(math.MaxUint64)
	if at := slices.IndexFunc(said, func(a feature.Change) bool { return a.Index != 0 && wire.ClosesPoll(a.Says) }); at >= 0 {
		closed = said[at].Index
	}
	return slices.DeleteFunc(slices.Clone(said), func(a feature.Change) bool {
		if a.Index == 0 || a.Says.GetAction().GetChoice() == nil {
			return false
		}
		person, _ := p.people.Certified(a.Says.GetAction().GetCert(), a.Event.ID.Device) // the index has checked it
		gone := p.people.Departure(person, a.Index)
		return gone != 0 && gone < closed
	})
}

// untilClosed returns the changes of a poll that precede its closing, and marks the view if the poll is closed.
func (p *Polls) untilClosed(v *demes.PollView, changes []feature.Change) []feature.Change {
	for i, about := range changes {
		if !wire.ClosesPoll(about.Says) {
			continue
		}
		if about.Index != 0 {
			v.ClosedBy, v.Closing = new(p.people.Author(about.Event.ID.Device)), false
			return slices.DeleteFunc(slices.Clone(changes[:i]), func(a feature.Change) bool { return a.Index == 0 })
		}
		v.Closing = true
	}
	return changes
}

// without returns the accounts that are not among the others.
func without(accounts, others []demes.AccountID) (out []string) {
	for _, account := range accounts {
		if !slices.Contains(others, account) {
			out = append(out, account.String())
		}
	}
	return out
}

// peopleOf names everybody who took part, also those who have left.
func (p *Polls) peopleOf(actions []feature.Action) []demes.PersonView {
	out := []demes.PersonView{}
	for _, a := range actions {
		if !slices.ContainsFunc(out, func(known demes.PersonView) bool { return known.Account == a.By.String() }) {
			out = append(out, demes.PersonView{Account: a.By.String(), Name: p.people.PersonName(a.Event.ID.Device)})
		}
	}
	return out
}

func texts(accounts []demes.AccountID) []string {
	out := []string{}
	for _, account := range accounts {
		out = append(out, account.String())
	}
	return out
}
