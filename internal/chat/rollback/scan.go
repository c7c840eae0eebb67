package rollback

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// scan is a replay of the stored log, which goes on as the log grows.
type scan struct {
	from    uint64
	state   *ledger.State
	changes []Change // after from, up to the head of state
}

// ChangesAfter returns the changes in the stored log after an index, oldest first. The caller must not modify them.
func (g *Gate) ChangesAfter(index uint64) ([]Change, error) {
	if index >= g.facts.Log().Durable() {
		return nil, nil
	}
	if err := g.scanFrom(index); err != nil {
		g.scan = nil
		return nil, fmt.Errorf("read the changes after entry %d: %w", index, err)
	}
	first := slices.IndexFunc(g.scan.changes, func(c Change) bool { return c.Index > index })
	if first < 0 {
		return nil, nil
	}
	return slices.Clip(g.scan.changes[first:]), nil
}

// scanFrom makes the scan cover the stored log after an index.
func (g *Gate) scanFrom(index uint64) error {
	covers := g.scan != nil && g.scan.from <= index
	isPruned := covers && g.scan.state.Head.Index+1 < g.facts.Log().First()
	if !covers || isPruned {
		state, err := g.stateNear(index)
		if err != nil {
			return err
		}
		g.scan = &scan{from: index, state: state}
	}
	for g.scan.state.Head.Index < g.facts.Log().Durable() {
		if err := g.scanBatch(); err != nil {
			return err
		}
	}
	return nil
}

func (g *Gate) scanBatch() error {
	head, end := g.scan.state.Head.Index, g.facts.Log().Durable()
	entries, err := g.facts.Store().Settled(g.facts.ChatID(), head+1, int(min(end-head, wire.MaxBatch)))
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		return fmt.Errorf("the log ends at %d, before %d", head, end)
	}
	for _, entry := range entries {
		if err := g.scanEntry(entry); err != nil {
			return err
		}
	}
	return nil
}

func (g *Gate) scanEntry(entry journal.Entry) (err error) {
	s := g.scan
	if entry.Index <= s.state.Head.Index { // the stored state of its line is a later one
		return nil
	}
	before := Baseline(s.state, entry.Event)
	if entry.Line == s.state.Head.Line {
		err = session.ReplayInto(s.state, []journal.Entry{entry})
	} else {
		s.state, err = g.stateNear(entry.Index) // a line begins with a stored state of its own
	}
	if err != nil {
		return err
	}
	s.changes = append(s.changes, Between(before, s.state, entry.Event)...)
	return nil
}
