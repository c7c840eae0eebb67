package cli

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/daemon"
)

// runAtTerminal returns what demes run shows on a terminal for a node that does what script does.
func runAtTerminal(t *testing.T, script func(daemon.Config), flags ...string) string {
	return atTerminal(t, func(c *console.Console) {
		term := newTerminal()
		term.Stderr = c.Stderr
		term.runDaemon = func(_ context.Context, cfg daemon.Config) error {
			cfg.Ready(daemon.Page{Port: 3000})
			script(cfg)
			return nil
		}
		term.execute(t.Context(), append([]string{"run", "--no-browser", "--data", t.TempDir()}, flags...))
	})
}

func TestRunPrintsSentencesOnATerminal(t *testing.T) {
	logs := func(cfg daemon.Config) {
		cfg.Log.Info("the router opens no port", "reason", "silent", "err", nil)
		cfg.Log.Warn("a backup has failed", "err", "disk\x1b full", "chat", "abc")
	}
	got := runAtTerminal(t, logs)
	containsAll(t, got, "Press Ctrl-C to stop", "demes: The router opens no port\r\n", "A backup has failed: disk", " full (chat: abc)")
	if strings.ContainsAny(got, "=\x1b") {
		t.Errorf("the terminal shows a log or an escape:\n%s", got)
	}
	containsAll(t, runAtTerminal(t, logs, "--verbose"), `level=INFO msg="the router opens no port" reason=silent`)
}

func TestRunNarratesJoinsAndElections(t *testing.T) {
	ann, bo := demes.Peer{Device: "a", Name: "Ann"}, demes.Peer{Device: "b", Name: "Bo"}
	lost := demes.HostChangeView{ID: "1", At: time.Now(), Host: bo, Previous: &ann, Cause: demes.CauseLost, Merit: demes.MeritBest}
	hosted := demes.ChatView{Title: "Ducks", Phase: demes.PhaseLive, Host: &bo, HostChanges: []demes.HostChangeView{lost}}
	got := runAtTerminal(t, func(cfg daemon.Config) {
		cfg.Joining(demes.JoinView{State: demes.JoinKnocking, Code: "123456"})
		cfg.Joining(demes.JoinView{State: demes.JoinJoined, Code: "123456"})
		cfg.NewHost(hosted)
		for count := 1; count <= 3; count++ {
			cfg.NewHost(demes.ChatView{Phase: demes.PhaseLive, WaitingFor: []string{"Ann", "Bo", "Cy"}, WaitingCount: count})
		}
		cfg.NewHost(hosted)
	})
	containsAll(t, got, "123456. Unless the lobby is open, they have to press “Let in”", "Bo took over as host from Ann, who stopped answering. Bo has the best",
		"until Ann, Bo or Cy returns.", "until 2 of Ann, Bo and Cy return.", "until Ann, Bo and Cy return.", "“Ducks”: Bo hosts.", "joined the chat.\r\n")
}
