package replication_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// device is a member's device with its replication.
type device struct {
	*sessiontest.Device
	replication *replication.Replication
}

func newDevice(s *ledgertest.Script, member *ledgertest.Author) device {
	d := sessiontest.As(s, member)
	own, k, vote, lines := d.NewOutbox(), d.Keys(), d.NewVoting(), d.NewChanges()
	past := history.New(d.Facts, d.Roster, d.Peers, d.Verifier, d.Status, d.Session.Turn, contents.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Reads, d.Session.Turn, own, k, lines), lines)
	way := recovery.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Status, d.Session.Turn, membership.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Session.Turn, own, k), own, k, vote, rollback.NewGate(d.Facts, d.Roster, d.Peers, nil), func(uint64) bool { return true })
	return device{d, replication.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Verifier, d.Status, d.Session.Turn, past, audit.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Verifier, d.Session.Turn, k, vote), d.NewProofs(), k, way, d.Apply)}
}

func message(s *ledgertest.Script, by *ledgertest.Author) *demes.Event {
	return s.ContentEvent(by, demes.KindMessage, &wire.MessageContent{Text: "hello"})
}

func TestVersionVectorIsAnsweredWithOnlyWhatItLacks(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	ann, bo := newDevice(s, s.A[0]), newDevice(s, s.A[1])
	ann.Connect(s.A[1])
	first := message(s, s.A[0])
	s.State.Lamport++
	second := message(s, s.A[0])
	ann.Hold(first)
	ann.Hold(second)
	bo.Hold(first)

	bo.SendHave(ann.Self(), true)
	ann.Peer(bo.Self()).RecordHead(ann.State().Head)
	ann.replication.StepHave(bo.Self(), bo.OneSentTo(s.A[0]).GetHave())
	if got := ann.OneSentTo(s.A[1]).GetEvents().GetEvents(); len(got) != 1 || !bytes.Equal(got[0].GetBody(), second.Body) {
		t.Errorf("got %d events, want only the second", len(got))
	}
}

func TestOrderIsTakenFromTheHostAndNotFromAnyMember(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	behind := newDevice(s, s.A[1])
	s.SendMessage(s.A[2], "missed", "")
	host := newDevice(s, s.A[0])
	behind.Follow(s.A[0], s.A[2])

	behind.replication.RequestMore()
	if err := host.replication.HandleFetch(behind.Self(), behind.OneSentTo(s.A[0]).GetFetch()); err != nil {
		t.Fatal(err)
	}
	answer := host.OneSentTo(s.A[1]).GetSettled()
	if err := behind.replication.StepSettled(s.A[2].ID, answer); err != nil || len(behind.Unapplied()) != 1 {
		t.Fatalf("from a member: %d entries are missing, error %v; want the entry ignored", len(behind.Unapplied()), err)
	}
	if err := behind.replication.StepSettled(host.Self(), answer); err != nil || behind.State().Head != s.State.Head {
		t.Errorf("from the host: %d entries are missing, error %v; want the entry applied", len(behind.Unapplied()), err)
	}
}

func TestEventIsSentAgainUntilTheHostAcknowledgesIt(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	host, author := newDevice(s, s.A[0]), newDevice(s, s.A[1])
	host.Connect(s.A[1])
	author.Follow(s.A[0])
	retry := func() []*wire.Frame {
		author.Wait(author.replication.RetryAt() - author.Now().Mono)
		author.replication.Retry()
		return author.SentTo(s.A[0])
	}
	e := author.Hold(message(s, s.A[1]))
	author.replication.Accepted(e, author.Self())
	author.replication.Relay(false)
	author.OneSentTo(s.A[0]) // it is lost
	if len(retry()) != 1 {
		t.Fatal("the event was not sent again")
	}

	host.Hold(e)
	host.replication.QueueReceipt(author.Self(), author.Self())
	host.Wait(host.replication.ReceiptsAt() - host.Now().Mono)
	host.replication.SendReceipts()
	author.replication.StepAppended(host.Self(), host.OneSentTo(s.A[1]).GetAppended())
	if got := retry(); len(got) != 0 {
		t.Errorf("after the receipt: got %v, want nothing", got)
	}
}

func TestFetchGetsNoEntryFromBeforeTheAskerCame(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, member, stranger := newDevice(s, s.A[0]), s.A[1], s.A[2]

	if err := d.replication.HandleFetch(stranger.ID, &wire.Fetch{From: 1}); !errors.Is(err, wire.ErrInvalid) {
		t.Errorf("a stranger fetches: got %v, want %v", err, wire.ErrInvalid)
	}
	if err := d.replication.HandleFetch(member.ID, &wire.Fetch{From: 1}); err != nil {
		t.Fatal(err)
	}
	if got := d.OneSentTo(member).GetSettled(); len(got.GetEntries()) != 0 || got.GetFrom() != s.State.Members[member.ID].SinceIndex {
		t.Errorf("got %d entries from %d, want only to be told where the member came", len(got.GetEntries()), got.GetFrom())
	}
}

func TestAFetchThatWasAnsweredBeforeTheHostWasKnownIsAnsweredAgainAtOnce(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	behind := newDevice(s, s.A[1])
	for range 3 * wire.MaxBatch / demes.MaxText {
		s.SendMessage(s.A[2], strings.Repeat("x", demes.MaxText), "")
	}
	host := newDevice(s, s.A[0])
	behind.Follow(s.A[0], s.A[2])
	host.Connect(s.A[1])
	fetch := func() (ranges int) {
		host.SentTo(s.A[1])
		if err := host.replication.HandleFetch(behind.Self(), &wire.Fetch{From: behind.State().Head.Index + 1}); err != nil {
			t.Fatal(err)
		}
		return len(host.SentTo(s.A[1]))
	}
	greet := func() {
		behind.replication.SyncWithHost(host.Self())
		host.replication.StepHave(behind.Self(), behind.OneSentTo(s.A[0]).GetHave())
	}
	fetch()
	greet()
	if fetch() != 2 {
		t.Error("after the greeting, the fetch does not get its two ranges")
	}
	greet()
	if fetch() != 0 {
		t.Error("a second greeting on the connection ends the pause too")
	}
}
