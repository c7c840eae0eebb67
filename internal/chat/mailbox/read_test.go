package mailbox

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestLettersOfStrangersWaitWithinALimit(t *testing.T) {
	log := sessiontest.Chat(t, 2)
	s := sessiontest.As(log, log.A[1])
	m := &Mailbox{localLog: localLog{facts: s.Facts}, roster: s.Roster, hosts: s.Hosts, reads: s.Reads, enabled: true, stored: storedState{Boxes: []*box{{Relays: []string{"wss://one.example"}}}}}
	m.proofs = s.NewProofs()
	stranger := ed25519.NewKeyFromSeed([]byte("the seed of a key of no member.."))
	raw := wire.SealLetter(stranger, &wire.LetterBody{Chat: s.Facts.RawChatID(), Events: []*wire.Event{{Payload: make([]byte, 1<<20)}}})
	for range MaxWaiting/len(raw) + 1 {
		m.Step([][]byte{raw, raw[1:]})
	}
	if got := len(m.inbox.waiting); got != MaxWaiting/len(raw) || !m.hasGap() {
		t.Errorf("%d letters wait, want %d and a gap", got, MaxWaiting/len(raw))
	}
}
