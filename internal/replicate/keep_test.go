package replicate

import (
	"bytes"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// copiesOf counts the members that have a file.
func copiesOf(id demes.Hash, all []*member) (n int) {
	for _, m := range all {
		if !m.isDown() && m.Blobs.Has(id) {
			n++
		}
	}
	return n
}

// TestALargeFileHasEnoughCopies lets a member leave that has one.
func TestALargeFileHasEnoughCopies(t *testing.T) {
	longtest.Only(t)
	g, all := newGroup(t, 'a', 'b', 'c', 'd', 'e')
	for _, m := range all {
		m.Limits.Small = 5
	}
	startAll(all)
	id, _, _ := g.send(all[0], 1000)
	everybodyKnows := func() bool {
		for _, m := range all {
			if !m.isDown() && m.Copies(inChat, id).Members != 3 {
				return false
			}
		}
		return copiesOf(id, all) == 3
	}
	g.until("three have the file, and all know it", everybodyKnows)
	g.mu.Lock()
	all[0].left = true
	g.mu.Unlock()
	all[0].close()
	g.until("there is a new copy in the place of the one that left", everybodyKnows)
}

// TestADeviceWithoutRoomIsPassedOver lets others keep what it cannot.
func TestADeviceWithoutRoomIsPassedOver(t *testing.T) {
	longtest.Only(t)
	g, all := newGroup(t, 'a', 'b', 'c', 'd', 'e', 'f')
	for i, m := range all {
		m.Limits.Small = 5
		if i > 2 {
			m.Limits.Total = 0
		}
	}
	startAll(all)
	var ids []demes.Hash
	for range 5 { // each has another order of who is next
		id, _, _ := g.send(all[0], 1000)
		ids = append(ids, id)
	}
	g.until("the three that have room have all files", func() bool {
		for _, id := range ids {
			if copiesOf(id, all[:3]) != 3 {
				return false
			}
		}
		return true
	})
}

// TestACopyIsWithSomebodyElse although Ann's own devices have enough.
func TestACopyIsWithSomebodyElse(t *testing.T) {
	longtest.Only(t)
	g, all := newGroup(t, 'a', 'b', 'c', 'd')
	for _, m := range all {
		m.Limits.Small, m.person = 5, 1
	}
	bo := all[3]
	bo.person = 2
	bo.close()
	startAll(all[:3])
	id, _, plain := g.send(all[0], 1000)
	g.until("all devices of Ann have the file", func() bool { return copiesOf(id, all[:3]) == 3 })
	bo.limits.Small, bo.limits.AnnounceGrace = 5, 3*time.Second
	bo.open()
	bo.Add(message(all[0], id), id, int64(len(plain)))
	bo.Start(true)
	g.until("Bo has it too", func() bool { return bo.Blobs.Has(id) })
}

func TestNoMemberFillsAnothersDisk(t *testing.T) {
	ann, bo := demes.DeviceID{1}, demes.DeviceID{2}
	d := &Drive{Config: Config{Limits: Limits{Total: 1000, MinFree: 50}}} // 250 for a chat, 100 for an author
	cy := demes.DeviceID{3}
	of := func(chat byte, author demes.DeviceID, size int64) *file {
		return &file{size: size, sent: map[Message]bool{{Chat: demes.ChatID{chat}, Event: demes.EventID{Device: author, Seq: 7}}: true}}
	}
	for _, c := range []struct {
		name string
		have []*file
		next *file
		free int64
		want bool
	}{
		{"the first file", nil, of(1, ann, 100), 1000, true},
		{"one byte over what an author may take", nil, of(1, ann, 101), 1000, false},
		{"with what the author sent before", []*file{of(1, ann, 60)}, of(1, ann, 41), 1000, false},
		{"another author in the same chat", []*file{of(1, ann, 60)}, of(1, bo, 90), 1000, true},
		{"the last that a chat may take", []*file{of(1, ann, 80), of(1, bo, 80)}, of(1, cy, 90), 1000, true},
		{"one byte over what a chat may take", []*file{of(1, ann, 80), of(1, bo, 80)}, of(1, cy, 91), 1000, false},
		{"the same author in another chat", []*file{of(1, ann, 100)}, of(2, ann, 100), 1000, true},
		{"over what all files may take", []*file{of(1, ann, 500), of(2, ann, 500)}, of(4, ann, 1), 1000, false},
		{"the last free space", nil, of(1, ann, 100), 150, true},
		{"one byte less", nil, of(1, ann, 100), 149, false},
	} {
		u := usage{chat: map[demes.ChatID]int64{}, author: map[Message]int64{}}
		for _, f := range c.have {
			u.add(f)
		}
		if got := d.fitsQuota(c.next, u, c.free); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// TestWhoHasAFileIsKnownAfterARestart also when that device is offline then.
func TestWhoHasAFileIsKnownAfterARestart(t *testing.T) {
	longtest.Only(t)
	g, all := newGroup(t, 'a', 'b', 'c')
	startAll(all)
	id, _, plain := g.send(all[0], 10)
	g.until("all have the file, and know it", func() bool {
		for _, m := range all {
			if m.Copies(inChat, id).Members != 3 {
				return false
			}
		}
		return true
	})
	bo := all[1]
	for _, m := range all {
		m.close()
	}
	bo.open()
	bo.Add(message(all[0], id), id, int64(len(plain)))
	bo.Start(true)
	if c := bo.Copies(inChat, id); c.Members != 3 {
		t.Errorf("%d members have the file after a restart, want 3", c.Members)
	}
}

// TestAKeeperHasFilesForMembersWhoNeverMeet sends a file over it. It has no key, and deletes the
// file when the message is deleted.
func TestAKeeperHasFilesForMembersWhoNeverMeet(t *testing.T) {
	longtest.Only(t)
	g, all := newGroup(t, 'a', 'b', 'k')
	ann, bo, keeper := all[0], all[1], all[2]
	restart := func(m *member) {
		m.close()
		m.open()
		m.Start(true)
	}
	keeper.keeper = true
	bo.close()
	restart(keeper)
	ann.Start(true)
	id, key, plain := g.send(ann, 2*chunks.Size)
	g.until("the keeper has the file, and Ann knows it", func() bool {
		return ann.Copies(inChat, id) == Copies{Here: true, Members: 1, Keepers: 1, Server: demes.ServerCopyStored}
	})
	ann.close()
	restart(keeper)
	if !keeper.Blobs.Has(id) {
		t.Fatal("the keeper has forgotten the file after a restart")
	}
	bo.open()
	bo.Add(message(ann, id), id, int64(len(plain)))
	bo.Start(true)
	if got, err := bo.read(id, key); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("read %d bytes from the keeper: %v", len(got), err)
	}
	g.until("the keeper knows that Bo wants the file too", func() bool {
		keeper.mu.Lock()
		defer keeper.mu.Unlock()
		return len(keeper.files[id].sent) == 2
	})
	bo.Drop(message(ann, id), id)
	g.until("the keeper has deleted the file", func() bool { return !keeper.Blobs.HasPart(id) })
}

func TestOneLiarAloneDeletesNothingFromAKeeper(t *testing.T) {
	_, all := newGroup(t, 'k', 'a', 'b', 'c', 'd')
	keeper := all[0]
	keeper.Keeper = true
	file := demes.Hash{1}
	says := func(m *member, wants bool) {
		wanted := &wire.FilesWanted{}
		if wants {
			wanted.Files = []*wire.FileWanted{{Id: file[:], Size: 10}}
		}
		keeper.recordWanted(inChat, m.self, wanted)
	}
	for _, m := range all[1:] {
		says(m, true)
	}
	says(all[1], false)
	if keeper.find(file) == nil {
		t.Error("one of four deleted a file")
	}
	says(all[2], false)
	if keeper.find(file) != nil {
		t.Error("half of the members have deleted the message, and the file is kept")
	}
	says(all[3], true) // Cy has slept
	if keeper.find(file) == nil {
		t.Error("a member that has the message cannot have its file kept")
	}
	says(all[3], false)
	if keeper.find(file) != nil {
		t.Error("nobody wants the file, and it is kept")
	}
	says(all[4], true)
	all[4].left = true
	(&announcer{drive: keeper.Drive, chat: inChat}).pruneIfDue()
	if keeper.find(file) != nil {
		t.Error("a file is kept for somebody who has left")
	}
}

// TestAStrictLimitIsForTheUserToo is for devices that keep everything in memory.
func TestAStrictLimitIsForTheUserToo(t *testing.T) {
	g, all := newGroup(t, 'a', 'b')
	all[1].Limits.Total, all[1].Limits.Strict, all[1].Limits.Small = 3000, true, 5
	startAll(all)
	g.send(all[1], 2000)
	if err := all[1].CheckSpace(900); err != nil {
		t.Errorf("there is room for a file: %v", err)
	}
	if err := all[1].CheckSpace(2000); err == nil || all[1].MaxFileSize() >= 2000 {
		t.Errorf("files take more than the limit: one of %d bytes is allowed (%v)", all[1].MaxFileSize(), err)
	}
}
