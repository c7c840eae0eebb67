package node_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/wire"
)

// tap is a transport that counts the streams that it opens, and sees the frames that it sends.
type tap struct {
	node.Transport
	streams atomic.Int64
	mu      sync.Mutex
	frames  [][]byte
}

func (p *tap) into(cfg *node.Config) {
	open := cfg.OpenTransport
	cfg.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (_ node.Transport, err error) {
		p.Transport, err = open(key, h)
		return p, err
	}
}

func (p *tap) Send(to demes.DeviceID, frame []byte) bool {
	p.mu.Lock()
	p.frames = append(p.frames, frame)
	p.mu.Unlock()
	return p.Transport.Send(to, frame)
}

func (p *tap) OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error) {
	p.streams.Add(1)
	return p.Transport.OpenFiles(ctx, to)
}

// question asks a device about a message as a program might that keeps no rules. It returns nil if there is no answer.
func (p *tap) question(to *nodetest.Person, chat demes.ChatID, message demes.EventID) *wire.JourneyAnswer {
	s, err := p.Transport.OpenFiles(context.Background(), to.DeviceID)
	if err != nil {
		return nil
	}
	defer synctest.Wait() // until the stream's place is free again
	defer s.Close()
	ask := wire.Marshal(&wire.FileAsk{Chat: chat[:], Journey: &wire.JourneyAsk{Message: wire.PutRef(message)}})
	_, _ = s.Write(append([]byte{0, 0, 0, byte(len(ask))}, ask...))
	raw, answer := make([]byte, 1024), &wire.JourneyAnswer{}
	n, _ := s.Read(raw)
	if n < 4 || wire.Unmarshal(raw[4:n], answer) != nil {
		return nil
	}
	return answer
}

// journey is a trace, with what tests ask of it.
type journey struct {
	demes.Trace
	t *testing.T
}

func journeyOf(t *testing.T, asker *nodetest.Person, chat demes.ChatID, message demes.EventID) journey {
	t.Helper()
	begun := time.Now()
	trace, err := asker.Trace(t.Context(), chat, message, false)
	if err != nil || time.Since(begun) > 1500*time.Millisecond {
		t.Fatalf("%s asks for a journey: %v after %v", asker.Name, err, time.Since(begun))
	}
	return journey{trace, t}
}

func (j journey) step(p *nodetest.Person, what demes.StepKind) demes.TraceStep {
	j.t.Helper()
	at := slices.IndexFunc(j.Steps, func(s demes.TraceStep) bool { return s.Device == p.DeviceID.String() && s.What == what })
	if at < 0 {
		j.t.Fatalf("%s has not %s it: %+v", p.Name, what, j.Trace)
	}
	return j.Steps[at]
}

// lacks fails unless exactly these devices are missing, as in "Bo offline, Cy hidden".
func (j journey) lacks(want string) journey {
	j.t.Helper()
	var gaps []string
	for _, gap := range j.Missing {
		gaps = append(gaps, gap.Name+" "+string(gap.Reason))
	}
	if got := strings.Join(gaps, ", "); got != want {
		j.t.Errorf("missing are %q, want %q", got, want)
	}
	return j
}

// omits fails if a step names a device in any way.
func (j journey) omits(p *nodetest.Person) {
	j.t.Helper()
	for _, s := range j.Steps {
		if d := p.DeviceID.String(); s.Device == d || s.To != nil && s.To.Device == d || s.From != nil && s.From.Device == d {
			j.t.Errorf("a step tells of %s: %+v", p.Name, s)
		}
	}
}

func refusesTrace(t *testing.T, p *nodetest.Person, chat demes.ChatID, message demes.EventID, code string) {
	t.Helper()
	var problem *demes.Error
	if _, err := p.Trace(t.Context(), chat, message, false); !errors.As(err, &problem) || string(problem.Code) != code {
		t.Errorf("%s asks for a journey: %v, want %s", p.Name, err, code)
	}
}

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestAJourneyShowsEachHopWhileClocksAreHoursApartAndJump(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		var all []*nodetest.Person
		var jump atomic.Int64
		for i, name := range []string{"Ada", "Bo", "Cy", "Di"} {
			all = append(all, w.Add(name, func(cfg *node.Config) {
				clock := node.Clock(time.Duration(i) * 3 * time.Hour)
				cfg.Faults, cfg.Now = true, func() demes.Now {
					now := clock()
					now.Wall += jump.Load() * int64(i-2)
					return now
				}
			}))
		}
		chat := w.Group("Ducks", all...)
		delays := map[string]float64{}
		for i, p := range all {
			var faults []demes.LinkFault
			for k, other := range all[:i] {
				delay := float64(20*i + 7*k)
				faults = append(faults, demes.LinkFault{Peer: other.DeviceID.String(), DelayMs: delay})
				delays[p.Name+other.Name], delays[other.Name+p.Name] = delay, delay
			}
			noError(t, p.SetFaults(t.Context(), faults))
		}
		time.Sleep(time.Minute)
		for _, author := range all {
			message := author.Say(chat, "quack")
			w.Settle(chat, message, all...)
			jump.Add(time.Hour.Milliseconds())
			for _, asker := range all {
				j := journeyOf(t, asker, chat, message).lacks("")
				if j.Steps[0] != j.step(author, demes.StepSealed) || len(j.Steps) != 3*len(all)+len(all)-1 {
					t.Fatalf("%s is told of %s's message: %+v", asker.Name, author.Name, j.Steps)
				}
				for _, p := range slices.DeleteFunc(slices.Clone(all), func(p *nodetest.Person) bool { return p == author }) {
					got := j.step(p, demes.StepReceived)
					if got.HopMs == nil || math.Abs(*got.HopMs-delays[got.From.Name+p.Name]) > 0.01 || j.step(p, demes.StepSettled).AfterMs < got.AfterMs {
						t.Errorf("%s is told of a hop of %s's message: %+v", asker.Name, author.Name, got)
					}
				}
			}
		}
	})
}

func TestAJourneyCostsNoByteUntilSomebodyAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		var adas, bos tap
		ada, bo := w.Add("Ada", adas.into), w.Add("Bo", bos.into)
		chat := w.Group("Ducks", ada, bo)
		time.Sleep(time.Minute)
		before := adas.streams.Load() + bos.streams.Load()
		message := bo.Say(chat, "quack")
		w.Settle(chat, message, ada, bo)
		time.Sleep(10 * time.Second)
		if n := adas.streams.Load() + bos.streams.Load() - before; n != 0 {
			t.Errorf("%d streams before anybody asked", n)
		}
		sent := func() (frames int, commits uint64) {
			adas.mu.Lock()
			defer adas.mu.Unlock()
			return len(adas.frames), ada.Stats().Commits + bo.Stats().Commits
		}
		frames, commits := sent()
		journeyOf(t, ada, chat, message).lacks("")
		if f, c := sent(); f != frames || c != commits || adas.streams.Load()+bos.streams.Load() != before+1 {
			t.Errorf("asking took %d frames, %d commits and %d streams", f-frames, c-commits, adas.streams.Load()+bos.streams.Load()-before)
		}
	})
}

func TestAJourneyTellsWhoIsMissingAndWhy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		var adas tap
		ada, bo, cy := w.Add("Ada", adas.into), w.Add("Bo"), w.Add("Cy")
		chat := w.Group("Ducks", ada, bo, cy)
		box := w.Add("Box", func(cfg *node.Config) { cfg.Keeper = true })
		link, _, err := ada.InviteKeeper(t.Context(), chat)
		noError(t, err)
		box.Enter(link)
		first := bo.Say(chat, "first")
		w.Settle(chat, first, ada, bo, cy, box)
		journeyOf(t, ada, chat, first).lacks("").step(box, demes.StepSettled)
		refusesTrace(t, box, chat, first, "not-allowed")
		refusesTrace(t, ada, chat, demes.EventID{Device: bo.DeviceID, Seq: 999}, "unknown-message")

		phone := w.AddDevice(bo, "Bo's phone")
		phone.Enter(bo.Link(chat))
		time.Sleep(10 * time.Second)
		journeyOf(t, phone, chat, first).lacks("Bo joined_later").step(bo, demes.StepSealed)

		setMode(t, phone, demes.PowerAsleep)
		cy.Stop()
		time.Sleep(time.Minute)
		second := ada.Say(chat, "second")
		w.Settle(chat, second, ada, bo, phone)
		time.Sleep(time.Minute)
		streams := adas.streams.Load()
		journeyOf(t, ada, chat, second).lacks("Bo asleep, Cy offline")
		if n := adas.streams.Load() - streams; n != 2 {
			t.Errorf("%d devices were asked, want Bo's first and the keeper", n)
		}
		woken, err := ada.Trace(t.Context(), chat, second, true)
		noError(t, err)
		journey{woken, t}.lacks("Cy offline").step(phone, demes.StepShown)

		cy.Start()
		w.Settle(chat, second, cy)
		time.Sleep(time.Second)
		j := journeyOf(t, ada, chat, second).lacks("Bo asleep")
		if late := j.step(cy, demes.StepReceived); late.AfterMs < 60_000 || late.HopMs == nil || *late.HopMs > 100 || j.step(cy, demes.StepShown).AfterMs < late.AfterMs {
			t.Errorf("Cy has caught up like this: %+v", late)
		}
		journeyOf(t, ada, chat, first).lacks("Bo joined_later, Cy restarted")
	})
}

func TestAJourneyGoesOnWhilePendingAndThroughAChangeOfHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		all := []*nodetest.Person{w.Add("Ada"), w.Add("Bo"), w.Add("Cy")}
		chat := w.Group("Ducks", all...)
		host := w.Person(all[0].View(chat).Host.Name)
		others := slices.DeleteFunc(slices.Clone(all), func(p *nodetest.Person) bool { return p == host })
		author, other := others[0], others[1]
		host.Cut()
		message := author.Say(chat, "quack")
		time.Sleep(100 * time.Millisecond)
		j := journeyOf(t, other, chat, message)
		j.step(other, demes.StepShown)
		if slices.ContainsFunc(j.Steps, func(s demes.TraceStep) bool { return s.What == demes.StepSettled }) {
			t.Errorf("it has settled without a host: %+v", j.Steps)
		}
		w.Settle(chat, message, author, other)
		time.Sleep(time.Minute)
		j = journeyOf(t, other, chat, message).lacks(host.Name + " offline")
		if settled := j.step(other, demes.StepSettled); settled.AfterMs < 100 {
			t.Errorf("it has settled before the election: %+v", settled)
		}

		host.Stop()
		host.Start()
		host.Cut()
		other.Stop()
		author.Stop()
		time.Sleep(time.Minute)
		alone := journeyOf(t, host, chat, host.Say(chat, "anybody?"))
		if len(alone.Steps) != 0 || !slices.ContainsFunc(alone.Missing, func(g demes.TraceGap) bool { return g.Reason == demes.GapNotSealed }) {
			t.Errorf("a message that waits: %+v", alone.Trace)
		}
	})
}

func TestADeviceKeepsItsTimesToItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		var adas tap
		ada, bo, cy := w.Add("Ada", adas.into), w.Add("Bo"), w.Add("Cy")
		chat := w.Group("Ducks", ada, bo, cy)
		say := func(author *nodetest.Person) demes.EventID {
			time.Sleep(time.Second)
			message := author.Say(chat, "quack")
			w.Settle(chat, message, ada, bo, cy)
			time.Sleep(time.Second)
			return message
		}
		before := say(bo)
		noError(t, cy.SetPrivacy(t.Context(), demes.PrivacyChange{HideTimes: new(true)}))
		meanwhile, cys := say(bo), say(cy)
		for _, message := range []demes.EventID{before, meanwhile, cys} {
			journeyOf(t, ada, chat, message).lacks("Cy hidden").omits(cy)
			journeyOf(t, bo, chat, message).lacks("Cy hidden").omits(cy)
			journeyOf(t, cy, chat, message).lacks("").step(cy, demes.StepSettled)
		}
		for _, note := range adas.question(bo, chat, meanwhile).GetTimings() {
			if wire.Device(note.GetPeer()) == cy.DeviceID {
				t.Errorf("Bo tells of Cy: %v", note)
			}
		}
		noError(t, cy.SetPrivacy(t.Context(), demes.PrivacyChange{HideTimes: new(false)}))
		journeyOf(t, ada, chat, before).lacks("")
		journeyOf(t, ada, chat, meanwhile).lacks("Cy hidden").omits(cy)
		journeyOf(t, ada, chat, say(bo)).lacks("")

		noError(t, cy.SetPrivacy(t.Context(), demes.PrivacyChange{HideTimes: new(true)}))
		cy.Stop()
		time.Sleep(time.Minute)
		journeyOf(t, ada, chat, cys).lacks("Cy offline").omits(cy)
		cy.Start()
		w.Ready(chat, ada, bo, cy)
		journeyOf(t, ada, chat, say(bo)).lacks("Cy hidden").omits(cy)
	})
}

func TestAJourneyTellsNothingThatAUserHasHidden(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		var adas, dis, boxs tap
		ada, bo, cy, di := w.Add("Ada", adas.into), w.Add("Bo"), w.Add("Cy"), w.Add("Di", dis.into)
		chat, other := w.Group("Ducks", ada, bo, cy), w.Group("Geese", bo, cy)
		say := func(author *nodetest.Person) demes.EventID {
			message := author.Say(chat, "quack")
			w.Settle(chat, message, ada, bo, cy)
			return message
		}
		lack := func(what string, got *wire.JourneyAnswer, want wire.JourneyAnswer_Lack) {
			t.Helper()
			if got.GetLack() != want || len(got.GetTimings())+len(got.GetPermit()) > 0 {
				t.Errorf("%s: the answer is %v, want only %v", what, got, want)
			}
		}
		message := say(cy)

		noError(t, bo.SetBlocked(ctx, ada.AccountID, true))
		journeyOf(t, ada, chat, message).lacks("Bo hidden").omits(bo)
		journeyOf(t, bo, chat, message).lacks("Ada blocked").omits(ada)
		journeyOf(t, cy, chat, message).lacks("")
		noError(t, bo.SetBlocked(ctx, ada.AccountID, false))

		noError(t, bo.DeleteHere(ctx, chat, message))
		journeyOf(t, ada, chat, message).lacks("") // or Ada would learn that Bo has deleted it
		refusesTrace(t, bo, chat, message, "unknown-message")

		deleted := say(cy)
		noError(t, cy.DeleteMessage(ctx, chat, deleted), ada.SetSettings(ctx, chat, demes.SettingsChange{DisappearAfterS: new(int64(5))}))
		time.Sleep(time.Second)
		fleeting := say(cy)
		journeyOf(t, ada, chat, fleeting).lacks("")
		time.Sleep(time.Minute)
		for _, gone := range []demes.EventID{deleted, fleeting} {
			refusesTrace(t, ada, chat, gone, "unknown-message")
			lack("a message that is gone", adas.question(bo, chat, gone), wire.JourneyAnswer_DELETED)
		}

		secret := bo.Say(other, "honk")
		w.Settle(other, secret, bo, cy)
		if got := adas.question(bo, other, secret); got != nil {
			t.Errorf("Ada is told of another chat: %v", got)
		}

		di.Enter(ada.Link(chat))
		w.Ready(chat, ada, bo, cy, di)
		lack("a message from before", dis.question(cy, chat, message), wire.JourneyAnswer_BEFORE_YOU)

		box := w.Add("Box", boxs.into, func(cfg *node.Config) { cfg.Keeper = true })
		link, _, err := ada.InviteKeeper(ctx, chat)
		noError(t, err, ada.SetSettings(ctx, chat, demes.SettingsChange{DisappearAfterS: new(int64(0))}))
		box.Enter(link)
		time.Sleep(time.Second)
		last := say(di)
		if boxs.question(cy, chat, last) != nil || dis.question(cy, chat, last).GetTimings() == nil {
			t.Error("a keeper is answered, or a member is not")
		}
		w.Group("Swans", cy, di) // so that the two stay connected
		noError(t, ada.RemoveMember(ctx, chat, di.DeviceID))
		time.Sleep(time.Minute)
		if got := dis.question(cy, chat, last); got != nil {
			t.Errorf("who was removed is told: %v", got)
		}
		refusesTrace(t, di, chat, last, "not-allowed")
		journeyOf(t, ada, chat, last).lacks("Di left")

		for range 100 {
			adas.question(cy, chat, last)
		}
		lack("a flood", adas.question(cy, chat, last), wire.JourneyAnswer_BUSY)
		journeyOf(t, bo, chat, last).lacks("Di left")

		v, err := ada.Message(ctx, "", []demes.AccountID{bo.AccountID})
		noError(t, err)
		request := parse(v.ID)
		w.Until("Bo is in the chat", func() bool { _, err := bo.Chat(ctx, request); return err == nil })
		hello := ada.Say(request, "hello")
		w.Settle(request, hello, ada, bo)
		journeyOf(t, ada, request, hello).lacks("Bo hidden").omits(bo)
		refusesTrace(t, bo, request, hello, "not-allowed")
	})
}

// With more than 16 devices, the host sends messages and their order together.
func TestAJourneyInALargeChat(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		var all []*nodetest.Person
		for i := range 17 {
			all = append(all, w.Add(fmt.Sprint("Duck ", i)))
		}
		chat := all[0].Found("Ducks")
		for _, p := range all[1:] {
			p.Enter(all[0].Link(chat))
		}
		time.Sleep(5 * time.Second)
		message := all[16].Say(chat, "quack")
		w.Settle(chat, message, all...)
		j := journeyOf(t, all[15], chat, message).lacks("")
		for _, p := range all[:16] {
			j.step(p, demes.StepSettled)
			if j.step(p, demes.StepReceived).HopMs == nil {
				t.Errorf("the hop to %s is missing", p.Name)
			}
		}
	})
}
