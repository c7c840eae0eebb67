package contents

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Two members who meet without a host may be in different epochs, and neither can take the order from the other.
// So they ask each other for the contents of pending events, by id (docs/protocol.md#revealing).

const (
	// pendingIndex is both ends of such a question and its answer. No log reaches it, so earlier releases ignore them.
	pendingIndex = boardIndex - 1
	// maxAskedPending limits the events of one question.
	maxAskedPending = 1024
	// pendingTries is how often the question is asked while nothing comes of it.
	pendingTries = 3
	// revealedValue names the stored value that is set while pending events may have a key that was not used.
	revealedValue = "revealed-pending"
)

// unopened is the state of asking for pending contents.
type unopened struct {
	tries    int   // that are left
	askedAt  int64 // Mono ms
	revealed bool  // some were supplied: their keys have to be deleted when they come
}

// requestPendingAt returns when requestPending has something to do, in Mono ms; 0: never.
func (c *Contents) requestPendingAt() int64 {
	if c.unopened.tries == 0 || c.s.Mode() != demes.ModeProvisional || c.s.IsKeeper() || len(c.s.ConnectedMembers()) == 0 {
		return 0
	}
	return max(c.unopened.askedAt+RevealAgain, 1)
}

// requestPending asks the connected members for the newest pending contents that this device cannot open.
func (c *Contents) requestPending() {
	u := &c.unopened
	if u.revealed && c.s.Pending().Len() == 0 {
		u.revealed = false
		c.s.Put(revealedValue, nil)
	}
	if at := c.requestPendingAt(); at == 0 || at > c.s.Now().Mono {
		return
	}
	ask := &wire.RevealAsk{From: pendingIndex, To: pendingIndex}
	for _, e := range slices.Backward(c.s.Pending().InOrder()) {
		if c.lacksContent(e) && len(ask.Pending) < maxAskedPending {
			ask.Pending = append(ask.Pending, wire.PutRef(e.ID))
		}
	}
	for _, entry := range c.firstMissing() { // they may be pending where their author is
		if len(ask.Pending) < maxAskedPending {
			ask.Pending = append(ask.Pending, wire.PutRef(entry.Event.ID))
		}
	}
	if len(ask.Pending) == 0 {
		u.tries = 0
		return
	}
	u.tries, u.askedAt = u.tries-1, c.s.Now().Mono
	for _, d := range c.s.ConnectedMembers() {
		c.s.Send(d, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: ask}})
	}
}

// firstMissing returns the first settled events whose keys never come, and whose contents nobody has supplied.
func (c *Contents) firstMissing() []journal.Entry {
	missing := c.missing()
	if missing.Empty() {
		return nil
	}
	entries, _ := c.s.Store().Settled(c.s.ChatID(), missing.From, wire.MaxBatch) // an error ends the chat
	return slices.DeleteFunc(slices.Clone(entries), func(at journal.Entry) bool {
		return at.Index > missing.To || at.Void != "" || !c.lacksContent(at.Event) || c.dueMark(&at) != nil
	})
}

// lacksContent reports whether an event has a content that this device may read, and cannot. It may be nil.
func (c *Contents) lacksContent(e *demes.Event) bool {
	return e != nil && e.Kind.HasContent() && e.Plain == nil && !c.s.LeftBefore(e)
}

// revealPending answers such a question, as far as one frame holds.
func (c *Contents) revealPending(to demes.DeviceID, refs []*wire.EventRef) error {
	if len(refs) > maxAskedPending {
		return fmt.Errorf("question for %d contents: %w", len(refs), wire.ErrTooLarge)
	}
	if c.s.IsOut(to) || !c.s.SameLine(to) {
		return nil
	}
	answer, size := &wire.Revealed{From: pendingIndex, To: pendingIndex}, 0
	for _, ref := range refs {
		if e := c.revealable(wire.GetRef(ref), to); e != nil && len(c.left(e)) > 1 {
			answer.Contents = append(answer.Contents, &wire.Content{Device: e.ID.Device[:], Seq: e.ID.Seq, Plain: e.Plain})
			if size += len(e.Plain); size >= wire.MaxBatch {
				break
			}
		}
	}
	if len(answer.Contents) > 0 {
		answer.Removals = c.s.NotesFor(c.s.Peer(to))
		c.s.Send(to, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: answer}})
	}
	return nil
}

// revealable returns an event whose content this device may show to a member; nil: it may not. It passes on
// no pending content whose author may have known of a removal that it has not heard of.
func (c *Contents) revealable(id demes.EventID, to demes.DeviceID) *demes.Event {
	state := c.s.State()
	if e := c.s.Pending().Get(id); e != nil {
		header, err := mls.Inspect(e.Payload)
		sameKeys := err == nil && header.Epoch == state.Epoch && header.Epoch != 0 // epoch 0 is also that of contents for nobody
		if id.Device == c.s.Self() || sameKeys && e.Seen.Line == state.Head.Line {
			return e
		}
		return nil
	}
	if entry, known, _ := c.s.Store().Event(c.s.ChatID(), id); known && entry.Void == "" && entry.Index >= max(state.MayReadFrom(to), 1) {
		return entry.Event
	}
	return nil
}

// takeRevealedPending takes an answer. The authors' signatures prove its contents.
func (c *Contents) takeRevealedPending(from demes.DeviceID, m *wire.Revealed) error {
	settled := map[demes.EventID]journal.Entry{}
	for _, entry := range c.firstMissing() {
		settled[entry.Event.ID] = entry
	}
	for _, one := range m.GetContents() {
		id, plain := demes.EventID{Device: wire.Device(one.GetDevice()), Seq: one.GetSeq()}, one.GetPlain()
		entry := settled[id]
		e := cmp.Or(entry.Event, c.s.Pending().Get(id))
		if !c.lacksContent(e) {
			continue
		}
		if _, err := wire.OpenContent(e, plain); !wire.IsKept(err) {
			return fmt.Errorf("%s revealed a wrong content of %s: %w", from.Short(), e.ID, err)
		}
		c.keys.UseUp(e.Payload)
		c.Save(e, c.unlessBlocked(e, plain))
		if entry.Index != 0 {
			c.settleLate(&entry)
		}
		c.s.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
		c.s.Put(revealedValue, []byte{1})
		c.unopened = unopened{tries: pendingTries, revealed: true} // there may be more
	}
	return nil
}
