package contents

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// RevealAgain is how long a member may take to supply contents before the next one is
// asked, in ms.
const RevealAgain = 2_000

// When a device asks again for contents that nobody could supply, in ms. Each time it waits twice
// as long. Somebody may have got them from others since, and does not tell.
const (
	laterFirst = 5_000
	laterMost  = 3_600_000
)

// A device may have no keys for an event: it lost them, or was away for too long. Then
// another member supplies the content. The author has signed a commitment to it, so nobody
// can change what it says (docs/protocol.md#revealing).

// RequestContents asks a member for the first contents in NoKeys. If that member does not
// answer or cannot supply them, the next one is asked.
func (c *Contents) RequestContents() {
	c.requestPending()
	if c.laterAt != 0 && c.laterAt <= c.s.Now().Mono {
		c.AskAgain()
	}
	if c.noKeys.Empty() || c.askedAt != 0 && c.s.Now().Mono-c.askedAt < RevealAgain {
		return
	}
	switch here := !c.nobodyHereHasIt(); {
	case !here && len(c.claim) > 0:
		c.believeClaim()
		return
	case !here: // it must not hide those behind it
		c.putOff()
		return
	}
	there := c.Sources()
	if len(there) == 0 {
		c.askHeads()
		return
	}
	if c.asked == c.source || !slices.Contains(there, c.source) {
		c.source = there[c.turn%len(there)] // the last source did not answer, or is offline
		c.turn++
	}
	c.asked, c.askedAt = c.source, c.s.Now().Mono
	c.s.Send(c.asked, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: c.noKeys.From, To: c.noKeys.To}}})
}

// putOff notes that nobody who is here can supply the first missing contents.
func (c *Contents) putOff() {
	index := c.noKeys.From
	c.later.add(index)
	if len(c.unavailable) > 0 {
		index = max(index, c.lackedTo)
	}
	if c.later.add(index); c.laterAt == 0 {
		c.laterWait = min(max(2*c.laterWait, laterFirst), laterMost)
		c.laterAt = c.s.Now().Mono + c.laterWait
	}
	c.skipNoKeys(index)
}

// AskAgain asks once more for what nobody could supply: it is time, or somebody else is here now.
func (c *Contents) AskAgain() {
	c.unopened.tries = pendingTries
	again := c.later
	if c.later, c.laterAt = (Span{}), 0; !again.Empty() {
		c.NoKeysFrom(again.From, again.To)
	}
}

// nobodyHereHasIt reports whether somebody is connected, and none of them can show the
// first missing content. A member in another line cannot before it comes to this one.
func (c *Contents) nobodyHereHasIt() bool {
	here := c.s.ConnectedMembers()
	return len(here) > 0 && !slices.ContainsFunc(here, func(d demes.DeviceID) bool { return !c.unavailable[d] && c.s.SameLine(d) })
}

// believeClaim takes the first missing content for deleted: a member said so, and nobody
// who is here can show it. Otherwise one deleted message would hide all that follows it
// until everybody was asked, including members who are away for weeks.
func (c *Contents) believeClaim() {
	index := c.noKeys.From
	entries, err := c.s.Store().Settled(c.s.ChatID(), index, 1)
	if err == nil && len(entries) > 0 && entries[0].Event != nil && entries[0].Event.Plain == nil {
		c.eraseEvent(entries[0].Event, c.claim)
		c.s.Notify(session.Notice{Kind: session.NoticeMessage, Event: entries[0].Event.ID})
	}
	c.skipNoKeys(index)
}

// askHeads asks the connected members how far they have settled the log. What is known of
// it may be old, and in a quiet chat nobody says it unasked.
func (c *Contents) askHeads() {
	c.asked, c.askedAt = demes.DeviceID{}, c.s.Now().Mono
	for _, d := range c.s.ConnectedMembers() {
		if !c.unavailable[d] {
			c.s.SendHave(d, false)
		}
	}
}

// Sources returns the connected members that may have the first event of NoKeys.
func (c *Contents) Sources() (out []demes.DeviceID) {
	for _, d := range c.s.ConnectedMembers() {
		if !c.unavailable[d] && c.s.SettledBy(d) >= c.noKeys.From {
			out = append(out, d)
		}
	}
	return out
}

// StepRevealAsk supplies the contents that a member asks for, as far back as it may see
// them. A member that is on its way out is told that there are none.
func (c *Contents) StepRevealAsk(from demes.DeviceID, m *wire.RevealAsk) error {
	if m.GetFrom() == boardIndex {
		c.revealBoard(from)
		return nil
	}
	if m.GetFrom() == pendingIndex {
		return c.revealPending(from, m.GetPending())
	}
	since := c.s.State().MayReadFrom(from)
	if m.GetFrom() == 0 || m.GetTo() < m.GetFrom() {
		return fmt.Errorf("contents %d to %d: %w", m.GetFrom(), m.GetTo(), wire.ErrInvalid)
	}
	if m.GetFrom() > c.s.Log().Durable() {
		return nil // this device is behind: an empty answer would mean that it has nothing to supply
	}
	if c.s.IsOut(from) && !c.s.Config().Planted.Has(planted.Lenient) {
		c.s.Send(from, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{From: m.GetFrom(), To: m.GetFrom()}}})
		return nil
	}
	first := max(m.GetFrom(), since)
	answer := &wire.Revealed{From: m.GetFrom(), To: m.GetTo()}
	entries, err := c.s.Store().Settled(c.s.ChatID(), first, wire.MaxBatch)
	if err != nil {
		return fmt.Errorf("read contents to reveal: %w", err)
	}
	answer.To = m.GetFrom() // this device may have joined later: another one has it
	if len(entries) > 0 {
		answer.To = max(min(m.GetTo(), entries[len(entries)-1].Index), m.GetFrom())
	}
	for _, entry := range entries {
		if e := entry.Event; e != nil && entry.Index <= m.GetTo() && len(e.Plain) > 0 && !is(e.Plain, dropped) && !IsDiscarded(e.Plain) {
			answer.Contents = append(answer.Contents, &wire.Content{Device: e.ID.Device[:], Seq: e.ID.Seq, Plain: c.left(e)})
		}
	}
	answer.Removals = c.s.NotesFor(c.s.Peer(from))
	c.s.Send(from, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: answer}})
	return nil
}

// Withhold takes back this turn's contents for devices of whose removal a later input of the turn has told.
func (c *Contents) Withhold() {
	if !c.s.Config().Planted.Has(planted.Lenient) {
		c.s.Unsend(func(f session.Outgoing) bool { return len(f.Frame.GetRevealed().GetContents()) > 0 && c.s.IsOut(f.To) })
	}
}

// StepRevealed takes the contents that a member was asked for.
func (c *Contents) StepRevealed(from demes.DeviceID, m *wire.Revealed) error {
	if m.GetFrom() == boardIndex {
		c.takeRevealedBoard(from, m)
		return nil
	}
	if m.GetFrom() == pendingIndex {
		return c.takeRevealedPending(from, m)
	}
	if c.asked != from || c.noKeys.Empty() || m.GetFrom() > c.noKeys.From || m.GetTo() < c.noKeys.From || c.s.Log().Durable() < m.GetTo() {
		return nil
	}
	shown := map[demes.EventID][]byte{}
	for _, one := range m.GetContents() {
		shown[demes.EventID{Device: wire.Device(one.GetDevice()), Seq: one.GetSeq()}] = one.GetPlain()
	}
	entries, err := c.s.Store().Settled(c.s.ChatID(), c.noKeys.From, wire.MaxBatch)
	if err != nil {
		return fmt.Errorf("read events of revealed contents: %w", err)
	}
	var ids []demes.EventID
	for i := range entries {
		entry := &entries[i]
		if entry.Index > min(m.GetTo(), c.noKeys.To) {
			break
		}
		e := entry.Event
		if e != nil && e.Kind.HasContent() && entry.Void == "" && e.Plain == nil {
			if mark := c.dueMark(entry); mark != nil {
				c.eraseEvent(e, mark)
				ids = append(ids, e.ID)
				continue
			}
			plain := shown[e.ID]
			if len(plain) <= 1 {
				c.markUnavailable(from, Span{entry.Index, c.lacksUpTo(entries[i:], shown, m.GetTo())}, ids)
				if isMarker(plain) {
					c.claim = plain
				}
				return nil
			}
			if _, err := wire.OpenContent(e, plain); !wire.IsKept(err) {
				c.markUnavailable(from, Span{entry.Index, entry.Index}, ids)
				return fmt.Errorf("%s revealed a wrong content of %s: %w", from.Short(), e.ID, err)
			}
			if !c.s.IsMine(from) { // the user's other device has it from before any block
				plain = c.unlessBlocked(e, plain)
			}
			c.keys.UseUp(e.Payload)
			c.Save(e, plain)
			c.settleLate(entry)
			ids = append(ids, e.ID)
		}
	}
	c.skipNoKeys(min(m.GetTo(), c.noKeys.To))
	c.notifyOpened(ids)
	return nil
}

// lacksUpTo returns how far an answer says nothing of some entries, the first of which it does not
// supply, short of the answer's end. A member that has cleared its history lacks thousands in a row.
func (c *Contents) lacksUpTo(entries []journal.Entry, shown map[demes.EventID][]byte, to uint64) uint64 {
	index := entries[0].Index
	for _, entry := range entries {
		if e := entry.Event; entry.Index >= min(to, c.noKeys.To) || e != nil && (shown[e.ID] != nil || c.dueMark(&entry) != nil) {
			break
		}
		index = entry.Index
	}
	return index
}

// markUnavailable notes that a member cannot supply some contents, so that another one is
// asked. ids are the events whose contents it did supply.
func (c *Contents) markUnavailable(from demes.DeviceID, lacks Span, ids []demes.EventID) {
	if lacks.From > c.noKeys.From {
		c.skipNoKeys(lacks.From - 1)
	}
	if c.unavailable == nil {
		c.unavailable, c.lackedTo = map[demes.DeviceID]bool{}, lacks.To
	}
	c.lackedTo = min(c.lackedTo, lacks.To)
	c.unavailable[from], c.askedAt = true, 0
	c.notifyOpened(ids)
}

// notifyOpened tells the page which messages can be read now.
func (c *Contents) notifyOpened(ids []demes.EventID) {
	if len(ids) > 0 {
		c.laterWait = 0
		c.s.Notify(session.Notice{Kind: session.NoticeSettled, Ids: ids})
	}
	c.s.Notify(session.Notice{Kind: session.NoticeMembers})
}

// skipNoKeys removes the entries up to an index from NoKeys.
func (c *Contents) skipNoKeys(through uint64) {
	c.noKeys.From = through + 1
	if c.noKeys.From > c.noKeys.To {
		c.noKeys, c.noKeysTotal = Span{}, 0
	}
	c.unavailable, c.claim, c.asked, c.askedAt = nil, nil, demes.DeviceID{}, 0
	c.saveNoKeys()
}

// RequestAt returns when RequestContents has something to do, in Mono ms; 0: never.
func (c *Contents) RequestAt() int64 {
	if !c.noKeys.Empty() && len(c.Sources()) > 0 {
		return session.Earlier(max(c.askedAt+RevealAgain, 1), c.requestPendingAt())
	}
	return session.Earlier(c.laterAt, c.requestPendingAt())
}

// Progress returns how many of the contents without keys others have supplied; nil: none is missing.
func (c *Contents) Progress() *demes.Progress {
	if c.noKeys.Empty() {
		return nil
	}
	left := c.noKeys.To - c.noKeys.From + 1
	return &demes.Progress{Done: c.noKeysTotal - left, Total: c.noKeysTotal}
}
