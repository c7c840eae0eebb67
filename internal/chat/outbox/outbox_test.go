package outbox_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func send(t *testing.T, o *outbox.Outbox, text string) demes.EventID {
	t.Helper()
	id, err := o.SendText(text, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestUnsignedMessageKeepsItsNumberOverARestart(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[1])
	o := d.NewOutbox()
	first := send(t, o, "written offline")
	o.Save()
	if o.CanDeliver() || !d.Turn().Strict {
		t.Error("a message that only this device has must wait unsigned, and be synced")
	}

	restarted := d.NewOutbox()
	restarted.Load(d.Saved().Outbox)
	if next := send(t, restarted, "and more"); !restarted.IsUnsigned(first.Seq) || next.Seq != first.Seq+1 {
		t.Errorf("got %v, want the messages %d and %d", restarted.Unsigned(), first.Seq, first.Seq+1)
	}
}

func TestDraftNamesWhatItsAuthorWasShown(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[1])
	o := d.NewOutbox()
	send(t, o, "an answer")
	shown := d.Hold(s.ContentEvent(s.A[0], demes.KindMessage, &wire.MessageContent{Text: "a question"}))

	draft, want := o.Draft(o.Unsigned()[0]), []demes.Mark{{Device: shown.ID.Device, Seq: shown.ID.Seq, Hash: shown.Hash}}
	if !slices.Equal(draft.After, want) || draft.Lamport <= shown.Lamport || draft.Seen != s.State.Head {
		t.Errorf("got %+v, want a draft after the settled log and the pending %s", draft, shown.ID)
	}
}

func TestRefusedActionTakesNoSequenceNumber(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[1])
	o, founders := d.NewOutbox(), demes.EventID{Device: s.A[0].ID, Seq: 1}

	_, err := o.SendText(strings.Repeat("a", demes.MaxText+1), nil, "")
	sessiontest.Refused(t, "send too long a text", err, demes.CodeTextTooLong)
	sessiontest.Refused(t, "edit the founder's message", o.Edit(founders, "mine"), demes.CodeNotAllowed)
	sessiontest.Refused(t, "change the title as a member", metadata.New(d.Facts, d.Roster, d.Peers, d.Session.Turn, o, d.NewChanges(), nil).Retitle("mine"), demes.CodeNotAllowed)
	if id := send(t, o, strings.Repeat("a", demes.MaxText)); id.Seq != 1 {
		t.Errorf("the first message has number %d", id.Seq)
	}
}

func TestFullOutboxHasRoomAgainWhenOneItemIsSigned(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	o := sessiontest.As(s, s.A[1]).NewOutbox()
	for range outbox.MaxOutbox {
		send(t, o, "hello?")
	}
	_, err := o.SendText("one too many", nil, "")
	sessiontest.Refused(t, "send with a full outbox", err, demes.CodeTooMany)
	o.PopSigned()
	send(t, o, "it fits")
}

func TestNothingIsQueuedAfterTheLeave(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	o := sessiontest.As(s, s.A[1]).NewOutbox()
	if !o.SubmitLeave() {
		t.Fatal("a member cannot leave")
	}
	_, err := o.SendText("one more thing", nil, "")
	sessiontest.Refused(t, "send after leaving", err, demes.CodeWrongPhase)
}

func TestWhoMayNotPostSendsNoKindOfMessage(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	o := sessiontest.As(s, s.A[1]).NewOutbox()
	o.SetPostingCheck(func() bool { return false })

	_, err := o.SendText("hello", nil, "")
	sessiontest.Refused(t, "send a text", err, demes.CodeNotAllowed)
	_, err = o.SubmitContent(demes.KindMessage, &wire.MessageContent{Text: "Lunch?", Activity: &wire.Activity{Kind: &wire.Activity_Poll{}}}, "")
	sessiontest.Refused(t, "send a poll", err, demes.CodeNotAllowed)
	if err := o.SubmitAmend(feature.Act(demes.EventID{Device: s.A[0].ID, Seq: 1}, &wire.Action{Kind: &wire.Action_Choice{}})); err != nil {
		t.Errorf("voting: %v", err)
	}
}
