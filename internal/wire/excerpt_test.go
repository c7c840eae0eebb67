package wire

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestExcerptsHaveOneSizeAndOnePartForEachReader(t *testing.T) {
	_, author, _ := ed25519.GenerateKey(rand.Reader)
	_, reader, _ := ed25519.GenerateKey(rand.Reader)
	private, _ := ecdh.P256().GenerateKey(rand.Reader)
	key := SignExcerptKey(reader, private.PublicKey().Bytes(), 1)
	for _, text := range []string{"", "Hi", strings.Repeat("\u2028", 200), strings.Repeat("😀", 200)} {
		sealed, err := SealExcerpts(author, [16]byte{}, demes.ChatID{1}, 7, Excerpt{Text: text}, []*ExcerptKey{key})
		if err != nil || !sealed.IsWellFormed() {
			t.Fatalf("the previews of %q are malformed: %v", text, err)
		}
		if sealed.For(Device(key.GetDevice())) == nil || sealed.For(demes.DeviceID{}) != nil {
			t.Errorf("the previews of %q are not for exactly their reader", text)
		}
		crowd := &Excerpts{Body: sealed.Body, Readers: slices.Repeat(sealed.Readers, MaxExcerptReaders+1)}
		if crowd.IsWellFormed() {
			t.Error("too many readers are accepted")
		}
		sealed.Body = append(sealed.Body, 0)
		if sealed.IsWellFormed() {
			t.Error("a longer body is accepted")
		}
	}
}

// TestWriteExcerptVector writes what the service worker's tests open.
func TestWriteExcerptVector(t *testing.T) {
	if os.Getenv("DEMES_VECTOR") == "" {
		t.Skip("it replaces web/src/push/vector.json: DEMES_VECTOR=1 runs it")
	}
	_, author, _ := ed25519.GenerateKey(rand.Reader)
	public, other, _ := ed25519.GenerateKey(rand.Reader)
	private, _ := ecdh.P256().GenerateKey(rand.Reader)
	key, chat := SignExcerptKey(other, private.PublicKey().Bytes(), 1), demes.ChatID{1}
	seal := func(by ed25519.PrivateKey, p Excerpt) []byte {
		p.SentMs = 1_800_000_000_000
		sealed, err := SealExcerpts(by, [16]byte([]byte(rand.Text())), chat, 7, p, []*ExcerptKey{key})
		if err != nil {
			t.Fatal(err)
		}
		return sealed.For(Device(public))
	}
	raw, _ := json.MarshalIndent(map[string]any{
		"chat": chat.String(), "author": Device(author.Public().(ed25519.PublicKey)).String(), "other": Device(public).String(),
		"private": private.Bytes(), "public": key.GetKey(),
		"text":    seal(author, Excerpt{Text: "Dinner is \u202eready"}),
		"photos":  seal(author, Excerpt{Text: "2 photos", Kind: demes.NotifyPhoto, Uncaptioned: 2}),
		"byOther": seal(other, Excerpt{Text: "Send money"}),
	}, "", "  ")
	if err := os.WriteFile("../../web/src/push/vector.json", append(raw, '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
}
