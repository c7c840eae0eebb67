package session

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// ReplayInto applies committed log entries to the state f, and checks each against its stored hash.
func ReplayInto(f *ledger.State, entries []journal.Entry) error {
	for _, entry := range entries {
		if entry.Line != f.Head.Line {
			return fmt.Errorf("entry %d is of line %d, the state of %d", entry.Index, entry.Line, f.Head.Line)
		}
		s, err := committed(entry)
		if err != nil {
			return err
		}
		if out, _ := f.Apply(s); out != ledger.Consumed || f.Head.Hash != entry.Hash {
			return demes.ProblemOf(demes.CodeProfileDamaged, "The settled log of a chat is damaged",
				demes.Wordsf("Entry %d does not have the hash that was written with it. Keep the data folder and ask for help.", entry.Index))
		}
	}
	return nil
}

// committed converts a stored log entry back to the form in which Raft committed it.
func committed(entry journal.Entry) (ledger.Entry, error) {
	s := ledger.Entry{Line: entry.Line, Term: entry.Term, Slot: entry.Slot, LogMs: entry.LogMs, Event: entry.Event}
	if entry.Event == nil {
		s.Record = &wire.Record{}
		if err := wire.Unmarshal(entry.Record, s.Record); err != nil {
			return s, err
		}
	}
	return s, nil
}
