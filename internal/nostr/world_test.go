package nostr

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

var secret = Secret{1}

// A world has relays in memory, and virtual time.
type world struct {
	*testing.T
	network *relaytest.Network
	relays  []*relaytest.Relay
	urls    []string
}

func inWorld(t *testing.T, relays int, f func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, network: relaytest.NewNetwork()}
		for i := range relays {
			url := fmt.Sprintf("wss://relay%d.example", i)
			w.relays, w.urls = append(w.relays, w.network.Add(url)), append(w.urls, url)
		}
		f(w)
	})
}

func (w *world) client() *Client {
	c := New(Config{Dial: w.network.Dial})
	w.Cleanup(c.Close)
	return c
}

// open opens the box of secret on a new device, at all relays.
func (w *world) open() *Box { return w.client().Open(w.urls, []Secret{secret}, nil) }

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func mustPost(t testing.TB, b *Box, letters ...[]byte) {
	t.Helper()
	for i, letter := range letters {
		if err := b.Post(t.Context(), secret, letter); err != nil {
			t.Fatalf("post letter %d: %v; the relays: %v", i, err, b.States())
		}
	}
}

// readAll takes letters until the box is read.
func readAll(t testing.TB, b *Box) (all Batch) {
	t.Helper()
	for limit := time.After(time.Minute); !all.CaughtUp; {
		select {
		case <-b.Updates():
		case <-limit:
			t.Fatalf("the box was not read after a minute and %d letters; the relays: %v", len(all.Letters), b.States())
		}
		batch := b.Drain()
		all = Batch{append(all.Letters, batch.Letters...), batch.CaughtUp, batch.Cursor, append(all.Found, batch.Found...)}
	}
	return all
}

// letters returns n different letters of one size.
func letters(n, size int) (all [][]byte) {
	for range n {
		letter := make([]byte, size)
		rand.NewChaCha8([32]byte(fmt.Appendf(nil, "%032d", rand.Uint64()))).Read(letter)
		all = append(all, letter)
	}
	return all
}

func wantLetters(t testing.TB, got []Letter, want ...[]byte) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d letters came, want %d", len(got), len(want))
	}
	for i, letter := range got {
		if !bytes.Equal(letter.Body, want[i]) {
			at := slices.IndexFunc(want, func(w []byte) bool { return bytes.Equal(w, letter.Body) })
			t.Fatalf("letter %d came in place %d (-1: one that nobody posted)", at, i)
		}
	}
}

func wantInAnyOrder(t testing.TB, got []Letter, want ...[]byte) {
	t.Helper()
	slices.SortFunc(got, func(a, b Letter) int { return bytes.Compare(a.Body, b.Body) })
	wantLetters(t, got, slices.SortedFunc(slices.Values(want), bytes.Compare)...)
}

func wantStates(t testing.TB, b *Box, want ...string) {
	t.Helper()
	if got := b.States(); !slices.EqualFunc(got, want, func(s RelayState, state string) bool { return s.State == state }) {
		t.Fatalf("the relays are %v, want %v", got, want)
	}
}

// notesOf cuts a letter into notes, all of one second.
func notesOf(s Secret, letter []byte, created time.Time) (notes []nip01.Event) {
	k, l := newKeys(s), newLabel(letter, created.UnixNano())
	for offset := 0; offset < len(letter); offset += maxEventSize - eventOverhead {
		piece := letter[offset:min(len(letter), offset+maxEventSize-eventOverhead)]
		notes = append(notes, *k.seal(l, offset, piece, created.Unix(), EventTTL))
	}
	return notes
}

// fill stores letters at relays, one for each second, ending an hour ago.
func fill(all [][]byte, relays ...*relaytest.Relay) {
	for i, letter := range all {
		notes := notesOf(secret, letter, time.Now().Add(time.Duration(i-len(all))*time.Second-time.Hour))
		for _, r := range relays {
			r.Store(notes...)
		}
	}
}

// within fails the test if f takes longer than d.
func within(t testing.TB, d time.Duration, f func()) {
	t.Helper()
	began := time.Now()
	f()
	if took := time.Since(began); took > d {
		t.Fatalf("this took %v, want at most %v", took, d)
	}
}
