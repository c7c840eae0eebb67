package session_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAnEventWithoutItsPayloadIsPendingOnlyAfterAMove(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[0])
	open := func(kind demes.Kind, signed, sent string) (*demes.Event, error) {
		e := wire.Seal(s.A[1].Key, wire.Draft{Chat: s.Chat, ID: demes.EventID{Device: s.A[1].ID, Seq: 9}, Prev: demes.Hash{1}, Kind: kind, Payload: []byte(signed)})
		o := d.OpenEvents([]*wire.Event{{Body: e.Body, Signature: e.Signature, Payload: []byte(sent)}})[0]
		return o.Event, o.Err
	}
	if _, err := open(demes.KindRole, "payload", ""); err == nil {
		t.Error("a change of a role is read without its payload")
	}
	if _, err := open(demes.KindMessage, "payload", "another"); err == nil {
		t.Error("a message is read with another payload")
	}
	if e, err := open(demes.KindMessage, "", ""); err != nil || wire.IsDropped(e) {
		t.Errorf("a payload that was signed as empty counts as dropped, or: %v", err)
	}
	e, err := open(demes.KindMessage, "payload", "")
	if err != nil || d.MayAcceptEvent(e) {
		t.Fatalf("a new message can be blanked, or: %v", err)
	}
	d.Lines().Known = map[uint64]*lines.Continuation{7: {}}
	if !d.MayAcceptEvent(e) {
		t.Error("it is refused after a move")
	}
}
