package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/chatroutes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestJoinsAreListedAndCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		bo, s := w.Add("Bo"), serverOf(t, w.Add("Ann"))
		follow := ask{method: "POST", path: "joins", body: `{"link":"` + bo.Link(w.Group("Ducks", bo)) + `"}`}
		rest()
		bo.Stop()
		var begun joinOutput
		var list joinsOutput
		want(t, s, 202, follow, &begun)
		time.Sleep(time.Hour)
		want(t, s, 200, ask{path: "joins"}, &list)
		if len(list.Joins) != 1 || list.Joins[0].Join != begun.Join || list.Joins[0].Waits != "Bo" {
			t.Fatalf("began %q, and the list is %+v", begun.Join, list.Joins)
		}
		want(t, s, 204, ask{method: "DELETE", path: "joins/" + begun.Join}, nil)
		refused(t, s, 404, demes.CodeUnknownJoin, ask{method: "DELETE", path: "joins/" + begun.Join})

		bo.Start()
		want(t, s, 202, follow, &begun)
		time.Sleep(time.Minute)
		refused(t, s, 409, demes.CodeWrongPhase, ask{method: "DELETE", path: "joins/" + begun.Join})
		want(t, s, 200, ask{path: "joins"}, &list)
		if list.Joins == nil || len(list.Joins) > 0 {
			t.Errorf("after joining, the list is %#v", list.Joins)
		}
	})
}

func TestAKnockOnThisMachineTakesTheLoopback(t *testing.T) {
	got := chatroutes.PreferredAddress(demes.Contact{PeerID: "peer", Addresses: []string{"/ip4/10.0.0.1/tcp/1", "/ip4/127.0.0.1/tcp/1"}})
	if wanted := "/ip4/127.0.0.1/tcp/1/p2p/peer"; got != wanted {
		t.Errorf("knocks at %q, want %q", got, wanted)
	}
}

func TestQRRefusesWhatDoesNotFit(t *testing.T) {
	s := serverOf(t, nodetest.ForTest(t).Add("Ann"))
	for _, letter := range []string{"x", "é"} {
		most := strings.Repeat(letter, 2952/len(letter))
		want(t, s, 200, posting("qr", map[string]any{"text": most}), nil)
		refused(t, s, 400, demes.CodeBadInput, posting("qr", map[string]any{"text": most + "xx"}))
	}
}
