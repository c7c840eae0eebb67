package nostr

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

var badRelays = map[string]relaytest.Faults{
	"drops":             {Drop: true},
	"drops some":        {DropEvery: 3},
	"delays":            {Delay: 15 * time.Second},
	"repeats":           {Repeat: true},
	"forges":            {Forge: true},
	"alters":            {Alter: true},
	"cuts short":        {Page: 1},
	"floods":            {Flood: true},
	"has endless pages": {Endless: true},
	"sends a giant":     {Giant: true},
	"sends no EOSE":     {NoEOSE: true},
	"sends no OK":       {NoOK: true},
	"is silent":         {Silent: true},
	"wants payment":     {Payment: true},
	"wants a sign-in":   {Closed: "auth-required: members only"},
	"is overloaded":     {Status: http.StatusServiceUnavailable},
	"lives in the past": {Clock: -1000 * 24 * time.Hour},
}

func TestABadRelayHarmsNothingThatAGoodOneHas(t *testing.T) {
	longtest.OrRace(t)
	for name, faults := range badRelays {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inWorld(t, 2, func(w *world) {
				sent := append(letters(5, 10), letters(1, 50_000)...)
				fill(sent[:3], w.relays...)
				ann := w.open() // she has tested the relay before it turns bad
				readAll(w, ann)
				w.relays[0].SetFaults(faults)
				within(w, 0, func() { mustPost(w, ann, sent[3:]...) })
				pass(0)

				for _, since := range []map[string]int64{nil, {w.urls[0]: 1}} { // with and without a test note
					bo := w.client().Open(w.urls, []Secret{secret}, since)
					var got []Letter
					within(w, stragglerTimeout, func() { got = readAll(w, bo).Letters })
					pass(responseTimeout)
					later := bo.Drain()
					wantInAnyOrder(w, append(got, later.Letters...), sent...)
					if !later.CaughtUp {
						w.Error("the bad relay has made Read false")
					}
					bo.Close()
				}
			})
		})
	}
}

func TestALetterIsPutTogetherFromSeveralRelays(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		letter := letters(1, 150_000)[0]
		for i, e := range notesOf(secret, letter, time.Now()) {
			w.relays[i%2].Store(e)
		}
		wantLetters(w, readAll(w, w.open()).Letters, letter)
	})
}

func TestReadWaitsForASlowRelayWhileItBringsLetters(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		sent := letters(10, 10)
		fill(sent, w.relays[0])
		w.relays[0].SetFaults(relaytest.Faults{Page: 2, Delay: 500 * time.Millisecond})
		wantLetters(w, readAll(w, w.open()).Letters, sent...)
	})
}

func TestCheckSaysWhatIsWrong(t *testing.T) {
	type f = relaytest.Faults
	for _, c := range []struct {
		faults       f
		state, words string
	}{
		{f{}, Ready, "ready"},
		{f{NoDocument: true, NoDate: true}, Ready, "ready"},
		{f{Limits: nip01.Limits{PaymentRequired: true}}, Refused, "payment"},
		{f{Limits: nip01.Limits{AuthRequired: true}, SignIn: relaytest.AnyKey}, Ready, "ready"},
		{f{Limits: nip01.Limits{AuthRequired: true}, SignIn: relaytest.MembersOnly}, Refused, "sign in"},
		{f{Limits: nip01.Limits{ProofOfWork: 20}}, Refused, "proof of work"},
		{f{Limits: nip01.Limits{RestrictedWrites: true}}, Refused, "everybody"},
		{f{Limits: nip01.Limits{ContentLength: 1000}}, Refused, "too small"},
		{f{Limits: nip01.Limits{Subscriptions: 1}}, Refused, "too small"},
		{f{Payment: true}, Refused, "payment"},
		{f{Refuse: "pow: 20 bits"}, Refused, "proof of work"},
		{f{Refuse: "banned: too many rate-limit violations"}, Refused, "DeMes"},
		{f{Refuse: "blocked: \x1b[2Jkind\n\u202enot " + strings.Repeat("a", 999)}, Refused, "The server says: blocked: [2Jkind not aaa"},
		{f{Refuse: "rate-limited: wait"}, Limited, "slow down"},
		{f{Refuse: "error: disk full"}, Unreachable, "disk full"},
		{f{Closed: "auth-required: who are you"}, Refused, "sign in"},
		{f{Drop: true}, Refused, "does not return"},
		{f{Alter: true}, Refused, "does not return"},
		{f{NoOK: true}, Unreachable, "does not answer"},
		{f{Notice: "closed for repairs"}, Unreachable, "The server says: closed for repairs"},
		{f{Notice: "Subscription error: Maximum concurrent subscription count reached", Limits: nip01.Limits{Subscriptions: 2}}, Refused, "too small"},
		{f{NIPs: []any{1, 11}}, Ready, "may keep messages for ever"},
		{f{Giant: true}, Unreachable, "far more"},
		{f{Status: 402}, Refused, "payment"},
		{f{Status: 404}, Unreachable, "404"},
		{f{Status: 429}, Limited, "slow down"},
		{f{Status: 307, Header: http.Header{"Location": {"https://relay1.example"}}}, Refused, "another address"},
	} {
		inWorld(t, 2, func(w *world) {
			w.relays[0].SetFaults(c.faults)
			got := w.client().Check(w.Context(), "Relay0.example/")
			if got.URL != w.urls[0] || got.State != c.state || !strings.Contains(got.Detail.String(), c.words) || len(got.Detail) > 200 {
				w.Errorf("with %+v: got %q, want %s and %q", c.faults, got, c.state, c.words)
			}
			if keeps := got.Reason == demes.RelayKeepsMessages; keeps != (c.faults.NIPs != nil && c.state == Ready) {
				w.Errorf("with %+v: the reason is %q", c.faults, got.Reason)
			}
			pass(testEventTTL)
			if stats := w.relays[0].Stats(); stats.Notes > 0 || stats.Connections > 0 || stats.Dials != 1 || w.relays[1].Stats().Dials > 0 {
				w.Errorf("with %+v: the check has left %+v, or went elsewhere", c.faults, stats)
			}
		})
	}
}

func TestCheckTestsARelayThatIsInUse(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b := w.open()
		readAll(w, b)
		for _, c := range []struct {
			drop  bool
			state string
		}{{false, Ready}, {true, Refused}} {
			pass(time.Minute)
			w.relays[0].SetFaults(relaytest.Faults{Drop: c.drop})
			if got := b.client.Check(w.Context(), w.urls[0]); got.State != c.state {
				w.Errorf("got %v, want %s", got, c.state)
			}
		}
		if stats := w.relays[0].Stats(); stats.Dials != 1 || stats.Posts != 3 {
			w.Errorf("want one connection and three test notes, got %+v", stats)
		}
	})
}

func TestNotesAreCutToARelaysLimits(t *testing.T) {
	for name, faults := range map[string]relaytest.Faults{
		"of contents":          {Limits: nip01.Limits{ContentLength: 8196}},
		"of messages":          {Limits: nip01.Limits{MessageLength: 16384}},
		"that it doesn't tell": {Limits: nip01.Limits{ContentLength: 8196}, NoDocument: true},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.relays[0].SetFaults(faults)
				sent := letters(1, 60_000)
				mustPost(w, w.open(), sent...)
				wantLetters(w, readAll(w, w.open()).Letters, sent...)
				if stats := w.relays[0].Stats(); !faults.NoDocument && stats.Posts != stats.Notes {
					w.Errorf("notes were refused: %+v", stats)
				}
			})
		})
	}
}

func TestNotesShrinkAtARelayThatHangsUpOnLargeOnes(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Limits: nip01.Limits{MessageLength: 16384}, NoDocument: true})
		sent := letters(1, 60_000)
		mustPost(w, w.open(), sent...)
		pass(time.Minute)
		wantLetters(w, readAll(w, w.client().Open(w.urls[:1], []Secret{secret}, nil)).Letters, sent...)
	})
}

func TestARelayThatForgetsStillTakesNewLetters(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		ann := w.open()
		mustPost(w, ann, []byte("old"))
		w.relays[0].Forget()
		mustPost(w, ann, []byte("new"))
		wantLetters(w, readAll(w, w.open()).Letters, []byte("new"))
	})
}
