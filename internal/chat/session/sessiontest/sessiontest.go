// Package sessiontest lets a test exercise one component of a chat without package chat.
//
// A ledgertest.Script is the log as the other members have it. A Device is one member's session. It drives the
// component as package chat would: it sets the clock, connects peers, applies the log and stores the output of
// each turn.
package sessiontest

import (
	"errors"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// uptime is a device's initial monotonic time, in ms. It exceeds every timeout.
const uptime = 1 << 32

// Chat returns a test log for a started chat with n members, the authors A[0] to A[n-1]. A[0] is the founder, Raft
// leader and only voter. A[n] is an outsider.
func Chat(t testing.TB, n int) *ledgertest.Script {
	t.Helper()
	s := ledgertest.NewScript(t, uint64(n))
	s.Record(s.A[0], 1, ledgertest.HostRecord(s.A[0]), ledger.Consumed)
	s.Joins(s.A[1:n]...)
	s.Starts()
	return s
}

// Device is a test fixture for one member's session. It may sign and vote, and initially has no connections.
type Device struct {
	pieces
	Session *session.Session
	Owner   session.Owner
	Disk    *journaltest.MemoryStore
	// Settled, if set, is called with each entry that Apply has applied.
	Settled func(entry *journal.Entry)

	script *ledgertest.Script
}

// pieces embeds the session's types so that a test can call their methods directly on a Device.
type pieces struct {
	*session.Facts
	*session.Turn
	*session.Verifier
	*session.Roster
	*session.Status
	*session.Reads
	*session.Peers
	*session.Hosts
}

// As returns a test device that acts as member and has applied and stored every log entry in s.
func As(s *ledgertest.Script, member *ledgertest.Author) *Device {
	s.T.Helper()
	d := newDevice(s, member, ledger.New(s.Chat))
	d.CatchUp()
	return d
}

// Newcomer returns a test device that acts as member, as if it had just joined. It has the current state of s but
// none of the log entries.
func Newcomer(s *ledgertest.Script, member *ledgertest.Author) *Device {
	s.T.Helper()
	state, err := ledger.Decode(s.State.Wire(), s.State.Group.Tree(), true)
	if err != nil {
		s.T.Fatal(err)
	}
	d := newDevice(s, member, state)
	d.Owner.BeginAfter(state.Head)
	d.Turn()
	return d
}

func newDevice(s *ledgertest.Script, member *ledgertest.Author, state *ledger.State) *Device {
	d := &Device{Disk: journaltest.NewMemoryStore(), script: s}
	d.Session, d.Owner = session.New(session.Config{
		Key: member.Key, Cert: member.Cert(), Log: d.Disk, Suite: s.Suite,
		Rand: func() uint64 { return 0 }, Salt: func() [16]byte { return [16]byte{1} },
	}, demes.Now{Mono: uptime, Wall: s.Now}, state)
	all := d.Session
	d.pieces = pieces{all.Facts, all.Turn, all.Verifier, all.Roster, all.Status, all.Reads, all.Peers, all.Hosts}
	d.Owner.SetFound(wire.PutEvent(s.Log[0].Event))
	if s.State.Live {
		d.Owner.SetPhase(demes.PhaseLive)
	}
	d.MarkChecked()
	return d
}

// NewOutbox returns an empty outbox.
func (d *Device) NewOutbox() *outbox.Outbox {
	return outbox.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Session.Turn)
}

// NewChanges returns an empty system-message component for the device.
func (d *Device) NewChanges() *changes.Changes { return changes.New(d.Facts, d.Roster, d.Session.Turn) }

// NewVoting returns a new Raft voting component for the test device. The component has not joined a Raft group
// yet.
func (d *Device) NewVoting() *voting.Voting {
	return voting.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Verifier, d.Status, d.Session.Turn, nil)
}

// NewProofs returns the device's proofs, for a chat without a mailbox.
func (d *Device) NewProofs() *proof.Proofs {
	return proof.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Session.Turn, nil, func() bool { return false })
}

// NewKeys returns a key-management component for the device, with no keys loaded.
func (d *Device) NewKeys() *keys.Keys {
	return keys.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Verifier, d.Session.Turn)
}

// Keys returns a key-management component that holds the test device's MLS secrets for the newest epoch.
func (d *Device) Keys() *keys.Keys {
	var records []journal.Value
	for _, r := range d.script.Groups[d.Self()].Records() {
		records = append(records, journal.Value{Name: r.Name, Data: r.Value})
	}
	d.Batch().Secrets = append(d.Batch().Secrets, journal.SecretChange{Space: keys.SpaceNow, Reset: true, Put: records})
	k := d.NewKeys()
	k.Load(d.Saved())
	return k
}

// Wait advances the device's monotonic and wall clocks by ms.
func (d *Device) Wait(ms int64) {
	d.Owner.SetNow(demes.Now{Mono: d.Now().Mono + ms, Wall: d.Now().Wall + ms})
}

// Connect simulates connections from peers that run the same release and report having the whole committed log.
func (d *Device) Connect(peers ...*ledgertest.Author) {
	for _, a := range peers {
		d.Owner.Connect(a.ID)
		d.RecordVersion(a.ID, d.OwnVersion())
		d.Peer(a.ID).RecordHead(d.script.State.Head)
		d.Peer(a.ID).MarkAnswered()
	}
}

// Follow simulates connections from host and followers, all of which report host as their Raft leader.
func (d *Device) Follow(host *ledgertest.Author, followers ...*ledgertest.Author) {
	for _, a := range append([]*ledgertest.Author{host}, followers...) {
		d.Connect(a)
		d.RecordHosting(a.ID, &wire.Hosting{Host: host.ID[:], Term: d.State().Term, Line: d.State().Head.Line})
	}
	d.Owner.TrackHost()
}

// Host makes the test device the leader of a single-voter Raft group. It fails the test unless the device belongs
// to the chat's founder.
func (d *Device) Host() {
	d.script.T.Helper()
	d.NewVoting().EnterLine(nil, true)
	d.Raft().Group().Campaign(d.Now())
	d.Proposed()
	if !d.Raft().IsHost() {
		d.script.T.Fatalf("%s has not become host: only the founder can", d.Name(d.Self()))
	}
	d.Owner.TrackHost()
}

// Proposed returns the IDs of the events that the test device, as leader, has appended to the Raft log so far. It
// does not commit them.
func (d *Device) Proposed() (ids []demes.EventID) {
	for r, ok := d.Raft().NextReady(); ok; r, ok = d.Raft().NextReady() {
		d.NewVoting().RecordEntries(r.Entries)
		d.Raft().Advance()
	}
	for _, in := range d.Raft().Logged() {
		if in.Event != nil {
			ids = append(ids, in.Event.ID)
		}
	}
	return ids
}

// Hold adds a copy of e to the pending events and returns the copy. It fails the test if the event is rejected.
func (d *Device) Hold(e *demes.Event) *demes.Event {
	d.script.T.Helper()
	e = new(*e)
	if got := d.Pending().Accept(d.State(), e); got != ledger.Accepted {
		d.script.T.Fatalf("event %s cannot become pending: %v", e.ID, got)
	}
	d.Batch().Events = append(d.Batch().Events, e)
	return e
}

// Unapplied returns the entries of the test log that the device has not applied yet.
func (d *Device) Unapplied() []ledger.Entry { return d.script.Log[d.State().Head.Index:] }

// CatchUp applies and stores the remaining entries of the test log, and returns the resulting output.
func (d *Device) CatchUp() session.Output {
	d.script.T.Helper()
	for _, entry := range d.Unapplied() {
		if got := d.Apply(entry); got != ledger.Consumed {
			d.script.T.Fatalf("entry %d of the script: got %s, want it consumed", d.State().Head.Index+1, got)
		}
	}
	return d.Turn()
}

// Apply applies the next log entry to the test device's state. If the state accepts the entry, Apply also queues
// it for storage.
func (d *Device) Apply(entry ledger.Entry) ledger.Outcome {
	if entry.Event != nil {
		entry.Event = new(*entry.Event) // devices must not share what they decrypt
	}
	d.RecordMembersBefore(entry.Event, d.State())
	outcome, void := d.State().Apply(entry)
	if outcome != ledger.Consumed {
		return outcome
	}
	d.RecordDeparture(entry.Event, void, d.State())
	stored := session.EntryOf(d.State(), entry, void)
	d.Batch().Settled = append(d.Batch().Settled, stored)
	d.Owner.RecordSettled()
	if d.Settled != nil {
		d.Settled(&stored)
	}
	if entry.Event != nil {
		d.Pending().Settle(entry.Event)
	}
	return outcome
}

// Turn drains and returns the test device's queued output, after storing its writes in d.Disk.
func (d *Device) Turn() session.Output {
	d.script.T.Helper()
	out := d.Owner.DrainOutput()
	if err := errors.Join(d.Err(), d.Disk.Commit([]*journal.Batch{out.Batch})); err != nil {
		d.script.T.Fatal(err)
	}
	d.Owner.MarkStored(d.State().Head)
	d.Owner.MarkSynced(d.State().Head)
	return out
}

// SentTo flushes the test device's queued output and returns the frames addressed to peer.
func (d *Device) SentTo(peer *ledgertest.Author) []*wire.Frame {
	d.script.T.Helper()
	return FramesFor(d.Turn(), peer)
}

// OneSentTo flushes the test device's queued output and returns the only frame addressed to peer. It fails the
// test unless there is exactly one.
func (d *Device) OneSentTo(peer *ledgertest.Author) *wire.Frame {
	d.script.T.Helper()
	frames := d.SentTo(peer)
	if len(frames) != 1 {
		d.script.T.Fatalf("%s sent %s %d frames, want one: %v", d.Name(d.Self()), peer.Name, len(frames), frames)
	}
	return frames[0]
}

// FramesFor returns the frames in out that are addressed to peer.
func FramesFor(out session.Output, peer *ledgertest.Author) (frames []*wire.Frame) {
	for _, f := range out.Frames {
		if f.To == peer.ID {
			frames = append(frames, f.Frame)
		}
	}
	return frames
}

// Saved flushes the test device's queued writes and returns the persisted state that a restart would load.
func (d *Device) Saved() *journal.Saved {
	d.script.T.Helper()
	d.Turn()
	saved, err := d.Disk.Load(d.ChatID())
	if err != nil {
		d.script.T.Fatal(err)
	}
	return saved
}

// Refused fails the test unless err is a demes.Error with the given code. tried describes the attempted action.
func Refused(t testing.TB, tried string, err error, code demes.Code) {
	t.Helper()
	if !errors.Is(err, &demes.Error{Code: code}) {
		t.Errorf("%s: got %v, want the problem %s", tried, err, code)
	}
}
