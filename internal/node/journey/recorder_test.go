package journey

import (
	"slices"
	"testing"
	"time"
	"unsafe"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func deviceOf(n int) demes.DeviceID { return demes.DeviceID{1, byte(n), byte(n >> 8)} }

func TestTimingsAreBoundedAndAllocateNothing(t *testing.T) {
	n, id := NewRecorder(NewClock()), demes.EventID{Device: deviceOf(0)}
	add := func() {
		id.Seq++
		n.Add(Record{What: Received, Message: id, Peer: deviceOf(1), At: time.Now()})
	}
	if lack := n.Report(id).Lack; lack != wire.JourneyAnswer_RESTARTED {
		t.Errorf("without notes, the lack is %v", lack)
	}
	for range maxRecords + 1 {
		add()
	}
	if n.Report(demes.EventID{Device: id.Device, Seq: 1}).Lack != wire.JourneyAnswer_FORGOTTEN || len(n.Steps(demes.EventID{Device: id.Device, Seq: 2})) != 1 {
		t.Error("not exactly the oldest note has made room")
	}
	if allocations := testing.AllocsPerRun(1000, add); allocations != 0 {
		t.Errorf("%v allocations for a note", allocations)
	}
	if size := cap(n.ring) * int(unsafe.Sizeof(packed{})); size != 128<<10 {
		t.Errorf("the ring takes %d bytes", size)
	}
	for i := range 3 * maxDevices {
		n.Add(Record{What: Sent, Message: id, Peer: deviceOf(i), At: time.Now()})
		if len(n.devices) > maxDevices {
			t.Fatalf("the notes name %d devices", len(n.devices))
		}
	}
	if steps := n.Steps(id); steps[len(steps)-1].Peer != deviceOf(3*maxDevices-1) {
		t.Errorf("the last note is %+v", steps[len(steps)-1])
	}
}

func TestTheClockCountsSleepAndIgnoresBeingSet(t *testing.T) {
	var slept time.Duration
	c := &Clock{suspended: func() time.Duration { return slept }}
	for _, step := range []struct {
		what                    string
		mono, wall, slept, want time.Duration
	}{
		{"running", time.Second, time.Second, 0, time.Second},
		{"set ahead", 2 * time.Second, 5 * time.Hour, 0, 2 * time.Second},
		{"set back", 3 * time.Second, -time.Hour, 0, 3 * time.Second},
		{"suspended", 4 * time.Second, time.Hour, 2 * time.Hour, 2*time.Hour + 4*time.Second},
	} {
		slept = step.slept
		if c.read(step.mono, step.wall) != step.want {
			t.Errorf("%s: the clock says %v, want %v", step.what, c.read(step.mono, step.wall), step.want)
		}
	}
	if a, b := suspended(), suspended(); a < -suspendThreshold || (a-b).Abs() > time.Second {
		t.Errorf("this computer was suspended for %v, and then for %v", a, b)
	}
}

func TestAnAccountHasTheFrameThatCountedAndEachAttemptOnce(t *testing.T) {
	ignored, bo, cy := deviceOf(1), deviceOf(2), deviceOf(3)
	a := Report{Steps: []Step{
		{Received, ignored, 1}, {Received, bo, 2}, {What: Shown, At: 3}, {Sent, cy, 4}, {Sent, cy, 5 * time.Second},
		{Sent, cy, 10 * time.Second}, {Received, cy, 11 * time.Second}, {Sent, cy, time.Minute},
	}}
	if got := a.localSteps(); !slices.Equal(got, a.Steps[1:3]) {
		t.Errorf("the own steps are %v", got)
	}
	if got := a.attempts(cy); !slices.Equal(got, []Step{a.Steps[3], a.Steps[7]}) {
		t.Errorf("the attempts are %v", got)
	}
}

// BenchmarkTimings is what a message costs the host of five: it finds the message in five frames, and makes seven timings.
func BenchmarkTimings(b *testing.B) {
	n, author := NewRecorder(NewClock()), deviceOf(0)
	hash := make([]byte, 32)
	body := &wire.EventBody{Chat: hash, Device: author[:], Seq: 7, Prev: hash, Seen: &wire.Head{Hash: hash}, Lamport: 9, SentAtMs: 1, Kind: uint32(demes.KindMessage), PayloadHash: hash, ContentCommit: hash}
	frame := &wire.Frame{Kind: &wire.Frame_Events{Events: &wire.Events{Events: []*wire.Event{{Body: wire.Marshal(body)}}}}}
	var ids []demes.EventID
	b.ReportAllocs()
	for b.Loop() {
		for peer, what := range []StepKind{Received, Sent, Sent, Sent, Sent, Shown, Settled} {
			if what <= Received {
				ids = wire.AppendCarried(ids[:0], frame)
			}
			n.Add(Record{What: what, Message: ids[0], Peer: deviceOf(peer), At: time.Now()})
		}
	}
}
