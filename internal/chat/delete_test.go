package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The saved state has this device's third event, the log its fourth, and the fifth is pending.
func TestTheRemnantOfAChatKeepsADeviceFromContradictingItself(t *testing.T) {
	a := ledgertest.NewAuthor(1)
	self, other, disk := a.ID, demes.DeviceID{2}, journaltest.NewDisk()
	event := func(d demes.DeviceID, seq uint64) *demes.Event {
		return &demes.Event{ID: demes.EventID{Device: d, Seq: seq}}
	}
	vote := voting.Record{Term: 7, Last: 9}
	err := disk.Apply(&journal.Batch{
		Put: []journal.Put{
			{Key: storekey.StoredChat("fold"), Data: wire.Marshal(&wire.State{Members: []*wire.MemberState{{Device: self[:], LastSeq: 3}}})},
			{Key: storekey.StoredChat("left"), Data: voting.WriteRecords(map[uint64]voting.Record{1: vote})},
		},
		Settled: []journal.Entry{{Index: 8, Event: event(self, 4)}}, Events: []*demes.Event{event(self, 5), event(other, 1)},
	})
	if err != nil {
		t.Fatal(err)
	}
	remnant, err := Remnant(disk.Load(), disk, self)
	if err == nil {
		err = disk.Apply(remnant)
	}
	if err != nil {
		t.Fatal(err)
	}
	saved := disk.Load()
	if len(saved.Tail) != 1 || saved.Tail[0].ID != event(self, 5).ID || voting.ReadRecords(saved.Values[storekey.StoredChat("left")])[1] != vote {
		t.Errorf("the remnant has the events %v and the values %v", saved.Tail, saved.Values)
	}
	for seq, enters := range map[uint64]bool{3: false, 4: true} {
		state := &ledger.State{Members: map[demes.DeviceID]*ledger.Member{self: {LastSeq: seq}}}
		c := newChat(session.Config{Key: a.Key, Log: disk}, demes.Now{}, state)
		if err := c.CheckRemnant(saved); (err == nil) != enters {
			t.Errorf("entering a state with this device's event %d: %v", seq, err)
		}
	}
}
