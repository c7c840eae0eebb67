package sim

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// signatures holds the programs of the world to S11: no device signs two events of
// one number, and no message key seals two of them, whatever copy of its disk the
// device runs on.
//
// There are two exceptions. For one, see allowRewrites. And a copy cannot know that it is old as long as it meets
// nobody who knows. So it may repeat a number once some member has compared memories with it, and nobody has shown
// it that number or a later one since it started.
type signatures struct {
	events  map[demes.EventID][]demes.Hash // all that were signed with this number
	former  map[demes.Hash]bool            // events of an earlier life of a node, which it may send on
	leaves  map[demes.EventID]bool         // the events with which a person leaves
	keys    map[messageKey]demes.EventID   // what was sealed first
	copies  map[*Node]bool                 // who runs on another disk than the one it wrote
	told    map[*Node]memory
	readers map[*Node]*mls.Group // in the epoch in which the node sealed last
}

// messageKey names one key of a secret tree (RFC 9420 §9). Epochs of one number can
// be different ones, their authenticators cannot.
type messageKey struct {
	epoch      string
	sender     mls.LeafIndex
	generation uint32
}

// memory is what others have told a node of itself since it started.
type memory struct {
	compared bool   // a member said what it remembers
	seq      uint64 // the highest number of the node that it was told of
}

func newSignatures() signatures {
	return signatures{
		events: map[demes.EventID][]demes.Hash{}, former: map[demes.Hash]bool{}, keys: map[messageKey]demes.EventID{}, copies: map[*Node]bool{},
		leaves: map[demes.EventID]bool{}, told: map[*Node]memory{}, readers: map[*Node]*mls.Group{},
	}
}

// restore gives a node that is down another disk: a backup, or a clone's.
func (n *Node) restore(d *journaltest.Disk) {
	c := &n.world.check
	n.insert(d)
	delete(c.heads, n) // it goes back on purpose
	delete(c.named, n)
	delete(c.checked, n)
	delete(c.changes, n)
	c.signed.copies[n] = true
}

// started forgets what a node was told in an earlier life.
func (s *signatures) started(n *Node) {
	delete(s.told, n)
	delete(s.readers, n)
}

// recordFrame records what a received frame reveals about the receiver's own events, if the receiver runs on a
// copied disk.
func (s *signatures) recordFrame(n *Node, f *wire.Frame) {
	if !s.copies[n] {
		return
	}
	m := s.told[n]
	if have := f.GetHave(); have != nil {
		m.compared, m.seq = true, max(m.seq, have.GetRemembered())
	}
	for _, e := range eventsBy(n, f) {
		m.seq = max(m.seq, e.ID.Seq)
	}
	s.told[n] = m
}

// forget lets a device use the number of an event again.
func (s *signatures) forget(id demes.EventID) {
	for _, hash := range s.events[id] {
		s.former[hash] = true
	}
	delete(s.events, id)
}

// allowRewrites lets a node use the numbers of its own events again that it drops, if its user has agreed to
// enter again, or if they would end the membership that it begins.
func (c *checker) allowRewrites(n *Node, b *journal.Batch) {
	for _, id := range b.Drop {
		endsEarlierMembership := c.signed.leaves[id] && b.Unsettle != nil
		if id.Device == n.ID && (n.agreed || endsEarlierMembership) {
			n.world.trace(n, "drops", fmt.Sprint("its event ", id.Seq))
			c.signed.forget(id)
		}
	}
}

// excused reports whether a node could not know that it had written an event.
func (s *signatures) excused(n *Node, id demes.EventID) bool {
	m := s.told[n]
	return s.copies[n] && m.compared && m.seq < id.Seq
}

// checkSignatures checks that a node never signs two events with one sequence number (S11). It is given the events
// that the node has made durable or sends.
func (c *checker) checkSignatures(n *Node, events []*demes.Event) {
	s := &c.signed
	for _, e := range events {
		before := s.events[e.ID]
		if e.ID.Device != n.ID || s.former[e.Hash] || slices.Contains(before, e.Hash) {
			continue
		}
		if len(before) > 0 && !s.excused(n, e.ID) {
			c.broke(S11, "%s signs two events of number %d", n.Name, e.ID.Seq)
		}
		s.events[e.ID] = append(before, e.Hash)
		s.leaves[e.ID] = ledger.LeavesAsPerson(e)
		if e.Kind.HasContent() {
			c.checkMessageKey(n, e)
		}
	}
}

// checkMessageKey checks that a node's newly signed event does not reuse an MLS message key (S11).
func (c *checker) checkMessageKey(n *Node, e *demes.Event) {
	if bytes.Equal(e.Payload, wire.PutRestricted(&wire.Restricted{})) {
		return // it has no ciphertext
	}
	s := &c.signed
	key, err := s.keyOf(n, e.Payload)
	if err != nil {
		c.broke(S11, "no key is known that %s/%d was sealed with: %v", n.Name, e.ID.Seq, err)
		return
	}
	first, again := s.keys[key]
	if again && !s.excused(n, first) {
		c.broke(S11, "%s seals its events %d and %d with one message key", n.Name, first.Seq, e.ID.Seq)
	}
	s.keys[key] = e.ID
}

// keyOf finds the message key of what a node has sealed, with the secrets on the
// node's disk.
func (s *signatures) keyOf(n *Node, payload []byte) (messageKey, error) {
	header, err := keys.Inspect(payload)
	if err != nil {
		return messageKey{}, err
	}
	if reader := s.readers[n]; reader != nil && reader.Epoch() == header.Epoch {
		if key, err := messageKeyIn(reader, payload); err == nil {
			return key, nil
		}
	}
	for _, reader := range groupsOf(n.disk, header.Epoch) {
		if key, err := messageKeyIn(reader, payload); err == nil {
			s.readers[n] = reader
			return key, nil
		}
	}
	return messageKey{}, fmt.Errorf("no keys of epoch %d fit", header.Epoch)
}

// messageKeyIn returns which key of a group a payload was sealed with.
func messageKeyIn(group *mls.Group, payload []byte) (messageKey, error) {
	message, err := keys.Unwrap(group, payload)
	if err != nil {
		return messageKey{}, err
	}
	sender, generation, err := group.SealedWith(message)
	return messageKey{string(group.Authenticator()), sender, generation}, err
}

// groupsOf loads from a disk the keys of the epochs of a number, which may be over: each line of
// the chat has its own.
func groupsOf(d *journaltest.Disk, epoch uint64) (out []*mls.Group) {
	secrets := d.Load().Secrets
	for _, space := range slices.Sorted(maps.Keys(secrets)) {
		if space != "now" && !strings.HasPrefix(space, "past/") {
			continue
		}
		var records []mls.Record
		for _, v := range secrets[space] {
			records = append(records, mls.Record{Name: v.Name, Value: v.Data})
		}
		group, err := mls.Load(records, mls.Policy{MaxLifetime: -1, Credential: func(mls.Admission) error { return nil }})
		if err == nil && group.Epoch() == epoch {
			out = append(out, group)
		}
	}
	return out
}

// checkFrame runs all checks on a frame that a node sends.
func (c *checker) checkFrame(n *Node, f session.Outgoing) {
	c.recordAnnouncedHead(n, f)
	c.checkReveals(n, f)
	c.checkSignatures(n, eventsBy(n, wire.Unwrap(f.Frame)))
}

// eventsBy lists a node's own events in a frame, also those in the council's log.
func eventsBy(n *Node, f *wire.Frame) (out []*demes.Event) {
	add := func(e *wire.Event) {
		if !bytes.Contains(e.GetBody(), n.ID[:]) {
			return // quickly: most events are of others
		}
		if event, err := wire.ReadEvent(e); err == nil && event.ID.Device == n.ID {
			out = append(out, event)
		}
	}
	for _, e := range f.GetEvents().GetEvents() {
		add(e)
	}
	for _, s := range f.GetSettled().GetEntries() {
		add(s.GetEvent())
	}
	m := &pb.Message{}
	if proto.Unmarshal(f.GetRaft().GetMessage(), m) != nil {
		return out
	}
	for _, logged := range m.GetEntries() {
		entry := &wire.Entry{}
		if logged.GetType() == pb.EntryNormal && wire.Unmarshal(logged.GetData(), entry) == nil {
			add(entry.GetEvent())
		}
	}
	return out
}
