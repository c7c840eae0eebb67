package contents

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that rejoins without the history retains its earlier messages, and must not learn what was written in
// between. But some of its messages may have been deleted during its absence. So it requests these deletions, and
// nothing else (spec/members.md#missed-deletions).

// The storage keys of the outstanding request, and of the heads for the requests that follow it.
var (
	missedValue        = storekey.NewChat("missed", storekey.OfChat, storekey.KeptOnRejoin)
	missedEarlierValue = storekey.NewChat("missed.earlier", storekey.OfChat, storekey.KeptOnRejoin)
)

// maxMissed limits the deletions in one response, and the messages that a request names.
const maxMissed = 256

// maxMailedBatches limits the log that is scanned for one enclosure, because the chat is blocked meanwhile.
const maxMailedBatches = 64

// missed is the state of the request for the deletions that this device missed between two memberships.
type missed struct {
	request     *wire.DeletionsAsk       // nil: there is none
	requestedAt map[demes.DeviceID]int64 // Mono ms; -1: that member cannot supply them
	earlier     []demes.Head             // each needs a further request, in this order
}

// ScheduleMissedDeletions prepares a request to learn which messages were deleted between this device leaving the
// chat and rejoining it. end is the last log entry that it read before it left. A request covers the deletions after
// its head, so each head in earlier, which unread entries follow, gets one of its own afterwards. start is the head
// with which the earlier log began, which serves if no entry followed it.
func (fr *Fetcher) ScheduleMissedDeletions(start, end demes.Head, earlier []demes.Head) {
	if end.Index == 0 && len(fr.asideMarks()) > 0 {
		end = start
	}
	heads := append([]demes.Head{end}, earlier...)
	// The requests of a previous absence may be outstanding. The new one covers those that begin at or after its head.
	for _, head := range append(fr.missed.earlier, wire.GetHead(fr.missed.request.GetHeld())) {
		if end.Index == 0 || head.Index < end.Index {
			heads = append(heads, head)
		}
	}
	historyFrom := fr.facts.State().MayReadFrom(fr.facts.Self())
	heads = slices.DeleteFunc(heads, func(h demes.Head) bool { return h.Index == 0 || h.Index+1 >= historyFrom })
	slices.SortStableFunc(heads, func(a, b demes.Head) int { return cmp.Compare(b.Index, a.Index) })
	fr.setEarlier(slices.Compact(heads))
	fr.finishMissed()
}

// asideMarks names the newest readable messages that are set aside. They may have settled after the earlier log's end.
func (fr *Fetcher) asideMarks() (marks []*wire.Mark) {
	for _, id := range slices.Backward(fr.contents.aside.events.order) {
		if len(marks) == maxMissed {
			break
		}
		if e := fr.contents.findEvent(id).Event; e != nil && e.Kind == demes.KindMessage && len(e.Plain) > 1 {
			marks = append(marks, wire.PutMark(markOf(e)))
		}
	}
	return marks
}

func markOf(e *demes.Event) demes.Mark {
	return demes.Mark{Device: e.ID.Device, Seq: e.ID.Seq, Hash: e.Hash}
}

// continuedAt returns the same request from another index.
func continuedAt(ask *wire.DeletionsAsk, from uint64) *wire.DeletionsAsk {
	return &wire.DeletionsAsk{Held: ask.GetHeld(), From: from, Aside: ask.GetAside()}
}

// covers reports whether a request shows that its sender has a message: by the hash of the log, or by the message's own.
func covers(ask *wire.DeletionsAsk, message journal.Entry) bool {
	aside := ask.GetAside()[:min(len(ask.GetAside()), maxMissed)]
	namesIt := func(mark *wire.Mark) bool { return wire.GetMark(mark) == markOf(message.Event) }
	return message.Index <= ask.GetHeld().GetIndex() || slices.ContainsFunc(aside, namesIt)
}

// setMissed persists the next request for missed deletions: those made while this device was away, before it
// rejoined the chat.
func (fr *Fetcher) setMissed(ask *wire.DeletionsAsk) {
	fr.missed.request, fr.missed.requestedAt = ask, map[demes.DeviceID]int64{}
	fr.out.Put(missedValue, wire.Marshal(ask))
}

// setEarlier persists the heads that still need a request.
func (fr *Fetcher) setEarlier(heads []demes.Head) {
	fr.missed.earlier = heads
	var stored []byte
	if len(heads) > 0 {
		stored, _ = json.Marshal(heads) // a head has only numbers and a hash
	}
	fr.out.Put(missedEarlierValue, stored)
}

// finishMissed ends the outstanding request, and begins that of the next earlier head.
func (fr *Fetcher) finishMissed() {
	if len(fr.missed.earlier) == 0 {
		fr.missed = missed{}
		fr.out.Put(missedValue, nil)
		return
	}
	next := fr.missed.earlier[0]
	fr.setEarlier(fr.missed.earlier[1:])
	fr.setMissed(&wire.DeletionsAsk{Held: wire.PutHead(next), From: next.Index + 1, Aside: fr.asideMarks()})
}

// restoreMissed reloads an unanswered request after a restart. The request asks which messages were deleted before
// this device rejoined the chat.
func (fr *Fetcher) restoreMissed(values journal.Values) {
	if ask := (&wire.DeletionsAsk{}); wire.Unmarshal(values[missedValue], ask) == nil && ask.GetFrom() != 0 {
		fr.missed = missed{request: ask, requestedAt: map[demes.DeviceID]int64{}}
		_ = json.Unmarshal(values[missedEarlierValue], &fr.missed.earlier) // fails only if there is none
	}
}

// RequestMissedDeletions asks member d which messages were deleted between this device leaving the chat and
// rejoining it. Call it when d reports how far its log reaches.
func (fr *Fetcher) RequestMissedDeletions(d demes.DeviceID) {
	at, asked := fr.missed.requestedAt[d]
	// Skip a member that was asked recently or cannot supply the deletions.
	mustSkip := asked && (at < 0 || fr.facts.Now().Mono-at < RevealTimeout)
	if fr.missed.request == nil || !fr.facts.State().IsMember(d) || mustSkip {
		return
	}
	fr.missed.requestedAt[d] = fr.facts.Now().Mono
	fr.peers.Send(d, &wire.Frame{Kind: &wire.Frame_DeletionsAsk{DeletionsAsk: fr.missed.request}})
}

// StepDeletionsAsk answers a rejoined member that asks which messages were deleted while it was away.
func (fr *Fetcher) StepDeletionsAsk(from demes.DeviceID, m *wire.DeletionsAsk) error {
	answer, err := fr.listDeletions(from, m)
	if err == nil {
		fr.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Deletions{Deletions: answer}})
	}
	return err
}

// DeletionsRequest returns this device's outstanding request, or nil.
func (fr *Fetcher) DeletionsRequest() *wire.DeletionsAsk { return fr.missed.request }

// SupplyDeletions answers such a request for an enclosure, or returns nil if this device cannot. A further request
// would cost two visits, so it reads as many batches as fit.
func (fr *Fetcher) SupplyDeletions(to demes.DeviceID, ask *wire.DeletionsAsk) *wire.Deletions {
	all, next := &wire.Deletions{From: ask.GetFrom()}, ask.GetFrom()
	for range maxMailedBatches {
		part, err := fr.listDeletions(to, continuedAt(ask, next))
		if err != nil || part.To == 0 || len(all.Deletions)+len(part.Deletions) > maxMissed {
			break
		}
		all.To, all.Deletions = part.To, append(all.Deletions, part.Deletions...)
		next = part.To + 1
	}
	if all.To == 0 {
		return nil
	}
	return all
}

// StoreDeletions applies the deletions in an enclosure, which may be nil.
func (fr *Fetcher) StoreDeletions(from demes.DeviceID, m *wire.Deletions) {
	if m != nil && fr.missed.request != nil {
		fr.missed.requestedAt[from] = fr.facts.Now().Mono
		_ = fr.StepDeletions(from, m) // invalid ones are requested again
	}
}

// listDeletions returns the next batch of the deletions that a member asks for.
func (fr *Fetcher) listDeletions(from demes.DeviceID, m *wire.DeletionsAsk) (*wire.Deletions, error) {
	held, end := wire.GetHead(m.GetHeld()), fr.facts.State().MayReadFrom(from)
	answer := &wire.Deletions{From: m.GetFrom()}
	// The request must carry the correct hash of the log up to the point where the member left.
	hash, here := fr.facts.HashAt(held.Index)
	sharesLog := here && hash == held.Hash
	if sharesLog && m.GetFrom() > held.Index && !fr.roster.IsOut(from) {
		entries, err := fr.facts.Store().Settled(fr.facts.ChatID(), m.GetFrom(), wire.MaxBatch)
		if err != nil {
			return nil, fmt.Errorf("read missed deletions: %w", err)
		}
		for _, entry := range entries {
			if entry.Index >= end || len(answer.Deletions) == maxMissed {
				break
			}
			answer.To = entry.Index
			// Cover only messages from before the member left, because it may not read later ones.
			if _, deletes := fr.deletionTarget(entry.Event, m); deletes && entry.Void == "" {
				answer.Deletions = append(answer.Deletions, &wire.Deletion{Event: wire.PutEvent(entry.Event), Plain: entry.Event.Plain})
			}
		}
	}
	return answer, nil
}

// deletionTarget returns the message that event e deletes. ok is true only if e is an authorized deletion and the
// message is stored locally, and covered by the request.
func (fr *Fetcher) deletionTarget(e *demes.Event, ask *wire.DeletionsAsk) (target journal.Entry, ok bool) {
	if e == nil || e.Kind != demes.KindAmend || e.Chat != fr.facts.ChatID() {
		return target, false
	}
	said, err := wire.OpenContent(e, e.Plain)
	if _, deletes := said.GetAmend().GetKind().(*wire.Amend_Delete); err != nil || !deletes {
		return target, false
	}
	id := wire.GetRef(said.GetAmend().GetTarget())
	target, known, err := fr.facts.Store().Event(fr.facts.ChatID(), id)
	isStoredMessage := err == nil && known && target.Event.Kind == demes.KindMessage
	return target, isStoredMessage && covers(ask, target) && fr.roster.MayAmend(e.ID.Device, id.Device, said.GetAmend(), target.Index)
}

// StepDeletions handles a response that lists the message deletions this device missed before rejoining the chat.
// It verifies and applies them, then requests the next batch.
func (fr *Fetcher) StepDeletions(from demes.DeviceID, m *wire.Deletions) error {
	ask := fr.missed.request
	if _, asked := fr.missed.requestedAt[from]; !asked || len(m.GetDeletions()) > maxMissed {
		return nil
	}
	for _, one := range m.GetDeletions() {
		e, err := wire.OpenEvent(one.GetEvent())
		if err != nil {
			return fmt.Errorf("missed deletion from %s: %w", from.Short(), err)
		}
		e.Plain = fr.contents.discardIfBlocked(e, one.GetPlain())
		if target, ok := fr.deletionTarget(e, ask); ok {
			fr.contents.erase(target.Event.ID, Gone)
			fr.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: target.Event.ID})
		}
	}
	switch {
	case m.GetFrom() != ask.GetFrom(): // another member was faster
	case m.GetTo() < m.GetFrom():
		fr.missed.requestedAt[from] = -1
	case m.GetTo() >= fr.facts.State().MayReadFrom(fr.facts.Self())-1:
		fr.finishMissed()
		fr.RequestMissedDeletions(from)
	default:
		fr.setMissed(continuedAt(ask, m.GetTo()+1))
		fr.RequestMissedDeletions(from)
	}
	return nil
}
