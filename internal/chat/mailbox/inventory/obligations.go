package inventory

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// An obligation is something that this device owes one reader. It is posted, and posted again whenever its copy at the
// relays is running out, until the reader confirms it or it ends (spec/mail.md#obligations).

const (
	// MinLifeLeft is the time before its expiry at which a copy is replaced, in ms.
	MinLifeLeft = 7 * day
	// maxStagger is how much earlier some devices replace a copy, in ms. Of those that run all day, one goes first.
	maxStagger = day / 2
)

// Horizon returns the expiry up to which a device replaces copies now. It decides every repetition.
func Horizon(self demes.DeviceID, now timing.Wall) timing.Wall {
	return now + MinLifeLeft + timing.Wall(self[0])*maxStagger/256
}

// Kind says what an obligation is for.
type Kind string

// The kinds.
const (
	Resent    Kind = "resent"    // the answer to a resend request; its Version is that request's number
	Enclosure Kind = "enclosure" // contents or a history; its Detail is the encoded EnclosureAsk
	Dispatch  Kind = "dispatch"  // a frame; its Detail is the hash of the key that it was encrypted to
	Pointer   Kind = "pointer"   // the newest box, or an expulsion, in a personal box
	Welcome   Kind = "welcome"   // the final response to a stored join request; its Version is that request's number
)

// Key identifies an obligation.
type Key struct {
	Kind   Kind
	Reader demes.DeviceID
	Topic  string `json:",omitempty"`
}

// Compare orders keys by kind, reader and topic.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Kind, other.Kind), k.Reader.Compare(other.Reader), cmp.Compare(k.Topic, other.Topic))
}

// Obligation is one row of a Table.
type Obligation struct {
	Key
	Version   uint64      `json:",omitempty"` // of what is owed; another one needs a new copy
	Detail    []byte      `json:",omitempty"` // what its kind needs to seal a copy; never the copy itself
	HeldUntil timing.Wall `json:",omitempty"` // when the newest copy expires; 0: the relays have none
	Ends      timing.Wall `json:",omitempty"` // when it is given up
}

// Hold records a copy, whoever has posted it.
func (o *Obligation) Hold(until timing.Wall) { o.HeldUntil = max(o.HeldUntil, until) }

// Table is persisted as JSON under its field names. The zero value is empty.
type Table struct {
	Rows []*Obligation `json:",omitempty"` // sorted by key

	horizon timing.Wall
}

// SetHorizon makes the copies due that expire up to a time. With 0, only missing ones are.
func (t *Table) SetHorizon(horizon timing.Wall) { t.horizon = horizon }

// IsDue reports whether an obligation, which may be nil, needs a new copy.
func (t *Table) IsDue(o *Obligation) bool {
	return o != nil && o.HeldUntil <= t.horizon && o.HeldUntil < o.Ends
}

func (t *Table) search(key Key) (at int, exists bool) {
	return slices.BinarySearchFunc(t.Rows, key, func(o *Obligation, key Key) int { return o.Compare(key) })
}

// Find returns the obligation with a key, or nil.
func (t *Table) Find(key Key) *Obligation {
	if at, exists := t.search(key); exists {
		return t.Rows[at]
	}
	return nil
}

// Put adds an obligation, in place of one with its key.
func (t *Table) Put(o Obligation) *Obligation {
	at, exists := t.search(o.Key)
	if !exists {
		t.Rows = slices.Insert(t.Rows, at, nil)
	}
	t.Rows[at] = &o
	return &o
}

// Of returns the obligations of a kind, sorted by reader.
func (t *Table) Of(kind Kind) (all []*Obligation) {
	for _, o := range t.Rows {
		if o.Kind == kind {
			all = append(all, o)
		}
	}
	return all
}

// Due returns those of them that need a new copy.
func (t *Table) Due(kind Kind) []*Obligation {
	return slices.DeleteFunc(t.Of(kind), func(o *Obligation) bool { return !t.IsDue(o) })
}

// Delete deletes the obligation with a key, if any.
func (t *Table) Delete(key Key) { t.DeleteFunc(func(o *Obligation) bool { return o.Key == key }) }

// DeleteFunc deletes the obligations that match, and reports whether there were any.
func (t *Table) DeleteFunc(matches func(*Obligation) bool) (any bool) {
	before := len(t.Rows)
	t.Rows = slices.DeleteFunc(t.Rows, matches)
	return len(t.Rows) < before
}

// MarkLost records that the chat's boxes hold no copy of any obligation. Welcomes are in other boxes.
func (t *Table) MarkLost() {
	for _, o := range t.Rows {
		if o.Kind != Welcome {
			o.HeldUntil = 0
		}
	}
}
