package replication_test

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestADepartureHasNoEntryFromBeforeTheVisitorCame(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	leaver, visitor, stranger := s.A[0], s.A[1], s.A[2]
	s.ApplyEvent(leaver, demes.KindLeave, nil, "")
	facts := sessiontest.As(s, leaver).Facts

	var want []*wire.Event
	for _, entry := range s.Log[s.State.Members[visitor.ID].SinceIndex-1:] {
		if entry.Event != nil {
			want = append(want, wire.PutEvent(entry.Event))
		}
	}
	isSame := func(a, b *wire.Event) bool { return slices.Equal(wire.Marshal(a), wire.Marshal(b)) }
	if got := replication.Departure(facts, visitor.ID, demes.Head{}); !slices.EqualFunc(got, want, isSame) {
		t.Errorf("a member that claims an empty log: got %d events, want the %d since it came", len(got), len(want))
	}
	if got := replication.Departure(facts, stranger.ID, demes.Head{}); len(got) != 0 {
		t.Errorf("a stranger: got %d events, want none", len(got))
	}
}
