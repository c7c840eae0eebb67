package test

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/longtest"
)

func traceOf(t *testing.T, asker *group.Node, message demes.MessageView) (trace demes.Trace) {
	t.Helper()
	if err := json.Unmarshal([]byte(cli(t, asker, "message", "trace", message.ID, "--json")), &trace); err != nil {
		t.Fatal(err)
	}
	return trace
}

// TestAJourneyShowsTheDelaysOfItsHops has real nodes whose clocks are hours apart. A busy machine only adds
// to a hop, so every hop has at least its delay, and those of some message have little more.
func TestAJourneyShowsTheDelaysOfItsHops(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	g := lobby(t, 1)
	for _, skew := range []string{"5h", "-3h"} {
		n := g.Add()
		n.Env = append(n.Env, "DEMES_CLOCK_SKEW="+skew)
		update(n, binary)
		n.Join(g.Nodes[0].Invite())
	}
	g.Start()
	a, b, c := g.Nodes[0], g.Nodes[1], g.Nodes[2]
	a.SetFaults(demes.LinkFault{Peer: b.Device, DelayMs: 40}, demes.LinkFault{Peer: c.Device, DelayMs: 90})
	b.SetFaults(demes.LinkFault{Peer: c.Device, DelayMs: 160})
	delays := map[string]float64{a.Device + b.Device: 40, a.Device + c.Device: 90, b.Device + c.Device: 160}
	sent := 0
	g.Until(group.WaitTimeout, "a journey whose hops have their delays", func() error {
		message := b.Send("quack")
		sent++
		g.UntilEqual()
		trace := traceOf(t, c, message)
		if len(trace.Steps) != 11 || len(trace.Missing) > 0 {
			return fmt.Errorf("it is not whole: %+v", trace)
		}
		var off float64
		for _, s := range trace.Steps {
			if s.AfterMs < 0 || trace.Steps[0].What != demes.StepSealed {
				t.Fatalf("a step comes before the sealing: %+v", trace)
			}
			if s.What == demes.StepReceived {
				off = max(off, math.Abs(*s.HopMs-delays[s.From.Device+s.Device]-delays[s.Device+s.From.Device]))
			}
		}
		if off > 15 {
			return fmt.Errorf("a hop is off by %.1f ms: %+v", off, trace)
		}
		return nil
	})
	text := cli(t, a, "message", "trace", fmt.Sprint(sent))
	t.Log("\n" + text)
	if strings.Count(text, "received from") != 2 || strings.Count(text, "settled") != 3 {
		t.Error("the shell does not show two hops, and three devices that have settled it")
	}
	cli(t, c, "account", "privacy", "--hide-times")
	if text := cli(t, a, "message", "trace", fmt.Sprint(sent)); strings.Count(text, c.Name) != 1 || !strings.Contains(text, "keeps its times to itself") {
		t.Errorf("%s hides its times, and the shell shows:\n%s", c.Name, text)
	}
}
