package transcript_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	author     = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	newerField = protowire.AppendString(protowire.AppendTag(nil, 900, protowire.BytesType), "a sticker")
)

// sticker returns a message of a release to come.
func sticker() transcript.Proof {
	content := &wire.MessageContent{}
	content.ProtoReflect().SetUnknown(newerField)
	plain, commit := wire.PutContent([16]byte{1}, content)
	e := wire.Seal(author, wire.Draft{
		Chat: demes.ChatID{1}, ID: demes.EventID{Device: demes.DeviceID(author.Public().(ed25519.PublicKey)), Seq: 1},
		Kind: demes.KindMessage, Content: commit, Seen: demes.Head{Index: 1},
	})
	return transcript.Proof{Body: e.Body, Signature: e.Signature, Plain: plain}
}

func record(body []byte) transcript.Proof {
	return transcript.Proof{Device: author.Public().(ed25519.PublicKey), Body: body, Signature: wire.Sign(author, wire.LabelRecord, body)}
}

func TestAFileOfANewerReleaseIsNotCalledForged(t *testing.T) {
	m, err := transcript.Read(header(), []transcript.Proof{sticker()})
	if err != nil {
		t.Fatal(err)
	}
	for name, file := range map[string][]byte{
		"it shows the content": bytes.Replace(m.JSON(), []byte(`"hidden":true`), []byte(`"sticker":"a sticker"`), 1),
		"another format":       []byte(`{"demes_minutes":7,"after":"in another form"}`),
	} {
		if _, err := transcript.Check(file); !errors.Is(err, wire.ErrNewer) {
			t.Errorf("%s: %v", name, err)
		}
	}
	chat := demes.ChatID{1}
	if _, err := transcript.Read(header(), []transcript.Proof{record(append(wire.Marshal(&wire.RecordBody{Chat: chat[:]}), newerField...))}); !errors.Is(err, wire.ErrNewer) {
		t.Errorf("a record of a newer kind: %v", err)
	}
}

func TestAForgeryDoesNotPassForANewerRelease(t *testing.T) {
	changed := sticker()
	changed.Plain = bytes.Replace(changed.Plain, []byte("a sticker"), []byte("a stinker"), 1)
	for name, proof := range map[string]transcript.Proof{"another content": changed, "a message as a record": record(sticker().Body)} {
		if _, err := transcript.Read(header(), []transcript.Proof{proof}); err == nil || errors.Is(err, wire.ErrNewer) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
