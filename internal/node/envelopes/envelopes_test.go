package envelopes

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAnEnvelopeOpensOnlyForWhoAsked(t *testing.T) {
	ann, bo, secret := demes.DeviceID{1}, demes.DeviceID{2}, []byte("the canary sings")
	ask := &wire.Frame{Line: 7, Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: 1, To: 9}}}
	answer := &wire.Frame{Line: 7, Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{
		From: 1, To: 9, Contents: []*wire.Content{{Seq: 3, Plain: secret}}, Removals: []*wire.RemovalProof{{Device: bo[:]}},
	}}}
	closed := func(e *Envelopes, to demes.DeviceID, f *wire.Frame) *wire.Frame {
		t.Helper()
		f, err := e.Seal(to, f)
		if err != nil {
			t.Fatal(err)
		}
		return proto.CloneOf(f)
	}
	var asker, helper, other Envelopes
	if err := helper.Open(ann, closed(&asker, bo, ask)); err != nil {
		t.Fatal(err)
	}
	sent := closed(&helper, ann, answer)
	if bytes.Contains(wire.Marshal(sent), secret) {
		t.Error("the answer shows its content")
	}
	if other.Open(bo, proto.CloneOf(sent)) == nil {
		t.Error("it opens for who has never asked")
	}
	closed(&other, bo, ask)
	if other.Open(bo, proto.CloneOf(sent)) == nil {
		t.Error("it opens with another key")
	}
	if err := asker.Open(bo, sent); err != nil || !proto.Equal(sent, answer) {
		t.Errorf("who asked gets %v (%v)", sent, err)
	}
	if helper.Open(ann, ask) == nil {
		t.Error("a request without a key is taken")
	}
	if _, err := other.Seal(ann, answer); err == nil {
		t.Error("an answer is sent to a device whose key is unknown")
	}
	if asker.Open(bo, proto.CloneOf(answer)) == nil {
		t.Error("an answer without an envelope is taken")
	}
	ask.GetRevealAsk().Key = []byte("too short")
	if helper.Open(ann, ask) == nil {
		t.Error("a malformed key is taken")
	}
}
