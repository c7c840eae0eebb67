package nostr

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

func TestAMemberCannotPostInPlaceOfAnotherLetter(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		k, l, now := newKeys(secret), newLabel([]byte("yes"), 0), time.Now().Unix()
		w.relays[0].Store(*k.seal(l, 0, []byte("no!"), now-1, EventTTL), *k.seal(l, 0, []byte("yes"), now, EventTTL))
		wantLetters(w, readAll(w, w.open()).Letters, []byte("yes"))
	})
}

func FuzzAnySealedHeaderIsSafe(f *testing.F) {
	for _, h := range []header{{label{Size: 3}, 0, 3}, {label{Size: 3}, 1<<32 - 1, 2}, {label{Size: 1 << 31}, 0, 0}, {label{Size: 9}, 0, 9}} {
		f.Add(append(must(binary.Append(nil, binary.BigEndian, h)), "abc"...))
	}
	k := newKeys(secret)
	f.Fuzz(func(t *testing.T, plain []byte) {
		n := k.open(&nip01.Event{Content: base64.StdEncoding.EncodeToString(k.aead.Seal(nil, nil, plain, make([]byte, 8)))})
		if n == nil {
			return
		}
		if !bytes.HasPrefix(plain[headerSize:], n.data) || n.Label.Size > MaxLetter {
			t.Fatalf("got the note %+v", n)
		}
		if body, whole := assemble(n.Label, []*relayEvent{n}); whole && !bytes.Equal(body, n.data) {
			t.Fatalf("the piece %q became the letter %q", n.data, body)
		}
	})
}

func TestIncompleteLettersTakeBoundedMemory(t *testing.T) {
	var h reassembler
	k, piece := newKeys(secret), make([]byte, maxEventSize)
	for i := range int64(2 * maxPartialBytes / maxEventSize) {
		h.add(&relayEvent{header: header{Label: label{Written: i, Size: MaxLetter}, Length: maxEventSize}, keys: k, created: 1 + i, data: piece})
	}
	if held := len(h.letters) * maxEventSize; held > maxPartialBytes || held < 2*MaxLetter {
		t.Errorf("%d bytes are held, want nearly %d", held, maxPartialBytes)
	}
	if cursor := h.safeCursor(endOfTime); cursor != 1 {
		t.Errorf("the cursor %d is past a letter that had to make room", cursor)
	}
}

func TestSeenLettersTakeBoundedMemory(t *testing.T) {
	var in inbox
	k := newKeys(secret)
	nth := func(i int) *relayEvent {
		return &relayEvent{keys: k, header: header{Label: label{ID: [16]byte{byte(i), byte(i >> 8)}}}}
	}
	for i := range 2*maxSeen + 1 {
		in.add(nth(i), nil, nil)
	}
	if !in.lacks(nth(0)) || in.lacks(nth(maxSeen)) {
		t.Error("the box should remember the last maxSeen letters, and not twice as many")
	}
}

func TestLettersForARelayThatIsDownTakeBoundedMemory(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetDown(true)
		b, body := w.open(), make([]byte, MaxLetter/2)
		b.client.locked(func() {
			s := &b.readers[0].relay.sender
			for range 20 {
				if s.add(&post{body: body, accepted: true, deadline: time.Now().Add(postTimeout)}).finished {
					w.Error("an old letter that another relay has did not make room")
				}
			}
			s.prune()
			if len(s.queue)*len(body) > maxQueued {
				w.Errorf("%d letters wait", len(s.queue))
			}
		})
		b.Close()
		pass(postTimeout + maxRetryDelay)
		before := w.relays[0].Stats()
		pass(time.Hour)
		if w.relays[0].Stats() != before {
			w.Error("the relay is still dialled for letters that are too old")
		}
	})
}
