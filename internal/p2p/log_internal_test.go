package p2p

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"
)

func TestPeersCannotFloodTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		tr := &Transport{
			log:     slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug})),
			peerLog: rate.NewLimiter(maxPeerLogRate, maxPeerLogRate),
		}
		for range maxPeerLogRate + 5 {
			tr.logPeerEvent("refused")
		}
		time.Sleep(time.Second)
		tr.logPeerEvent("refused")
		if got := out.String(); strings.Count(got, "\n") != maxPeerLogRate+1 || !strings.HasSuffix(got, "left_out=5\n") {
			t.Errorf("the log has\n%s", got)
		}
	})
}
