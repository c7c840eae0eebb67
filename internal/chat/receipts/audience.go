package receipts

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Recipient is a person who is or was in the chat, with their receipts.
type Recipient struct {
	Account demes.AccountID
	Devices []demes.DeviceID
	HasLeft bool // they are in the audience only of what they have got

	joined     join // they are in the audience of all messages after it
	hasHistory bool
	delivered  session.PositionSet
	read       uint64
	early      map[uint64]bool // the positions that an early receipt covers, and whether it says read
}

// StateAt returns the person's receipt of the message at a position, without regard to its files.
func (p Recipient) StateAt(position uint64) demes.ReceiptState {
	isReadEarly, isDeliveredEarly := p.early[position]
	isDelivered := isDeliveredEarly || p.delivered.Has(position)
	switch {
	case position <= p.joined.position || p.HasLeft && !isDelivered:
		return demes.ReceiptJoinedLater
	case !isDelivered:
		return demes.ReceiptWaiting
	case position > p.read && !isReadEarly:
		return demes.ReceiptDelivered
	}
	return demes.ReceiptRead
}

// Has reports whether the person has reported the content at a position, even if they joined later.
func (p Recipient) Has(position uint64) bool { return p.delivered.Has(position) }

// edges returns the positions at which StateAt can change, in ascending order.
func (p Recipient) edges() []uint64 {
	edges := []uint64{p.joined.position + 1, p.read + 1}
	for _, part := range p.delivered {
		edges = append(edges, part.From, part.To+1)
	}
	for position := range p.early {
		edges = append(edges, position, position+1)
	}
	slices.Sort(edges)
	return edges
}

// Audience lists everybody who is or was in the chat but one author, in the order of joining.
type Audience []Recipient

// newAudience sorts the recipients. What the author wrote before any of them was there is meant for the first one.
func newAudience(all []Recipient) Audience {
	slices.SortFunc(all, func(a, b Recipient) int {
		return cmp.Or(cmp.Compare(a.joined.index, b.joined.index), bytes.Compare(a.Account[:], b.Account[:]))
	})
	var taken uint64 // the last position that somebody has got who came earlier, and has left
	firstPresent := slices.IndexFunc(all, func(p Recipient) bool { return !p.HasLeft })
	for i := range all {
		p := &all[i]
		if firstPresent >= 0 && p.joined.index > all[firstPresent].joined.index {
			break
		}
		switch {
		case !p.hasHistory:
		case p.joined.index == all[0].joined.index:
			p.joined.position = 0
		default:
			p.joined.position = min(p.joined.position, taken)
		}
		if p.HasLeft && len(p.delivered) > 0 {
			taken = max(taken, p.delivered[len(p.delivered)-1].To)
		}
	}
	return all
}

// counts says what a person in each state adds to a run.
var counts = map[demes.ReceiptState]demes.ReceiptRun{
	demes.ReceiptWaiting:   {Audience: 1},
	demes.ReceiptDelivered: {Audience: 1, Delivered: 1},
	demes.ReceiptRead:      {Audience: 1, Delivered: 1, Read: 1},
}

// Runs returns the counts of receipts for all positions, run-length encoded.
func (a Audience) Runs() (runs []demes.ReceiptRun) {
	steps := map[uint64]demes.ReceiptRun{} // by how much the counts change at a position
	for _, p := range a {
		var before demes.ReceiptRun
		for _, position := range p.edges() {
			if now := counts[p.StateAt(position)]; now != before {
				step := steps[position]
				step.Audience += now.Audience - before.Audience
				step.Delivered += now.Delivered - before.Delivered
				step.Read += now.Read - before.Read
				steps[position], before = step, now
			}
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
