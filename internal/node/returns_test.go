package node_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/storekey"
)

// imports starts a new device with an exported account.
func (w *world) imports(file []byte, name string) *party {
	w.t.Helper()
	fresh := journaltest.NewMemoryStore()
	if err := importInto(fresh, file, exportPassphrase); err != nil {
		w.t.Fatal(err)
	}
	p := w.add(name, func(c *node.Config) { c.Store, c.Name = fresh, "" })
	p.store = fresh
	return p
}

func (p *party) exports() []byte {
	p.w.t.Helper()
	file, err := p.ExportAccount(context.Background(), exportPassphrase)
	if err != nil {
		p.w.t.Fatal(err)
	}
	return file
}

func TestAnImportedAccountReturnsToItsChats(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo", "Cy")
		ann, bo := all[0], all[1]
		w.say(bo, id, "one")
		w.settled(id, 1, all...)
		file := ann.exports()
		ann.kill()
		laptop := w.imports(file, "Ann's new laptop")
		w.shows(laptop, id, "one")
		w.say(laptop, id, "here I am")
		w.shows(bo, id, "one", "here I am")
	})
}

// returns is how a device shows the only chat that it is coming back into.
func (p *party) returns() demes.JoinView {
	p.w.t.Helper()
	all := p.Returns(context.Background())
	if len(all) != 1 {
		p.w.t.Fatalf("%s comes back into %d chats, want 1: %+v", p.name, len(all), all)
	}
	return all[0]
}

// TestAReturnWaitsForAnyMember imports an account in the night, when nobody is there.
func TestAReturnWaitsForAnyMember(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo", "Cy")
		file := all[0].exports()
		for _, p := range all {
			p.close()
		}
		laptop := w.imports(file, "Ann's new laptop")
		time.Sleep(9 * time.Hour)
		if v := laptop.returns(); v.Title != "Ducks" || v.State != demes.JoinConnecting || v.Waits != "1 of Bo, Cy" || v.Problem != nil {
			t.Errorf("while nobody is there: %+v, %v", v, v.Problem)
		}
		laptop.close()
		laptop.open()
		all[1].open()
		time.Sleep(2 * time.Minute)
		if v := laptop.returns(); v.State != demes.JoinWaiting || !strings.Contains(v.Waits, "Cy") {
			t.Errorf("while Bo alone is there: %+v, %v", v, v.Problem)
		}
		all[2].open()
		time.Sleep(2 * time.Minute)
		if left := laptop.Returns(t.Context()); len(left) != 0 || laptop.online(id) != 3 {
			t.Errorf("when Cy is there, too: %+v\n%s", left, w)
		}
	})
}

func TestWhoIsNoMemberAnyMoreDoesNotReturn(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo", "Cy", "Di")
		di := all[3]
		file := di.exports()
		if err := all[0].RemoveMember(t.Context(), id, di.device()); err != nil {
			t.Fatal(err)
		}
		w.until("Di is out", func() bool { return di.chat(id).Phase == demes.PhaseRemoved })
		laptop := w.imports(file, "Di's new laptop")
		time.Sleep(3 * time.Minute)
		wantJoin(t, "who was removed", laptop.returns(), demes.JoinRefused, "You are no longer a member")
		if knocks := all[0].chat(id).Knocks; len(knocks) != 0 {
			t.Errorf("the members are asked to let Di in: %+v", knocks)
		}
		if err := laptop.LeaveChat(t.Context(), id); err != nil {
			t.Errorf("Di takes the chat off the list: %v", err)
		}
		laptop.close()
		laptop.open()
		if left := laptop.Returns(t.Context()); len(left) != 0 {
			t.Errorf("it is on the list again: %+v", left)
		}
	})
}

func TestAChatOfOneReturnsOnlyFromTheOldDevice(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ann := w.add("Ann")
		v, err := ann.FoundLive(t.Context(), "My notes")
		if err != nil {
			t.Fatal(err)
		}
		file := ann.exports()
		ann.close()
		laptop := w.imports(file, "Ann's new laptop")
		time.Sleep(2 * time.Minute)
		wantJoin(t, "without the old device", laptop.returns(), demes.JoinConnecting, "If that device is lost, so is the chat")
		ann.open()
		time.Sleep(2 * time.Minute)
		if got := laptop.online(parse(v.ID)); got != 2 {
			t.Errorf("%d devices are online in it after the old one came, want 2", got)
		}
	})
}

func TestAnImportBesideTheOldDeviceIsASecondOne(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		w.say(bo, id, "one")
		w.settled(id, 1, all...)
		laptop := w.imports(ann.exports(), "Ann's laptop")
		w.shows(laptop, id, "one")
		w.say(laptop, id, "from the laptop")
		w.settled(id, 2, ann, bo, laptop)
		w.say(ann, id, "from the old device")
		w.settled(id, 3, ann, bo, laptop)
		for _, p := range []*party{ann, bo, laptop} {
			w.shows(p, id, "one", "from the laptop", "from the old device")
		}
	})
}

// TestTheOtherOfTwoLetsAReturnIn imports the account of a lost device into a chat of
// two. Nothing settles there before the other one goes on without that device: it was
// the host, or the host has restarted and may not write before it has met somebody.
func TestTheOtherOfTwoLetsAReturnIn(t *testing.T) {
	longtest.Only(t)
	for _, lostHost := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			id, all := w.group("Ann", "Bo")
			lost, others := w.host(id, all...)
			other := others[0]
			if !lostHost {
				lost, other = other, lost
			}
			file := lost.exports()
			lost.kill()
			other.close()
			other.open()
			laptop := w.imports(file, "new laptop")
			time.Sleep(time.Minute)
			wantJoin(t, "while the other waits, too", laptop.returns(), demes.JoinWaiting, "ask a member of this chat to go on without it")
			if v := other.chat(id); v.WaitingText != lost.name || len(v.CanContinue) != 1 {
				t.Errorf("%s waits for %q, and can go on without %v", other.name, v.WaitingText, v.CanContinue)
			}
			if err := other.ContinueChat(t.Context(), id, []demes.DeviceID{deviceIn(t, other.chat(id).CanContinue)}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Minute)
			if left := laptop.Returns(t.Context()); len(left) != 0 || laptop.online(id) != 2 {
				t.Errorf("after the other went on: %+v\n%s", left, w)
			}
		})
	}
}

// deviceIn is the only device of a list.
func deviceIn(t *testing.T, peers []demes.Peer) demes.DeviceID {
	t.Helper()
	if len(peers) != 1 {
		t.Fatalf("%d devices, want 1", len(peers))
	}
	d, err := demes.ParseDeviceID(peers[0].Device)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestAChatThatBrokeReturnsOnAnotherDevice(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo", "Cy")
		ann := all[0]
		ann.close()
		ann.store.Reopen()
		if err := ann.store.Commit([]*journal.Batch{{Chat: id, Put: []journal.Put{{Key: storekey.StoredChat("tree"), Data: []byte("damaged")}}}}); err != nil {
			t.Fatal(err)
		}
		ann.open()
		if v := ann.chat(id); v.Problem == nil {
			t.Fatalf("the chat opens all the same: %+v", v)
		}
		laptop := w.imports(ann.exports(), "Ann's laptop")
		w.until("Ann's laptop is in the chat", func() bool { return len(laptop.Returns(t.Context())) == 0 && laptop.online(id) >= 3 })
	})
}
