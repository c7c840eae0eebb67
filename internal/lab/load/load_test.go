package load

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/lab"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestALoadOnRealNodes(t *testing.T) {
	longtest.Only(t)
	binary, err := group.Build(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Run("ends with a verdict and a report", func(t *testing.T) { withFaults(t, started(t, binary, 3)) })
	t.Run("ends early", func(t *testing.T) { endingEarly(t, started(t, binary, 2)) })
}

// started is a lab of real nodes, which runs beside those of other tests.
func started(t *testing.T, binary string, nodes int) *lab.Lab {
	t.Helper()
	t.Parallel()
	l, err := lab.New(lab.Config{Binary: binary, Nodes: nodes, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	if err := l.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return l
}

func wantAll(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q:\n%.4000s", what, part, text)
		}
	}
}

func withFaults(t *testing.T, l *lab.Lab) {
	spared, _ := l.Process("Bo")
	var out strings.Builder
	cfg := Config{PerSecond: 20, Lasts: 6 * time.Second, Seed: seedThatKillsFirst(), Report: filepath.Join(t.TempDir(), "report.html"), Out: &out}
	if err := Run(t.Context(), l, cfg); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	wantAll(t, "the output", out.String(), "Bo is never killed", "1 × kill", " 0 lost, 0 duplicated, 0 moved", "Passed: ", "Report: "+cfg.Report)
	report, _ := os.ReadFile(cfg.Report)
	wantAll(t, "the report", string(report), "<strong>Passed:", `<g class="kill">`, "Resident memory")
	if now, _ := l.Process("Bo"); now.PID != spared.PID {
		t.Error("Bo was started again")
	}
	if c := l.State().Counters; c.Settled < 60 || c.Settled > 120 {
		t.Errorf("%d of 120 messages are settled", c.Settled)
	}
}

func seedThatKillsFirst() (seed uint64) {
	for ; ; seed++ {
		for f := range newPlan(seed, 6*time.Second) {
			if f.kind == kill {
				return seed
			}
		}
	}
}

// endingEarly has three runs in one lab: that is cheaper than three labs.
func endingEarly(t *testing.T, l *lab.Lab) {
	run := func(ctx context.Context, cfg Config) (string, error) {
		var out strings.Builder
		cfg.PerSecond, cfg.Lasts, cfg.NoFaults, cfg.Out = 10, time.Hour, true, &out
		err := Run(ctx, l, cfg)
		return out.String(), err
	}

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	out, err := run(ctx, Config{})
	if files, _ := filepath.Glob("*.html"); err != nil || len(files) > 0 {
		t.Errorf("an interrupted run ends with %v, and leaves %v", err, files)
	}
	wantAll(t, "an interrupted run", out, "What grows", "Interrupted: ")

	var asked atomic.Int64
	out, err = run(t.Context(), Config{Report: filepath.Join(t.TempDir(), "full.html"), free: func(string) (int64, error) { return 100e6 - 30e6*(asked.Add(1)-1) - 15e6, nil }})
	if err == nil || !strings.Contains(err.Error(), "before the disk was full") {
		t.Errorf("a run without room ends with %v", err)
	}
	wantAll(t, "a run without room", out, "The load will stop early", "Passed: ", "Report: ")

	ann, _ := l.Process("Ann")
	process, _ := os.FindProcess(ann.PID)
	time.AfterFunc(300*time.Millisecond, func() { _ = process.Kill() })
	out, err = run(t.Context(), Config{Report: filepath.Join(t.TempDir(), "crash.html")})
	if err == nil {
		t.Error("a run in which a node has crashed ends well")
	}
	wantAll(t, "a run with a crash", out, "Failed: Ann: ")
}
