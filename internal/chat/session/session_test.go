package session_test

import (
	"errors"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestHostNeedsMoreThanItsOwnWord(t *testing.T) {
	s := sessiontest.Chat(t, 4)
	d, claimant, witness := sessiontest.As(s, s.A[1]), s.A[2], s.A[3]

	d.Follow(claimant)
	if host, known := d.CurrentHost(); known {
		t.Fatalf("%s has no vote, and counts as host on its own word", d.Name(host))
	}
	d.Follow(claimant, witness)
	if host, _ := d.CurrentHost(); host != claimant.ID {
		t.Fatalf("two people follow %s, and the host is %s", claimant.Name, d.Name(host))
	}
	d.Owner.Disconnect(claimant.ID)
	if _, known := d.CurrentHost(); known {
		t.Error("a host that has disconnected still counts")
	}
}

func TestRevokedDeviceIsSentNoFrame(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d, stolen, other := sessiontest.As(s, s.A[0]), s.A[1], s.A[2]
	d.Connect(stolen, other)
	d.SetRevoked(map[wire.AccountDevice]bool{wire.Certified(stolen.Cert()): true})

	d.SendHaveNow(stolen.ID)
	d.SendHaveNow(other.ID)
	if got := d.Turn().Frames; len(got) != 1 || got[0].To != other.ID {
		t.Errorf("got %v, want only the frame for %s", got, other.Name)
	}
}

func TestPartsForgetAPeerThatIsOutAndOffline(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d, stays, goes := sessiontest.As(s, s.A[0]), s.A[1], s.A[2]
	proofs := session.NewPerPeer[string](d.Peers)
	*proofs.Of(stays.ID), *proofs.Of(goes.ID) = "stays", "goes"
	d.Connect(goes)
	s.Commits(s.A[0], "", ledgertest.Remove(goes))
	d.CatchUp()

	d.Owner.ForgetGone()
	if proofs.Get(goes.ID) != "goes" {
		t.Error("a removed device was forgotten while it is connected")
	}
	d.Owner.Disconnect(goes.ID)
	d.Owner.ForgetGone()
	if proofs.Get(goes.ID) != "" || proofs.Get(stays.ID) != "stays" {
		t.Errorf("got %q and %q, want only the note about the member", proofs.Get(goes.ID), proofs.Get(stays.ID))
	}
}

func TestSessionKeepsTheFirstErrorOfItsStore(t *testing.T) {
	s := sessiontest.Chat(t, 1)
	d := sessiontest.As(s, s.A[0])
	if err := d.Disk.Close(); err != nil {
		t.Fatal(err)
	}
	_, _ = d.Store().Settled(d.ChatID(), 1, 1) // a part may ignore it
	d.Disk.Reopen()
	if _, err := d.Store().Settled(d.ChatID(), 1, 1); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(d.Err(), session.ErrStore) {
		t.Errorf("after a read that failed and one that worked: got %v, want %v", d.Err(), session.ErrStore)
	}
}
