package journey

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const ms = time.Millisecond

// line is one end of an exchange whose messages take some time.
type line struct {
	in, out chan []byte
	delay   time.Duration // of what this end sends
	closed  context.Context
	close   func()
}

func (l line) Send(message []byte) error {
	time.AfterFunc(l.delay, func() { l.out <- message })
	return nil
}

func (l line) Receive(limit int) ([]byte, error) {
	select {
	case message := <-l.in:
		if len(message) > limit {
			return nil, wire.ErrTooLarge
		}
		return message, nil
	case <-l.closed.Done():
		return nil, io.EOF
	}
}

func (l line) Close() error {
	l.close()
	return nil
}

// member is a device with a clock that is hours from the others'.
type member struct {
	Device
	key         ed25519.PrivateKey
	clock       *Clock
	account     Report
	there, back time.Duration       // from the asker, and to it
	answer      func(wire.Exchange) // instead of the truth
}

// cast are members, of whom the first is the author. The message was sealed a minute ago.
type cast []*member

func newCast(n int) (c cast) {
	for i := range n {
		key := ed25519.NewKeyFromSeed(append(make([]byte, 31), byte(i)))
		m := &member{key: key, clock: NewClock(), there: 10 * ms, back: 10 * ms}
		m.clock.start = m.clock.start.Add(-time.Duration(i+1) * 7 * time.Hour)
		m.Device = Device{ID: wire.Device(key.Public().(ed25519.PublicKey)), Name: string(rune('A' + i))}
		c = append(c, m)
	}
	c[0].did(Sealed, nil, 0)
	return c
}

func (m *member) did(what StepKind, peer *member, after time.Duration) {
	step := Step{What: what, At: m.clock.Now() - time.Minute + after}
	if peer != nil {
		step.Peer = peer.ID
	}
	m.account.Steps = append(m.account.Steps, step)
}

func (c cast) hop(from, to int, sent, received time.Duration) {
	c[from].did(Sent, c[to], sent)
	c[to].did(Received, c[from], received)
}

func (c cast) question(asker int) Question {
	return Question{Message: demes.EventID{Device: c[0].ID, Seq: 1}, Asker: c[asker].ID}
}

func (c cast) ask(asker int) demes.Trace {
	var serving sync.WaitGroup
	defer serving.Wait()
	me := c[asker]
	a := Collector{Question: c.question(asker), Own: me.account, Key: me.key, Clock: me.clock, Wall: time.Now}
	for _, m := range c {
		a.Devices = append(a.Devices, m.Device)
	}
	a.Dial = func(ctx context.Context, to demes.DeviceID, _ *wire.JourneyAsk) (wire.Exchange, error) {
		m := c[slices.IndexFunc(c, func(m *member) bool { return m.ID == to })]
		ctx, cancel := context.WithCancel(ctx)
		there, back := make(chan []byte, 100), make(chan []byte, 100)
		serving.Go(func() {
			time.Sleep(m.there)
			if with := (line{there, back, m.back, ctx, cancel}); m.answer != nil {
				m.answer(with)
			} else {
				_ = Serve(with, a.Question, m.account, m.key, m.clock)
			}
		})
		return line{back, there, m.there, ctx, cancel}, nil
	}
	return a.Collect(context.Background())
}

func told(trace demes.Trace) string {
	var parts []string
	for _, s := range trace.Steps {
		part := fmt.Sprint(s.AfterMs, " ", s.Name, " ", s.What)
		if s.From != nil {
			part += " " + s.From.Name
		}
		parts = append(parts, part)
	}
	for _, gap := range trace.Missing {
		parts = append(parts, gap.Name+" "+string(gap.Reason))
	}
	return strings.Join(parts, ", ")
}

// relayed has the message go from A over B to C.
func relayed() cast {
	c := newCast(3)
	c.hop(0, 1, 2*ms, 42*ms)
	c.hop(1, 2, 43*ms, 143*ms)
	c[2].did(Shown, nil, 144*ms)
	return c
}

func TestEverybodyGetsTheSameJourneyWhateverTheClocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, sealed := relayed(), time.Now().Add(-time.Minute)
		c[1].there, c[1].back = 300*ms, 300*ms
		for asker := range c {
			trace := c.ask(asker)
			if got := told(trace); got != "0 A sealed, 2 A sent, 42 B received A, 43 B sent, 143 C received B, 144 C shown" {
				t.Fatalf("%s is told: %s", c[asker].Name, got)
			}
			if *trace.Steps[2].HopMs != 40 || *trace.Steps[4].HopMs != 100 || !trace.Steps[0].At.Equal(sealed) {
				t.Errorf("%s is told: %+v", c[asker].Name, trace.Steps)
			}
		}
	})
}

// checkCauses fails if a step of a trace comes before its cause.
func checkCauses(t *testing.T, trace demes.Trace) {
	t.Helper()
	seen := map[string]bool{}
	for i, s := range trace.Steps {
		late := s.What == demes.StepSealed && i > 0 || s.What == demes.StepReceived && seen[s.Device]
		early := s.HopMs != nil && (*s.HopMs < 0 || !seen[s.From.Device+s.Device])
		if late || early || s.AfterMs < 0 || i > 0 && s.AfterMs < trace.Steps[i-1].AfterMs {
			t.Fatalf("step %d is out of order: %s", i, told(trace))
		}
		seen[s.Device] = true
		if s.To != nil {
			seen[s.Device+s.To.Device] = true
		}
	}
}

// In each seed, the paths are far from symmetric, and the hops shorter than that error. With odd seeds, one
// member says whatever comes to its mind.
func TestNoStepComesBeforeItsCauseOrIsFurtherOffThanItSays(t *testing.T) {
	for seed := range uint64(60) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			some := func(most time.Duration) time.Duration { return time.Duration(random.Int64N(int64(most/ms))) * ms }
			c, sealed := newCast(7), time.Now().Add(-time.Minute)
			arrived := make([]time.Duration, len(c))
			for i, m := range c {
				m.there, m.back = some(200*ms), some(200*ms)
				if i > 0 {
					from := random.IntN(i)
					sent := arrived[from] + some(3*ms)
					arrived[i] = sent + some(30*ms)
					c.hop(from, i, sent, arrived[i])
				}
			}
			asker, liar := random.IntN(6), -1
			if seed%2 == 1 {
				liar = 1 + (asker+random.IntN(5))%6
				c[liar].account.Steps = nil
				c[liar].did(Received, c[random.IntN(7)], some(2*time.Second)-time.Second)
				for _, to := range c {
					c[liar].did(Sent, to, some(2*time.Second)-time.Second)
				}
			}
			trace := c.ask(asker)
			checkCauses(t, trace)
			for i, m := range c {
				at := slices.IndexFunc(trace.Steps, func(s demes.TraceStep) bool { return s.Name == m.Name })
				if i == liar {
					continue
				} else if at < 0 || liar < 0 && i > 0 && trace.Steps[at].HopMs == nil {
					t.Fatalf("seed %d: %s or its hop is missing: %s", seed, m.Name, told(trace))
				}
				if s := trace.Steps[at]; milliseconds(s.At.Sub(sealed.Add(arrived[i])).Abs()) > s.ErrorMs {
					t.Errorf("seed %d: %s had it after %v, which is not %v ± %v ms", seed, m.Name, arrived[i], s.At.Sub(sealed), s.ErrorMs)
				}
			}
		})
	}
}

func TestAMemberWhoLiesOrIsSilentSpoilsOnlyItsOwnSteps(t *testing.T) {
	says := func(timings ...*wire.JourneyTiming) func(wire.Exchange) {
		return func(with wire.Exchange) { _ = with.Send(wire.Marshal(&wire.JourneyAnswer{Timings: timings})) }
	}
	raw := func(b []byte) func(wire.Exchange) { return func(with wire.Exchange) { _ = with.Send(b) } }
	timing := func(what StepKind, age uint64) *wire.JourneyTiming {
		return &wire.JourneyTiming{What: uint32(what), AgeUs: age}
	}
	for name, lie := range map[string]struct {
		answer func(wire.Exchange)
		want   demes.GapReason
	}{
		"silence":                {func(wire.Exchange) {}, demes.GapNoAnswer},
		"a closed stream":        {func(with wire.Exchange) { _ = with.Close() }, demes.GapNoAnswer},
		"garbage":                {raw([]byte{0xff, 0xff}), demes.GapContradictory},
		"too much":               {raw(make([]byte, maxMessage+1)), demes.GapContradictory},
		"many notes":             {says(slices.Repeat([]*wire.JourneyTiming{timing(Shown, 1)}, 1000)...), demes.GapContradictory},
		"an unknown step":        {says(timing(200, 1)), demes.GapContradictory},
		"an age without end":     {says(timing(Received, math.MaxUint64)), demes.GapContradictory},
		"sealed for the author":  {says(timing(Sealed, 1)), demes.GapContradictory},
		"shown before it came":   {says(timing(Received, 1), timing(Shown, 2)), demes.GapContradictory},
		"before it was sealed":   {says(timing(Received, 3600e6)), demes.GapContradictory},
		"a reason of the future": {func(with wire.Exchange) { _ = Refuse(with, 99) }, demes.GapHidden},
		"hidden times":           {func(with wire.Exchange) { _ = Refuse(with, wire.JourneyAnswer_HIDDEN) }, demes.GapHidden},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, begun := relayed(), time.Now()
			c[1].answer = lie.answer
			if got := told(c.ask(2)); got != "0 A sealed, 143 C received, 144 C shown, B "+string(lie.want) || time.Since(begun) > stepsTimeout+hopsTimeout {
				t.Errorf("%s: after %v: %s", name, time.Since(begun), got)
			}
		})
	}
}

func TestAnAuthorCannotSealAfterTheAskerHadTheMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCast(2)
		c[1].did(Received, c[0], -time.Second)
		if got := told(c.ask(1)); got != "0 B received, A contradictory" {
			t.Error(got)
		}
	})
}

func TestACircleOfHopsIsBroken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCast(3)
		c[1].did(Received, c[2], ms)
		c.hop(1, 2, ms, ms)
		c[2].did(Sent, c[1], ms)
		trace := c.ask(0)
		checkCauses(t, trace)
		if len(trace.Steps) != 4 {
			t.Error(told(trace))
		}
	})
}

func TestAHopIsToldOnlyWithThePermitOfItsReceiver(t *testing.T) {
	c := relayed()
	q, other := c.question(0), c.question(0)
	other.Message.Seq++
	for name, permit := range map[string][]byte{
		"none": nil, "of the asker": q.signPermit(c[0].key), "for another asker": c.question(1).signPermit(c[2].key),
		"for another message": other.signPermit(c[2].key), "good": q.signPermit(c[2].key),
	} {
		p := &wire.JourneyPermit{Device: c[2].ID[:], Signature: permit}
		if steps := c[1].account.permittedAttempts(q, []*wire.JourneyPermit{p, p}); (len(steps) == 1) != (name == "good") {
			t.Errorf("permit %s: %v", name, steps)
		}
	}
}

func TestQuestionsAreLimitedForEachAsker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asker, answerer := NewLimiter(NewClock()), NewLimiter(NewClock())
		answered := 0
		for range 1000 {
			if answerer.AllowRequest(deviceOf(1)) {
				answered++
			}
		}
		if answered != inboundBurst {
			t.Errorf("%d questions were answered at once", answered)
		}
		for i := range 1000 {
			done, err := asker.Acquire(t.Context())
			if err != nil || !answerer.AllowRequest(deviceOf(2)) {
				t.Fatalf("question %d of a device that waits its turn is refused: %v", i, err)
			}
			done()
		}
		for range maxConcurrentTraces {
			_, _ = asker.Acquire(t.Context())
		}
		if _, err := asker.Acquire(t.Context()); err != ErrTooOften {
			t.Errorf("one journey too many: %v", err)
		}
	})
}
