package node_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/otlp"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// spanBox keeps what one node exports.
type spanBox struct {
	mu    sync.Mutex
	spans []otlp.Span
}

func (b *spanBox) Add(s otlp.Span) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.spans = append(b.spans, s)
}

func (b *spanBox) Totals() (sent, dropped uint64) { return 0, 0 }

// take empties the box, and returns its spans by name. They have to be of one message.
func (b *spanBox) take(t *testing.T) map[string]otlp.Span {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	named := map[string]otlp.Span{}
	for _, s := range b.spans {
		named[s.Name] = s
	}
	if len(named) != len(b.spans) {
		t.Errorf("a span comes twice: %v", b.spans)
	}
	b.spans = nil
	return named
}

// exporting is a chat whose members export. Each link takes exportHop.
type exporting struct {
	*nodetest.World
	chat   demes.ChatID
	people []*nodetest.Person
	boxes  map[*nodetest.Person]*spanBox
}

const exportHop = 30 * time.Millisecond

func newExporting(t *testing.T, skews ...time.Duration) *exporting {
	x := &exporting{World: nodetest.ForTest(t), boxes: map[*nodetest.Person]*spanBox{}}
	for i, skew := range skews {
		box := &spanBox{}
		p := x.Add(string(rune('A'+i)), func(c *node.Config) { c.Export, c.Now = box, node.Clock(skew) })
		x.people, x.boxes[p] = append(x.people, p), box
	}
	x.chat = x.Group("Ducks", x.people...)
	for _, p := range x.people { // each end of a link adds its half
		if err := p.SetFaults(context.Background(), []demes.LinkFault{{Peer: "*", DelayMs: 15}}); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(time.Minute) // until that is measured
	return x
}

// trace sends a message, and returns what each person exports. It demands one trace that holds together.
func (x *exporting) trace(t *testing.T, author *nodetest.Person) map[*nodetest.Person]map[string]otlp.Span {
	t.Helper()
	x.Settle(x.chat, author.Say(x.chat, "quack"), x.people...)
	synctest.Wait()
	parts, byID := map[*nodetest.Person]map[string]otlp.Span{}, map[otlp.SpanID]otlp.Span{}
	for p, box := range x.boxes {
		parts[p] = box.take(t)
		for _, s := range parts[p] {
			byID[s.ID] = s
		}
	}
	root := parts[author]["send"]
	for _, s := range byID {
		parent, known := byID[s.Parent]
		if s.Trace != root.Trace || s.End.Before(s.Start) || known && s.Start.Before(parent.Start) {
			t.Errorf("%+v does not fit its parent %+v", s, parent)
		}
	}
	return parts
}

func TestExportedSpansTellTheRealDelaysOnClocksThatAreHoursApart(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		x := newExporting(t, 0, 3*time.Hour, -2*time.Hour, 0, 0, time.Hour)
		relayed, traces := 0, map[otlp.TraceID]bool{}
		for _, author := range x.people {
			parts := x.trace(t, author)
			traces[parts[author]["send"].Trace] = true
			for p, part := range parts {
				if len(part) != 3 || part["settle"].Name == "" {
					t.Fatalf("%s exports %v, want three spans", p.Name, part)
				}
				if p == author {
					continue
				}
				deliver, hops := part["deliver"], time.Duration(1)
				if deliver.Parent != parts[author]["send"].ID {
					hops, relayed = 2, relayed+1
					if !slices.ContainsFunc(x.people, func(q *nodetest.Person) bool { return q != p && parts[q]["deliver"].ID == deliver.Parent }) {
						t.Errorf("from %s to %s: nobody has passed it on", author.Name, p.Name)
					}
				}
				if took := deliver.End.Sub(deliver.Start); (took - hops*exportHop).Abs() > 5*time.Millisecond {
					t.Errorf("from %s to %s in %d hops took %v (%v), want %v", author.Name, p.Name, hops, took, deliver.Attributes, hops*exportHop)
				}
			}
		}
		if relayed == 0 || len(traces) != len(x.people) {
			t.Errorf("%d traces with %d second hops, want one for each message, and some", len(traces), relayed)
		}
	})
}

func TestExportedSpansShowThatAMemberWasAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newExporting(t, 0, 0, 0)
		author, away := x.people[0], x.people[2]
		away.Kill()
		message := author.Say(x.chat, "quack")
		time.Sleep(time.Minute)
		away.Start()
		x.Settle(x.chat, message, away)
		synctest.Wait()
		deliver := x.boxes[away].take(t)["deliver"]
		if took := deliver.End.Sub(deliver.Start); took < time.Minute || deliver.Trace != x.boxes[author].take(t)["send"].Trace {
			t.Errorf("the message took %v in %+v, want the minute in its trace", took, deliver)
		}
	})
}

func TestAMessageThatWaitedForOthersIsNotTakenForAWrongClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newExporting(t, 0, 0)
		author, away := x.people[0], x.people[1]
		away.Stop()
		author.Stop()
		author.Start()
		message := author.Say(x.chat, "quack")
		time.Sleep(time.Minute)
		away.Start()
		x.Settle(x.chat, message, away)
		synctest.Wait()
		if deliver := x.boxes[away].take(t)["deliver"]; deliver.End.Sub(deliver.Start) < time.Minute {
			t.Errorf("the message took %v, want its minute", deliver.End.Sub(deliver.Start))
		}
		trace := journeyOf(t, away, x.chat, message)
		if sealed := trace.step(author, demes.StepSealed); sealed.WaitedMs+trace.step(away, demes.StepReceived).AfterMs < 60_000 {
			t.Errorf("its journey lacks the minute: %+v", trace.Steps)
		}
	})
}

func TestADeviceThatKeepsItsTimesToItselfIsInNoExport(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		x := newExporting(t, 0, 0, 0)
		shy := x.people[1]
		for _, hide := range []bool{true, false} {
			if err := shy.SetPrivacy(t.Context(), demes.PrivacyChange{HideTimes: new(hide)}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			for p, part := range x.trace(t, x.people[0]) { // nobody has a span for each receiver
				if want := map[bool]int{true: 0, false: 3}[hide && p == shy]; len(part) != want {
					t.Errorf("hiding is %v, and %s exports %v; want %d spans", hide, p.Name, part, want)
				}
			}
		}
	})
}
