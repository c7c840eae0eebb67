package nostr

import (
	"net/http"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// openInBrowser opens the box of secret in a new browser, whose site is at site.example.
func (w *world) openInBrowser() *Box {
	c := New(Config{Dial: w.network.Dial, Browser: true, TimeURL: "https://site.example/site.json"})
	w.Cleanup(c.Close)
	return c.Open(w.urls, []Secret{secret}, nil)
}

func TestABrowserNoticesADeadConnectionWithoutPings(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		relay, b := w.relays[0], w.openInBrowser()
		pass(10 * pingInterval)
		wantStates(w, b, Ready)
		if stats := relay.Stats(); stats.Pings != 0 || stats.Dials != 1 {
			w.Fatalf("the relay had %d pings and %d dials, want 0 and 1", stats.Pings, stats.Dials)
		}
		relay.SetFaults(relaytest.Faults{Silent: true})
		relay.Store(notesOf(secret, []byte("unheard"), time.Now())...)
		b.client.NetworkChanged()
		pass(pongTimeout)
		wantStates(w, b, Unreachable)
		relay.SetFaults(relaytest.Faults{})
		pass(time.Minute)
		wantLetters(w, b.Drain().Letters, []byte("unheard"))
	})
}

func TestARefusedPingKeepsTheConnection(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b := w.openInBrowser()
		readAll(w, b)
		w.relays[0].SetFaults(relaytest.Faults{Closed: "restricted: unknown author"})
		pass(2 * pingInterval)
		wantStates(w, b, Ready)
	})
}

func TestABrowserTakesTheTimeFromItsSite(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		const ahead = 30 * time.Minute
		w.relays[0].SetFaults(relaytest.Faults{NoDate: true})
		mustPost(w, w.openInBrowser(), []byte("the site is down"))
		w.relays[0].SetFaults(relaytest.Faults{Clock: ahead, NoDate: true})
		w.network.Add("wss://site.example").SetFaults(relaytest.Faults{Clock: ahead})
		b := w.openInBrowser()
		readAll(w, b)
		var now int64
		b.client.locked(func() { now = b.readers[0].relay.conn.clock.now() })
		if want := time.Now().Add(ahead).Unix(); now < want-1 || now > want {
			w.Fatalf("the browser's estimate of the time is off by %d s", now-want)
		}
	})
}

func TestACachedDateCorrectsOnlyWhatItProves(t *testing.T) {
	date := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	header := http.Header{"Date": {date.Format(http.TimeFormat)}, "Age": {"300"}}
	for local, want := range map[time.Duration]time.Duration{-time.Hour: 0, time.Minute: time.Minute, time.Hour: 5 * time.Minute} {
		if got := local + clockFromCache(header, date.Add(local)).ahead; got != want {
			t.Errorf("a clock %v after the date is set to %v after it, want %v", local, got, want)
		}
	}
}

func TestABrowserAcceptsOnlyPublicNames(t *testing.T) {
	c := New(Config{Browser: true})
	defer c.Close()
	for address, want := range map[string]bool{
		"wss://relay.example.com": true, "ws://relay.example.com": false, "wss://printer.local": false,
		"wss://localhost": false, "wss://8.8.8.8": false, "wss://[2606:4700::1]": false,
	} {
		if _, err := c.NormalizeURL(address); (err == nil) != want {
			t.Errorf("%s: error %v, want accepted: %v", address, err, want)
		}
	}
}
