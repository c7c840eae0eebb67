package wire

import (
	"crypto/ed25519"
	"errors"
	"testing"

	"github.com/demes-chat/demes"
)

func TestAnAckWithTooManyRunsIsRefused(t *testing.T) {
	key, chat := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), demes.ChatID{1}
	for packed, want := range map[int]error{36: nil, MaxHeadBody: ErrTooLarge} {
		ack := SealAck(key, &HeadBody{Chat: chat[:], Head: PutHead(demes.Head{Index: 1}), Runs: make([]uint64, packed)})
		if _, err := (Checker{}).OpenAck(ack, chat); !errors.Is(err, want) {
			t.Errorf("%d numbers: %v, want %v", packed, err, want)
		}
	}
}
