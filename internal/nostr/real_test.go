package nostr

import (
	"crypto/rand"
	"os"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	ownrelay "github.com/demes-chat/demes/internal/nostr/relay"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func localClient(t *testing.T) *Client {
	c := New(Config{Local: true, LoopbackOnly: true})
	t.Cleanup(c.Close)
	return c
}

// DEMES_RELAY may name another relay program on this computer, such as strfry.
func TestWithARealRelay(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	url := os.Getenv("DEMES_RELAY")
	if url == "" {
		url = relaytest.Real(t)
	}
	testRelayProgram(t, url)
}

func TestWithTheRelayOfAServer(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	own, err := ownrelay.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(own.Close)
	testRelayProgram(t, own.URL)
}

func testRelayProgram(t *testing.T, url string) {
	var secret Secret
	rand.Read(secret[:])
	open := func(t *testing.T) *Box { return localClient(t).Open([]string{url}, []Secret{secret}, nil) }
	post := func(t *testing.T, b *Box, letters ...[]byte) {
		for _, letter := range letters {
			if err := b.Post(t.Context(), secret, letter); err != nil {
				t.Fatalf("post: %v; %v", err, b.States())
			}
		}
	}
	sent := append(letters(2*relaytest.RealPage+3, 100), letters(1, 200_000)...)

	t.Run("TheTestNoteComesBack", func(t *testing.T) {
		if state := localClient(t).Check(t.Context(), url); state.State != Ready {
			t.Fatalf("the relay is %v", state)
		}
	})
	t.Run("LettersAndTheirPartsComeLiveAndInPages", func(t *testing.T) {
		listener := open(t)
		wantLetters(t, readAll(t, listener).Letters)
		post(t, open(t), sent...)
		var live []Letter
		for limit := time.After(time.Minute); len(live) < len(sent); {
			select {
			case <-listener.Updates():
				live = append(live, listener.Drain().Letters...)
			case <-limit:
				t.Fatalf("%d of %d letters came live", len(live), len(sent))
			}
		}
		wantLetters(t, live, sent...)
		wantLetters(t, readAll(t, open(t)).Letters, sent...)
	})
	t.Run("AHundredBoxesShareAConnection", func(t *testing.T) {
		c := localClient(t)
		for i := range 99 {
			c.Open([]string{url}, []Secret{{byte(i), 1}, {byte(i), 2}, {byte(i), 3}}, nil)
		}
		wantLetters(t, readAll(t, c.Open([]string{url}, []Secret{secret}, nil)).Letters, sent...)
	})
	t.Run("ItUnderstandsTheExpiry", func(t *testing.T) {
		b := open(t)
		readAll(t, b)
		var c *conn
		b.client.locked(func() { c = b.readers[0].conn })
		aged := func(age time.Duration) *nip01.Event { return &notesOf(Secret{2}, []byte("x"), time.Now().Add(-age))[0] }
		if err := c.publish(aged(EventTTL - time.Hour)); err != nil {
			t.Errorf("a note with an hour left was refused: %v", err)
		}
		if c.publish(aged(EventTTL+time.Hour)) == nil {
			t.Error("a note that expired an hour ago was taken")
		}
	})
}

func TestARealRelayAcceptsTheSignInAndAMinedEvent(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	urls := []string{relaytest.RealWithSignIn(t)}
	b := localClient(t).Open(urls, []Secret{secret}, nil)
	readAll(t, b)
	b.client.locked(func() { b.readers[0].relay.difficulty = 10 })
	mustPost(t, b, []byte("hello"))

	reader := localClient(t).Open(urls, []Secret{secret}, map[string]int64{urls[0]: 1}) // it posts no test note
	wantLetters(t, readAll(t, reader).Letters, []byte("hello"))
	reader.client.locked(func() {
		if attempts := reader.readers[0].conn.auth.attempts.Load(); attempts != 1 {
			t.Errorf("the reader has signed in %d times", attempts)
		}
	})
}

func TestTheSmallRelayWorksOnLoopback(t *testing.T) {
	urls := []string{relaytest.Listen(t).URL}
	mustPost(t, localClient(t).Open(urls, []Secret{secret}, nil), []byte("hello"))
	wantLetters(t, readAll(t, localClient(t).Open(urls, []Secret{secret}, nil)).Letters, []byte("hello"))
}
