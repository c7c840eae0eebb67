package wire

import (
	"bytes"
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
)

func TestOnlyItsServerOpensAGuestMemo(t *testing.T) {
	newDevice := func(seed byte) (ed25519.PrivateKey, demes.DeviceID) {
		key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize))
		return key, demes.DeviceID(key.Public().(ed25519.PublicKey))
	}
	guestKey, guest := newDevice(1)
	serverKey, server := newDevice(2)
	memberKey, _ := newDevice(3)
	chat, subscription := demes.ChatID{1}, []byte("https://push.example/secret")
	sealed, err := SealGuestMemo(guestKey, server, chat, &PushMemo{Subscription: subscription})
	if err != nil || bytes.Contains(sealed, subscription) {
		t.Fatalf("the sealed note is %q, %v", sealed, err)
	}
	if memo, err := OpenGuestMemo(serverKey, guest, chat, sealed); err != nil || !bytes.Equal(memo.GetSubscription(), subscription) {
		t.Errorf("the server reads %v, %v", memo, err)
	}
	if _, err := OpenGuestMemo(memberKey, guest, chat, sealed); err == nil {
		t.Error("a member reads it")
	}
	if _, err := OpenGuestMemo(serverKey, guest, demes.ChatID{2}, sealed); err == nil {
		t.Error("it counts for another chat")
	}
}
