package chat

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

var errUnreadable = errors.New("the disk does not answer")

// readFault makes one read fail, of all that the logs of a room are asked for. Those after it work again.
type readFault struct {
	left int         // reads until the one that fails; 0: none will
	hit  journal.Log // the disk on which it failed, until its chat is opened again
	done bool        // it has failed
}

// failingLog is a disk with a readFault.
type failingLog struct {
	disk  journal.Log
	fault *readFault
}

func (l failingLog) fails() bool {
	f := l.fault
	if f.left == 0 {
		return false
	}
	f.left--
	if f.left == 0 {
		f.hit, f.done = l.disk, true
	}
	return f.done
}

func (l failingLog) Settled(chat demes.ChatID, from uint64, maxBytes int) ([]journal.Entry, error) {
	if l.fails() {
		return nil, errUnreadable
	}
	return l.disk.Settled(chat, from, maxBytes)
}

func (l failingLog) From(chat demes.ChatID, from uint64, limit int) ([]journal.Entry, error) {
	if l.fails() {
		return nil, errUnreadable
	}
	return l.disk.From(chat, from, limit)
}

func (l failingLog) Event(chat demes.ChatID, event demes.EventID) (journal.Entry, bool, error) {
	if l.fails() {
		return journal.Entry{}, false, errUnreadable
	}
	return l.disk.Event(chat, event)
}

func (l failingLog) Expiring(chat demes.ChatID, untilMs int64, limit int) ([]demes.EventID, int64, error) {
	if l.fails() {
		return nil, 0, errUnreadable
	}
	return l.disk.Expiring(chat, untilMs, limit)
}

func (l failingLog) Amends(chat demes.ChatID, targets []demes.EventID) ([]journal.Entry, error) {
	if l.fails() {
		return nil, errUnreadable
	}
	return l.disk.Amends(chat, targets)
}

// faultyRoom is a room in which the n-th read of a scene fails. It opens that chat again, as a node does.
type faultyRoom struct {
	*room
	fault     *readFault
	n         int
	texts     map[demes.EventID]string // what everybody has to show in the end
	clearedBy *guest                   // it has to show the same messages without their texts
}

// begin ends the preparations of a scene: the reads count from here.
func (r *faultyRoom) begin() { r.fault.left = r.n }

// stores has a guest write a message, which is on its disk afterwards.
func (r *faultyRoom) stores(by *guest, text string) {
	r.texts[r.writes(by, text)] = text
}

// refused reports whether a call has failed. It must have if the read failed in it, and only then.
func (r *faultyRoom) refused(err error) bool {
	r.t.Helper()
	if failed := r.fault.hit != nil; errors.Is(err, errUnreadable) != failed || !failed && err != nil {
		r.t.Fatalf("a read has failed: %v; the call returns %v", failed, err)
	}
	return err != nil
}

// insists has a guest's user do something, and once more if the chat stopped before that was stored.
func (r *faultyRoom) insists(g *guest, do func(*Chat) error) {
	r.t.Helper()
	c := g.chat
	err := do(c.At(r.clock()))
	g.turn()
	if g.chat != c {
		err = do(g.chat.At(r.clock()))
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.pump()
}

// watch looks at each output. After the failed read it must be the error, whatever happens next.
func (r *faultyRoom) watch(g *guest, out session.Output) {
	if r.fault.hit != journal.Log(g.disk) {
		if out.Err != nil {
			r.t.Fatalf("%s stops though its disk works: %v", g.Name, out.Err)
		}
		return
	}
	onlyError := func(when string, out session.Output) {
		if !errors.Is(out.Err, errUnreadable) || !errors.Is(out.Err, session.ErrStore) || !reflect.DeepEqual(out, session.Output{Err: out.Err}) {
			r.t.Fatalf("%s, the output of %s is %+v; want the error and nothing else", when, g.Name, out)
		}
	}
	onlyError("after the failed read", out)
	c, other := g.chat, r.others(g)[0]
	for i, input := range []func(){
		c.Advance,
		func() { _, _ = c.At(r.clock()).outbox.SendText("never stored", nil, "") },
		func() { _ = other.tells(g, &wire.Frame{Kind: &wire.Frame_Have{Have: &wire.Have{}}}) },
		func() { c.Tick(demes.Now{Mono: r.now + hour, Wall: r.clock().Wall + hour}) },
	} {
		input()
		out, _ := c.Output()
		onlyError(fmt.Sprintf("after %d further inputs", i+1), out)
	}
	r.reopen(g)
}

// reopen goes on with a guest's chat as it is stored, and with the connections that it had.
func (r *faultyRoom) reopen(g *guest) {
	r.fault.hit = nil
	with := slices.DeleteFunc(r.others(g), func(other *guest) bool { return !other.chat.peers.IsConnected(g.ID) })
	g.restarts()
	if last := g.disk.Entries[len(g.disk.Entries)-1]; g.chat.facts.State().Head.Hash != last.Hash || g.chat.facts.FatalError() != nil {
		r.t.Fatalf("%s has stored entry %d, and does not go on from there\n%s", g.Name, last.Index, r.room)
	}
	for _, other := range with {
		other.chat.links.Disconnected(r.clock(), g.ID)
		other.chat.links.Connected(r.clock(), g.ID)
		g.chat.links.Connected(r.clock(), other.ID)
	}
}

// hasLostNothing waits until everybody shows all that was written, once, and nothing else.
func (r *faultyRoom) hasLostNothing() {
	r.t.Helper()
	r.fault.left = 0
	r.pump()
	shown := func(g *guest) map[demes.EventID]string {
		texts := map[demes.EventID]string{}
		for _, entry := range g.disk.Entries {
			if entry.Position != 0 {
				texts[entry.Event.ID] += g.shows(entry.Event.ID).Text
			}
		}
		return texts
	}
	for _, g := range r.guests {
		want := maps.Clone(r.texts)
		if g == r.clearedBy {
			for id := range want {
				want[id] = ""
			}
		}
		if !r.until(60_000, func() bool { return maps.Equal(shown(g), want) }) {
			r.t.Fatalf("%s shows %v, want %v\n%s", g.Name, shown(g), want, r.room)
		}
	}
	r.goesOn()
}

// TestAFailedReadStopsTheTurn plays each scene once for every read in it, and has that read fail. Nothing
// may be stored, sent or shown that rests on the missing answer (session.Output.Err).
func TestAFailedReadStopsTheTurn(t *testing.T) {
	longtest.Only(t)
	prepared := newRoom(t, 2)
	host, other := prepared.host(), prepared.backup()
	edited := prepared.says(other, "a draft")
	prepared.done(other, other.chat.At(prepared.clock()).outbox.Edit(edited, "edited"))
	prepared.done(host, host.chat.At(prepared.clock()).metadata.Retitle("another title"))
	texts := map[demes.EventID]string{edited: "edited", prepared.says(host, "kept"): "kept"}

	for _, scene := range []struct {
		name string
		play func(r *faultyRoom, host, g *guest)
	}{
		{"open after a restart", func(r *faultyRoom, _, g *guest) {
			r.loses(g)
			r.stores(g, "not sent yet")
			r.begin()
			if c, err := Open(g.config(), r.clock(), g.disk.Load()); r.refused(err) {
				r.reopen(g)
			} else {
				g.chat = c
			}
			r.finds(g)
		}},
		{"inherit", func(r *faultyRoom, host, g *guest) {
			r.loses(g)
			r.stores(g, "not sent yet")
			r.begin()
			if c, err := Enter(g.config(), r.clock(), r.base(host), nil); r.refused(err) {
				r.reopen(g)
			} else {
				g.chat = c
				if !r.refused(c.CheckRemnant(g.disk.Load())) {
					r.refused(c.Inherit(g.disk.Load(), true))
				}
			}
			r.pump()
			r.finds(g)
		}},
		{"answer a fetch", func(r *faultyRoom, host, g *guest) {
			r.loses(g)
			r.stores(host, "while one is away")
			r.begin()
			r.finds(g)
			r.run(2_000)
			for _, history := range []bool{false, true} {
				_ = g.tells(host, &wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: g.chat.facts.Log().First(), History: history}}})
				r.pump()
			}
		}},
		{"roll back", func(r *faultyRoom, host, g *guest) {
			r.loses(g)
			r.stores(host, "settled on one side")
			r.guests = []*guest{g}
			r.run(2_000)
			r.continues(g, host)
			r.stores(g, "settled on the other side")
			r.guests = []*guest{host, g}
			r.begin()
			r.finds(g)
			if !r.until(120_000, func() bool { return host.chat.facts.State().Head == g.chat.facts.State().Head }) {
				r.t.Fatalf("they do not find together\n%s", r.room)
			}
		}},
		{"supply contents", func(r *faultyRoom, host, g *guest) {
			r.loses(g)
			r.stores(host, "under keys that one has lost")
			clear(g.disk.Secrets)
			g.restarts()
			r.begin()
			r.finds(g)
			if !r.until(20_000, func() bool { return len(g.disk.Contents) == len(host.disk.Contents) }) {
				r.t.Fatalf("the contents are not supplied\n%s", r.room)
			}
		}},
		{"show contents", func(r *faultyRoom, _, g *guest) {
			r.begin()
			for _, entry := range g.disk.Entries {
				if entry.Position != 0 {
					g.shows(entry.Event.ID)
				}
			}
			for range g.chat.changes.Between(0, g.chat.facts.State().Head.Index) {
			}
		}},
		{"delete here and clear", func(r *faultyRoom, _, g *guest) {
			r.begin()
			r.insists(g, func(c *Chat) error { return c.contents.DeleteHere(edited) })
			r.insists(g, func(c *Chat) error { return c.contents.Clear() })
			r.run(1_000)
			r.clearedBy = g
		}},
		{"delete and expire", func(r *faultyRoom, _, g *guest) {
			r.setsTimer(5)
			r.texts[r.says(g, "for a moment")], r.texts[edited] = "", ""
			r.begin()
			r.insists(g, func(c *Chat) error { return c.outbox.Delete(edited) })
			r.run(6_000)
		}},
		{"make a remnant", func(r *faultyRoom, _, g *guest) {
			want, _ := Remnant(g.disk.Load(), g.disk, g.ID)
			r.begin()
			got, err := Remnant(g.disk.Load(), g.config().Log, g.ID)
			if r.refused(err) {
				want = nil
				r.reopen(g)
			}
			if !reflect.DeepEqual(got, want) {
				r.t.Errorf("the remnant is %+v, want %+v", got, want)
			}
		}},
	} {
		t.Run(scene.name, func(t *testing.T) {
			n := 0
			defer func() { t.Logf("it ended with read %d", n) }()
			for reached := true; reached && !t.Failed(); {
				n++
				fault := &readFault{}
				prepared.log = func(disk journal.Log) journal.Log { return failingLog{disk, fault} }
				r := &faultyRoom{room: prepared.reopened(t), fault: fault, n: n, texts: maps.Clone(texts)}
				r.asked = r.watch
				r.run(1_000)
				scene.play(r, r.host(), r.backup())
				r.hasLostNothing()
				reached = fault.done
			}
			if n == 1 && !t.Failed() {
				t.Error("the scene reads nothing")
			}
		})
	}
}
