package receipts

import (
	"bytes"
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Recipient is a person in the chat, with their receipts.
type Recipient struct {
	Account demes.AccountID
	Devices []demes.DeviceID

	joined     join // they are in the audience of all messages after it
	hasHistory bool
	delivered  session.PositionSet
	read       uint64
}

// StateAt returns the person's receipt of the message at a position, without regard to its files.
func (p Recipient) StateAt(position uint64) demes.ReceiptState {
	switch {
	case position <= p.joined.position:
		return demes.ReceiptJoinedLater
	case !p.delivered.Has(position):
		return demes.ReceiptWaiting
	case position > p.read:
		return demes.ReceiptDelivered
	}
	return demes.ReceiptRead
}

// Audience lists everybody in the chat but one author, in the order of joining.
type Audience []Recipient

// newAudience sorts the recipients. What the author wrote before any of them was there is meant for the first one.
func newAudience(all []Recipient) Audience {
	slices.SortFunc(all, func(a, b Recipient) int {
		return cmp.Or(cmp.Compare(a.joined.index, b.joined.index), bytes.Compare(a.Account[:], b.Account[:]))
	})
	for i := range all {
		if all[i].joined.index == all[0].joined.index && all[i].hasHistory {
			all[i].joined.position = 0
		}
	}
	return all
}

// Runs returns the counts of receipts for all positions, run-length encoded.
func (a Audience) Runs() (runs []demes.ReceiptRun) {
	steps := map[uint64]*demes.ReceiptRun{} // by how much the counts change at a position
	at := func(position uint64) *demes.ReceiptRun {
		if steps[position] == nil {
			steps[position] = &demes.ReceiptRun{}
		}
		return steps[position]
	}
	for _, p := range a {
		first := p.joined.position + 1
		at(first).Audience++
		for _, part := range p.delivered.Within(first, math.MaxUint64) {
			at(part.From).Delivered++
			at(part.To+1).Delivered--
		}
		for _, part := range p.delivered.Within(first, p.read) {
			at(part.From).Read++
			at(part.To+1).Read--
		}
	}
	var run demes.ReceiptRun
	for _, position := range slices.Sorted(maps.Keys(steps)) {
		step := steps[position]
		run = demes.ReceiptRun{From: position, Audience: run.Audience + step.Audience, Delivered: run.Delivered + step.Delivered, Read: run.Read + step.Read}
		runs = append(runs, run)
	}
	return runs
}
