package nostr

import (
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestABurstIsReadFromARelayThatCutsItsAnswers(t *testing.T) {
	longtest.OrRace(t)
	for name, faults := range map[string]relaytest.Faults{
		"to one note":           {Page: 1},
		"to seven":              {Page: 7},
		"and says so":           {Limits: nip01.Limits{Page: 7}},
		"and wants fresh notes": {Page: 1, Limits: nip01.Limits{Oldest: 10}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.relays[0].SetFaults(faults)
				sent := letters(30, 10)
				mustPost(w, w.open(), sent...)
				wantLetters(w, readAll(w, w.open()).Letters, sent...)
			})
		})
	}
}

func TestACrowdedSecondIsRead(t *testing.T) {
	longtest.OrRace(t)
	for name, c := range map[string]struct{ page, secrets, each int }{
		"with a longer page": {0, 1, pageSize + 5},
		"author by author":   {4, 7, 4},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.relays[0].SetFaults(relaytest.Faults{Page: c.page})
				fill(letters(3, 10), w.relays...)
				var secrets []Secret
				for i := range c.secrets {
					secrets = append(secrets, Secret{byte(i + 1)})
					for _, letter := range letters(c.each, 10) {
						w.relays[0].Store(notesOf(secrets[i], letter, time.Now())...)
					}
				}
				if got, want := len(readAll(w, w.client().Open(w.urls, secrets, nil)).Letters), 3+c.secrets*c.each; got != want {
					w.Errorf("%d letters came, want %d", got, want)
				}
			})
		})
	}
}

func TestARelayThatCachesQueriesHidesNothing(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Cache: true})
		c := w.client()
		readRepeatedly := func(want ...[]byte) {
			for range 60 { // enough for a collision, if queries vary too little
				b := c.Open(w.urls, []Secret{secret}, nil)
				wantLetters(w, readAll(w, b).Letters, want...)
				b.Close()
			}
		}
		readRepeatedly()
		sent := letters(1, 10)
		fill(sent, w.relays...)
		readRepeatedly(sent...)
	})
}

func TestPagesOfUnreadableNotesHideNothing(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Page: 2})
		fill([][]byte{[]byte("old")}, w.relays...)
		for i := range int64(5) {
			e := nip01.Event{Kind: Kind, CreatedAt: time.Now().Unix() - i, Tags: [][]string{}, Content: "from a later release"}
			newKeys(secret).signer.Sign(&e)
			w.relays[0].Store(e)
		}
		wantLetters(w, readAll(w, w.open()).Letters, []byte("old"))
	})
}

func TestACursorSkipsWhatWasReadAndNothingElse(t *testing.T) {
	for name, c := range map[string]struct {
		faults relaytest.Faults
		late   time.Duration // how far the time of a later note is behind
	}{
		"our clock is right":     {late: maxBackdate},
		"our clock is behind":    {faults: relaytest.Faults{Clock: 72 * time.Hour}},
		"our clock is ahead":     {faults: relaytest.Faults{Clock: -72 * time.Hour}},
		"the relay has no clock": {relaytest.Faults{NoDate: true}, 24 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				relay, then := w.relays[0], time.Now().Add(c.faults.Clock)
				relay.SetFaults(c.faults)
				relay.Store(notesOf(secret, []byte("old"), then.Add(-2*blindSlack))...)
				bo := w.open()
				first := readAll(w, bo)
				wantLetters(w, first.Letters, []byte("old"))

				relay.Store(notesOf(secret, []byte("late"), then.Add(-c.late))...)
				pass(0)
				wantLetters(w, bo.Drain().Letters, []byte("late"))
				mustPost(w, w.open(), []byte("new"))
				posts := relay.Stats().Posts
				got := readAll(w, w.client().Open(w.urls, []Secret{secret}, first.Cursor)).Letters
				wantInAnyOrder(w, got, []byte("late"), []byte("new"))
				if relay.Stats().Posts != posts {
					w.Error("a known relay got another test note")
				}
			})
		})
	}
}

func TestTheCursorMovesWhileListeningButNotPastHalfALetter(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b, letter, began := w.open(), letters(1, 50_000)[0], time.Now()
		readAll(w, b)
		notes := notesOf(secret, letter, began)
		w.relays[0].Store(notes[0])
		pass(time.Hour)
		cursor := b.Drain().Cursor
		if cursor[w.urls[0]] != began.Unix() {
			w.Fatalf("the cursor is %d, want %d", cursor[w.urls[0]], began.Unix())
		}
		pass(postTimeout)
		if b.Drain().Cursor[w.urls[0]] < time.Now().Add(-slack-pingInterval).Unix() {
			w.Error("a letter that was given up still holds the cursor back")
		}
		w.relays[0].Store(notes[1])
		wantLetters(w, readAll(w, w.client().Open(w.urls, []Secret{secret}, cursor)).Letters, letter)
	})
}

func TestACursorFromTheFutureIsNotBelieved(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		fill([][]byte{[]byte("old")}, w.relays...)
		since := map[string]int64{w.urls[0]: time.Now().Add(time.Hour).Unix()}
		wantLetters(w, readAll(w, w.client().Open(w.urls, []Secret{secret}, since)).Letters, []byte("old"))
	})
}
