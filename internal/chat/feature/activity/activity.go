// Package activity is what members do together in a message: they vote, claim things from a
// list, or use a mini app.
//
// The message says how the activity begins. Each action changes its state. Every device applies
// the same actions in the settled order, so all of them have the same state, and nobody has to
// decide who was first. A new kind of activity needs a message for its beginning and its
// actions in demes.proto, and a type here; nothing else of the protocol changes.
package activity

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Poll is the state of a poll: who has chosen each option, in the order of the choices.
type Poll struct {
	Asked  *wire.Poll
	Chosen [][]demes.AccountID // by option
	Closed bool                // choices change nothing any more
}

// BeginPoll returns the state before the first choice; nil if the activity is no poll.
func BeginPoll(a *wire.Activity) *Poll {
	if a.GetPoll() == nil {
		return nil
	}
	return &Poll{Asked: a.GetPoll(), Chosen: make([][]demes.AccountID, len(a.GetPoll().GetOptions()))}
}

// Apply applies a person's choice to the poll, and reports whether the state has changed. An invalid action is
// ignored.
func (p *Poll) Apply(by demes.AccountID, a *wire.Action) (changed bool) {
	choice := a.GetChoice()
	if p.Closed || choice == nil || int64(choice.GetOption()) >= int64(len(p.Chosen)) {
		return false
	}
	option := int(choice.GetOption())
	had := slices.Contains(p.Chosen[option], by)
	if had == !choice.GetBack() {
		return false // choosing twice keeps the place
	}
	for i := range p.Chosen {
		if i == option || !p.Asked.GetSeveral() {
			p.Chosen[i] = slices.DeleteFunc(p.Chosen[i], func(each demes.AccountID) bool { return each == by })
		}
	}
	if !choice.GetBack() {
		p.Chosen[option] = append(p.Chosen[option], by)
	}
	return true
}

// Has reports whether the choice in a is in effect: the person holds its option, or is on the option's waiting
// list.
func (p *Poll) Has(by demes.AccountID, a *wire.Action) bool {
	choice := a.GetChoice()
	if choice == nil || choice.GetBack() {
		return false
	}
	return int64(choice.GetOption()) < int64(len(p.Chosen)) && slices.Contains(p.Chosen[choice.GetOption()], by)
}

// IsList reports whether the options have limited places.
func (p *Poll) IsList() bool { return p.Asked.GetPlaces() > 0 }

// Places returns the people who hold an option's places, and its waiting list. If a holder gives up a place, the
// first on the waiting list gets it.
func (p *Poll) Places(option int) (have, late []demes.AccountID) {
	chosen := p.Chosen[option]
	places := int64(p.Asked.GetPlaces())
	if places == 0 || int64(len(chosen)) <= places {
		return chosen, nil
	}
	return chosen[:places], chosen[places:]
}

// Clone returns a copy that can be changed.
func (p *Poll) Clone() *Poll {
	out := &Poll{Asked: p.Asked, Closed: p.Closed}
	for _, chosen := range p.Chosen {
		out.Chosen = append(out.Chosen, slices.Clone(chosen))
	}
	return out
}
