package p2p

import (
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/wire"
)

// TestAWishForMoreBeatsIsNoLoss asks a quiet link for fast beats, as a survey does. Until the wish has
// arrived, the other side rightly sends none. Counted as losses, they would make far members look worse.
func TestAWishForMoreBeatsIsNoLoss(t *testing.T) {
	begin := time.Now()
	b := &beats{heard: 7, heardAt: begin, wish: wire.SlowBeat, known: wire.SlowBeat, seq: 9}
	b.sent[9] = sentBeat{seq: 9, at: begin.Add(time.Second), wish: wire.FastBeat}
	if lost := b.overdue(begin.Add(1300*time.Millisecond), wire.FastBeat); lost != 0 {
		t.Errorf("%d beats are lost while the wish is on its way", lost)
	}
	b.heardAt = begin.Add(1400 * time.Millisecond)
	b.roundTrip(&wire.Beat{Seq: 8, Echo: 9}, b.heardAt)
	if lost := b.overdue(b.heardAt.Add(400*time.Millisecond), wire.FastBeat); lost != 1 {
		t.Errorf("%d beats are lost 400 ms after the wish was echoed, want one", lost)
	}
}
