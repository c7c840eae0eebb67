package amends

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxEach limits one person's reactions on one message. Further reactions are ignored.
	MaxEach = 32
	// maxUnsettled limits how many unsettled reactions, or choices, of one device are shown on a message. The latest
	// are retained.
	maxUnsettled = 128
)

// topic is the property that an amend sets. Of one author's amends with the same topic, only the last has an
// effect.
type topic struct {
	kind  kind
	which string // the emoji, option, step or kind of action
}

// kind classifies a change to a message by the sort of property that it sets.
type kind int

const (
	unknown kind = iota // of a newer release
	edit
	deletion
	pin
	closing
	reaction
	choice
	step
	other // action
)

// topicOf returns the property of a message that the given change sets, such as the text or one emoji reaction.
func topicOf(a *wire.Amend) topic {
	_, deletes := a.GetKind().(*wire.Amend_Delete)
	chosen, call := a.GetAction().GetChoice(), a.GetAction().GetCallStep()
	switch {
	case wire.IsPin(a):
		return topic{kind: pin}
	case a.GetBoard() != nil:
	case deletes:
		return topic{kind: deletion}
	case a.GetEdit() != "":
		return topic{kind: edit}
	case wire.ClosesPoll(a):
		return topic{kind: closing}
	case a.GetReact()+a.GetUnreact() != "":
		return topic{reaction, wire.EmojiKey(a.GetReact() + a.GetUnreact())}
	case chosen != nil:
		return topic{choice, fmt.Sprint(chosen.GetOption(), chosen.GetBack())}
	case call != nil:
		return topic{step, fmt.Sprint(call.GetKind(), call.GetLengthMs() != 0, call.GetMerged())}
	case a.GetAction().GetKind() != nil:
		return topic{other, fmt.Sprintf("%T", a.GetAction().GetKind())}
	}
	return topic{kind: unknown}
}

// retained is an amend that still affects its message.
type retained struct {
	Amend
	topic topic
	by    [32]byte // the person if it has settled, else the device
}

// summary holds the amends that still affect one message. Applying them gives the same result as applying all of
// its amends.
type summary struct {
	settled   []retained // by index
	unsettled []retained // in provisional order
	through   uint64     // index of the last settled amend, even if it is not retained
	stored    int        // number of amends to read if this summary is evicted
	closed    bool
	poll      *activity.Poll // after the settled choices; nil: there were none, or the poll is not stored locally
}

// add merges an edit, reaction or vote into the set of changes that still affect message target. Committed changes
// must be added in log order; uncommitted ones may come in any order.
func (s *summary) add(chat Chat, target demes.EventID, a Amend) {
	s.stored++
	s.through = max(s.through, a.Index)
	if wire.IsOfApp(a.Says.GetAction()) {
		return
	}
	if a.Index == 0 {
		s.addUnsettled(retained{a, topicOf(a.Says), a.Event.ID.Device})
		return
	}
	s.unsettled = slices.DeleteFunc(s.unsettled, func(k retained) bool { return k.Event.ID == a.Event.ID })
	person, counts := chat.Author(a, target)
	next := retained{a, topicOf(a.Says), person}
	if next.topic.kind == choice {
		if s.poll == nil {
			s.poll = chat.Poll(target)
		}
		if s.poll != nil && s.poll.IsList() { // a person who has rejoined claims anew
			next.topic.which += fmt.Sprint(chat.Departure(person, a.Index))
		}
	}
	if counts {
		s.addSettled(next)
	}
}

// addSettled adds a committed edit, reaction or vote to a message's current changes, replacing the change that it
// supersedes, if any.
func (s *summary) addSettled(next retained) {
	// A change supersedes the same author's earlier change of the same property. A repeated reaction or vote is
	// ignored, so that the original keeps its place in the order.
	at, _, alike := find(s.settled, next)
	switch next.topic.kind {
	case closing:
		if s.closed {
			return
		}
		s.closed = true
	case choice:
		if s.closed || s.poll == nil {
			return
		}
		action := next.Says.GetAction()
		if changed := s.poll.Apply(next.by, action); !changed && (at >= 0 || !s.poll.Has(next.by, action)) {
			return
		}
	case reaction, step:
		exceedsLimit := at < 0 && alike >= MaxEach
		repeatsReaction := at >= 0 && next.Says.GetReact() != ""
		if exceedsLimit || repeatsReaction {
			return
		}
	}
	if at >= 0 {
		s.settled = slices.Delete(s.settled, at, at+1)
	}
	if takesBack := next.topic.kind == reaction && next.Says.GetReact() == ""; !takesBack {
		s.settled = append(s.settled, next)
	}
}

// addUnsettled adds an uncommitted edit, reaction or vote to a message's current changes, which stay sorted in
// their tentative order.
func (s *summary) addUnsettled(next retained) {
	// It supersedes an earlier change of the same property only if both come from the same device, since the order
	// between devices is not final.
	switch at, first, alike := find(s.unsettled, next); {
	case at >= 0 && s.unsettled[at].Event.ID.Seq > next.Event.ID.Seq:
		return
	case at >= 0:
		s.unsettled = slices.Delete(s.unsettled, at, at+1)
	case alike >= maxUnsettled:
		s.unsettled = slices.Delete(s.unsettled, first, first+1)
	}
	at := len(s.unsettled)
	for at > 0 && next.Event.Before(s.unsettled[at-1].Event) {
		at--
	}
	s.unsettled = slices.Insert(s.unsettled, at, next)
}

// find searches a list for changes with the same author and kind (such as "reaction") as the wanted change.
// It returns:
//   - same: the index of the exact match (such as the same emoji), or -1
//   - first: the index of the first match
//   - count: the number of matches
func find(all []retained, wanted retained) (same, first, count int) {
	same = -1
	for i := len(all) - 1; i >= 0; i-- {
		if k := &all[i]; k.by == wanted.by && k.topic.kind == wanted.topic.kind {
			first, count = i, count+1
			if k.topic == wanted.topic {
				same = i
			}
		}
	}
	return same, first, count
}

// list returns the edits, reactions and votes that still affect the message, in the order in which they apply.
func (s *summary) list() []Amend {
	var out []Amend
	for _, k := range slices.Concat(s.settled, s.unsettled) {
		out = append(out, k.Amend)
	}
	return out
}
