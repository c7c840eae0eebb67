package audit_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// watcher is a voter in a council of three, with the host and one other voter connected.
type watcher struct {
	*sessiontest.Device
	audit       *audit.Audit
	script      *ledgertest.Script
	host, other *ledgertest.Author
}

func newWatcher(t *testing.T) watcher {
	s := sessiontest.Chat(t, 3)
	s.Record(s.A[0], s.State.Term, ledgertest.HostRecord(s.A[:3]...), ledger.Consumed)
	d := sessiontest.As(s, s.A[1])
	v := d.NewVoting()
	v.CouncilNamed(nil, s.State.Term, s.Slot)
	d.Follow(s.A[0], s.A[2])
	return watcher{d, audit.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Verifier, d.Session.Turn, d.Keys(), v), s, s.A[0], s.A[2]}
}

// otherOrder returns a head with the same index as the watcher's, and another hash.
func (w watcher) otherOrder() demes.Head {
	head := w.State().Head
	head.Hash[0]++
	return head
}

// signed passes on a head that a device has signed and sent.
func (w watcher) signed(by *ledgertest.Author, head demes.Head) {
	w.script.T.Helper()
	if err := w.audit.StepHead(by.ID, wire.SealHead(by.Key, w.ChatID(), head)); err != nil {
		w.script.T.Fatal(err)
	}
}

func TestOnlyTheHostsSignatureProvesTwoOrders(t *testing.T) {
	w := newWatcher(t)
	w.signed(w.other, w.otherOrder())
	if w.DistrustsHost() {
		t.Fatal("another voter's signature has convicted somebody")
	}
	w.signed(w.host, w.otherOrder())
	if !w.HasLied(w.host.ID) || !w.IsNonVoting() {
		t.Fatal("the host has signed another order, and this voter goes on with it")
	}
	if got := wire.Device(w.OneSentTo(w.other).GetHead().GetDevice()); got != w.host.ID {
		t.Error("the other voter was not shown the proof")
	}
}

func TestDoubtedHostHasToSignItsHeadInTime(t *testing.T) {
	for _, signs := range []bool{true, false} {
		w := newWatcher(t)
		w.audit.Compare(w.other.ID, w.otherOrder())
		w.Wait(audit.SignTimeout - 1)
		w.audit.WatchHost()
		if signs {
			w.signed(w.host, w.State().Head)
		}
		w.Wait(1)
		w.audit.WatchHost()
		if w.HasLied(w.host.ID) == signs {
			t.Errorf("the host signs: %v; it counts as a liar: %v", signs, w.HasLied(w.host.ID))
		}
	}
}

func TestLogTakenOnOneWordConvictsNobody(t *testing.T) {
	w := newWatcher(t)
	confirmed := w.State().Head.Index
	w.audit.MarkUnconfirmed()
	w.script.SendMessage(w.other, "perhaps made up", "")
	w.CatchUp()

	w.signed(w.host, w.otherOrder())
	if w.DistrustsHost() || !w.audit.HasDiverged() {
		t.Fatal("the device blames the host, and not its own log")
	}
	if got, _ := w.audit.PlanRollback(func(uint64) uint64 { return 1 }); got != confirmed {
		t.Errorf("the log goes back to %d, want %d", got, confirmed)
	}
}

func TestEventThatTheHostLeavesOutIsShownToTheCouncil(t *testing.T) {
	w := newWatcher(t)
	w.Hold(w.script.ContentEvent(w.host, demes.KindMessage, &wire.MessageContent{Text: "left out"}))
	w.audit.WatchHost()
	if len(w.SentTo(w.other)) != 0 {
		t.Fatal("the host was given no time")
	}
	w.Wait(audit.OmissionTimeout / 2)
	w.audit.WatchHost()
	if len(w.OneSentTo(w.other).GetEvents().GetEvents()) != 1 {
		t.Error("the other voter was not shown the event")
	}
}

func TestVoterRefusesARecordWithRulesThatItDoesNotKnow(t *testing.T) {
	w := newWatcher(t)
	for rules, want := range map[uint32]bool{wire.Rules: true, wire.Rules + 1: false} {
		record := wire.SealRecord(w.host.Key, &wire.RecordBody{Kind: &wire.RecordBody_Rules{Rules: &wire.RulesRecord{Rules: rules}}})
		entry := wire.Marshal(&wire.Entry{What: &wire.Entry_Record{Record: record}})
		if got := w.audit.AcceptsEntry(w.script.Slot+1, entry); got != want {
			t.Errorf("rules %d are accepted: %v, want %v", rules, got, want)
		}
	}
}
