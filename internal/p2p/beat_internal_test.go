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
	b := &heartbeats{remoteSeq: 7, receivedAt: begin, remoteInterval: wire.SlowBeat, ackedInterval: wire.SlowBeat, seq: 9}
	b.sent[9] = sentBeat{seq: 9, at: begin.Add(time.Second), interval: wire.FastBeat}
	if lost := b.countMissed(begin.Add(1300*time.Millisecond), wire.FastBeat); lost != 0 {
		t.Errorf("%d beats are lost while the wish is on its way", lost)
	}
	b.receivedAt = begin.Add(1400 * time.Millisecond)
	b.roundTrip(&wire.Beat{Seq: 8, Echo: 9}, b.receivedAt)
	if lost := b.countMissed(b.receivedAt.Add(400*time.Millisecond), wire.FastBeat); lost != 1 {
		t.Errorf("%d beats are lost 400 ms after the wish was echoed, want one", lost)
	}
}

// TestWhenSilenceEndsALink lets the other side fall silent after one beat, while this side sends its own.
func TestWhenSilenceEndsALink(t *testing.T) {
	const never = 30 * 24 * time.Hour
	for name, c := range map[string]struct {
		theirs uint32
		ours   []uint32 // the wish in each own beat, one second apart
		want   time.Duration
	}{
		"a busy chat":                      {wire.ActiveBeat, []uint32{wire.ActiveBeat, wire.ActiveBeat}, 10 * time.Second},
		"a calm one":                       {wire.QuietBeat, []uint32{wire.QuietBeat, wire.QuietBeat}, 30 * time.Second},
		"somebody writes in a calm one":    {wire.QuietBeat, []uint32{wire.QuietBeat, wire.FastBeat, wire.FastBeat}, 11 * time.Second},
		"the previous release":             {wire.SlowBeat, []uint32{wire.NoBeat, wire.NoBeat}, 10 * time.Second},
		"only the other side wants none":   {wire.NoBeat, []uint32{wire.QuietBeat}, 30 * time.Second},
		"a link that sleeps":               {wire.NoBeat, []uint32{wire.NoBeat, wire.NoBeat}, never},
		"a wait for the host that gave up": {wire.NoBeat, []uint32{wire.NoBeat, wire.FastBeat, wire.NoBeat}, 11 * time.Second},
	} {
		p, begin := &pair{t: &Transport{}}, time.Now()
		b := &heartbeats{link: &link{pair: p}, remoteInterval: c.theirs, end: time.NewTimer(never)}
		for i, wish := range c.ours {
			p.interval = wish
			b.updateDeadline(begin.Add(time.Duration(i)*time.Second), i == 0)
		}
		if got := min(b.endsAt.Sub(begin), never); got != c.want {
			t.Errorf("%s: the link ends after %v, want %v", name, got, c.want)
		}
	}
}

func TestTheEchoOfAnOldBeatIsNoMeasurement(t *testing.T) {
	begin := time.Now()
	b := &heartbeats{seq: 9, samples: 5}
	b.sent[9] = sentBeat{seq: 9, at: begin, interval: wire.NoBeat}
	if ms, ok := b.roundTrip(&wire.Beat{Echo: 9, EchoDelayUs: uint64(2 * time.Hour / time.Microsecond)}, begin.Add(2*time.Hour)); ok {
		t.Errorf("a round trip of %.0f ms", ms)
	}
}

func FuzzParseBeat(f *testing.F) {
	f.Add([]byte{8, 1, 16, 100})
	f.Fuzz(func(t *testing.T, raw []byte) {
		if beat, err := parseBeat(raw); err == nil && (beat.Seq == 0 || len(beat.Hosting) > maxHosting) {
			t.Errorf("took %v", beat)
		}
	})
}
