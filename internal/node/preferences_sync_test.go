package node_test

import (
	"bytes"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// frameLog keeps the frames that a node gets.
type frameLog struct {
	mu  sync.Mutex
	all []*wire.Frame
}

type frameLogger struct {
	node.Handler
	log *frameLog
}

func (h frameLogger) Frame(from demes.DeviceID, raw []byte) {
	if f := (&wire.Frame{}); wire.Unmarshal(raw, f) == nil {
		h.log.mu.Lock()
		h.log.all = append(h.log.all, f)
		h.log.mu.Unlock()
	}
	h.Handler.Frame(from, raw)
}

// logFrames restarts a node with a log of its frames.
func (p *party) logFrames() *frameLog {
	log := &frameLog{}
	wrapped(func(h node.Handler) node.Handler { return frameLogger{h, log} })(&p.config)
	p.restart()
	return log
}

func (l *frameLog) count(which func(*wire.Frame) bool) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.all {
		if which(f) {
			n++
		}
	}
	return n
}

func isDesk(f *wire.Frame) bool { return f.GetAccountSync() != nil }

func (p *party) keeps(id demes.ChatID, change demes.DeskChange) {
	p.w.t.Helper()
	_, err := p.SetDesk(p.w.t.Context(), id, change)
	p.ok(err)
}

func (w *world) deskIs(id demes.ChatID, what string, holds func(demes.DeskView) bool, all ...*party) {
	w.t.Helper()
	for _, p := range all {
		w.until(p.name+" has "+what, func() bool { return holds(p.chat(id).Desk) })
	}
}

func (p *party) starred() (texts []string) {
	hits, err := p.Starred(p.w.t.Context(), demes.ChatID{})
	p.ok(err)
	for _, hit := range hits {
		texts = append(texts, hit.Snippet)
	}
	return texts
}

func TestADeskFollowsItsPerson(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		annGets := ann.logFrames()
		until := time.Now().Add(8 * time.Hour)
		bo.keeps(id, demes.DeskChange{Pinned: new(true), MutedUntil: &until, Draft: new("first")})
		laptop := w.secondDevice(bo, id)
		w.deskIs(id, "what was kept before it came", func(d demes.DeskView) bool {
			return d.Pinned && d.MutedUntil != nil && d.MutedUntil.Equal(until) && d.Draft == "first"
		}, laptop)

		laptop.close()
		bo.keeps(id, demes.DeskChange{Archived: new(true), Draft: new("earlier")})
		bo.close()
		time.Sleep(time.Second)
		laptop.open()
		laptop.keeps(id, demes.DeskChange{Notify: new(demes.NotifyMentions), MarkedUnread: new(true), Draft: new("later")})
		bo.open()
		w.deskIs(id, "both changes, and the later draft", func(d demes.DeskView) bool {
			return d.Archived && !d.Pinned && d.Notify == demes.NotifyMentions && d.MarkedUnread && d.Draft == "later"
		}, bo, laptop)

		bo.revoke(laptop.device())
		bo.keeps(id, demes.DeskChange{Draft: new("not for the thief"), Pinned: new(true)})
		time.Sleep(10 * time.Second)
		if d := laptop.chat(id).Desk; d.Pinned || d.Draft != "later" {
			t.Errorf("a revoked device has got %+v", d)
		}
		if n := annGets.count(isDesk); n > 0 {
			t.Errorf("Ann has got %d frames about Bo's desk", n)
		}
	})
}

func TestADraftTravelsEncryptedAfterAPauseAndWakesNobody(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		ann, id := diary(t)
		w := ann.w
		phone := w.secondDevice(ann, id)
		gets := phone.logFrames()
		wantQuiet := func(when string, do func()) {
			t.Helper()
			time.Sleep(10 * time.Second)
			before := gets.count(isDesk)
			do()
			if gets.count(isDesk) != before {
				t.Errorf("%s, the phone gets %d frames about the desk", when, gets.count(isDesk)-before)
			}
		}
		const text = "a secret draft"
		wantQuiet("while Ann types", func() {
			for n := range len(text) {
				ann.keeps(id, demes.DeskChange{Draft: new(text[:n+1])})
				time.Sleep(time.Second)
			}
		})
		w.deskIs(id, "the draft", func(d demes.DeskView) bool { return d.Draft == text }, phone)
		if gets.count(func(f *wire.Frame) bool { return bytes.Contains(wire.Marshal(f), []byte("secret")) }) > 0 {
			t.Error("the keys of the connection open the draft")
		}
		wantQuiet("while nothing changes", func() { time.Sleep(time.Minute) })

		phone.ok(phone.SetPower(demes.Power{Mode: demes.PowerAsleep}))
		wantQuiet("while it sleeps", func() {
			ann.keeps(id, demes.DeskChange{Draft: new("another")})
			time.Sleep(time.Minute)
		})
		phone.ok(phone.SetPower(demes.Power{Mode: demes.PowerAwake}))
		w.deskIs(id, "the draft after waking", func(d demes.DeskView) bool { return d.Draft == "another" }, phone)
		phone.ok(phone.SetPower(demes.Power{Mode: demes.PowerAsleep}))
		time.Sleep(time.Second)
		ann.keeps(id, demes.DeskChange{Notify: new(demes.NotifyNone)})
		w.deskIs(id, "the mute while it sleeps", func(d demes.DeskView) bool { return d.Notify == demes.NotifyNone }, phone)
	})
}

func TestAMarkAsUnreadKeepsTheReceiptAndEndsByReadingOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		ann.say(id, "one")
		ann.say(id, "two")
		w.settled(id, 2, all...)
		bo.ok(bo.MarkRead(ctx, id, 1))
		bo.keeps(id, demes.DeskChange{MarkedUnread: new(true)})
		bo.ok(bo.MarkRead(ctx, id, 1))
		w.until("Ann has the receipt", func() bool { return ann.memberOf(id, bo.device()).Read == 1 })
		if d := bo.chat(id).Desk; !d.MarkedUnread || d.Read != 1 {
			t.Errorf("marked as unread, the desk is %+v", d)
		}
		bo.ok(bo.MarkRead(ctx, id, 2))
		if bo.chat(id).Desk.MarkedUnread {
			t.Error("the mark stays after reading on")
		}
	})
}

func TestAStarFollowsItsPersonAndGoesWithItsMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, id := diary(t)
		w, ctx := ann.w, t.Context()
		laptop := w.secondDevice(ann, id)
		star := func(text string) demes.EventID {
			message := ann.writes(id, text)
			ann.ok(ann.Star(ctx, id, message, true))
			time.Sleep(time.Second)
			return message
		}
		want := func(texts ...string) {
			t.Helper()
			for _, p := range []*party{ann, laptop} {
				w.until(p.name+" lists the stars", func() bool { return slices.Equal(p.starred(), texts) && p.chat(id).Desk.Stars == len(texts) })
			}
		}
		cleared, deleted, unstarred := star("quack"), star("honk"), star("moo")
		want("moo", "honk", "quack")
		if v, err := laptop.FindMessage(ctx, id, cleared); err != nil || !v.Starred {
			t.Errorf("the laptop shows %+v, %v", v, err)
		}
		laptop.ok(laptop.Star(ctx, id, unstarred, false))
		laptop.close()
		ann.ok(ann.DeleteMessage(ctx, id, deleted))
		wantCode(t, ann.Star(ctx, id, deleted, true), demes.CodeUnknownMessage, "")
		laptop.open()
		want("quack")
		ann.ok(ann.SetSettings(ctx, id, demes.SettingsChange{DisappearAfterS: new(int64(60))}))
		time.Sleep(time.Second)
		expired := star("baa")
		want("baa", "quack")
		time.Sleep(time.Minute)
		want("quack")
		for _, p := range []*party{ann, laptop} {
			p.ok(p.ClearHistory(ctx, id))
		}
		want()
		for _, p := range []*party{ann, laptop} {
			stored, _ := p.store.Value(storekey.StoredProfile("desk " + id.String()))
			for _, message := range []demes.EventID{cleared, deleted, unstarred, expired} {
				if bytes.Contains(stored, []byte(message.String())) {
					t.Errorf("%s still stores %s", p.name, stored)
				}
			}
		}
	})
}

func TestHiddenReadMarksReachOnlyOwnDevices(t *testing.T) {
	longtest.OrRace(t)
	for _, host := range []string{"Ann", "Bo"} {
		synctest.Test(t, func(t *testing.T) {
			w, ctx := newWorld(t), t.Context()
			id, all := w.group("Ann", "Bo")
			ann, bo := all[0], all[1]
			annGets := ann.logFrames()
			bo.ok(bo.SetPrivacy(ctx, demes.PrivacyChange{HideRead: new(true)}))
			laptop := w.secondDevice(bo, id)
			if !laptop.Privacy().HideRead {
				t.Error("a new device does not hide")
			}
			to := map[string]*party{"Ann": ann, "Bo": bo}[host]
			w.until(host+" hosts", func() bool {
				now := ann.chat(id).Host
				if now != nil && now.Device != to.device().String() {
					_ = ann.Handover(ctx, id, new(to.device())) // it is tried again
					time.Sleep(time.Second)
				}
				return now != nil && now.Device == to.device().String()
			})
			bo.say(id, "one")
			bo.say(id, "two")
			w.settled(id, 2, ann, bo, laptop)
			laptop.ok(laptop.MarkRead(ctx, id, 1))
			w.deskIs(id, "the read mark", func(d demes.DeskView) bool { return d.Read == 1 }, bo)

			laptop.close()
			bo.ok(bo.SetPrivacy(ctx, demes.PrivacyChange{HideRead: new(false)}))
			bo.restart()
			laptop.open()
			w.until("the laptop has the setting", func() bool { return !laptop.Privacy().HideRead })
			time.Sleep(10 * time.Second)
			tells := func(f *wire.Frame) bool {
				return f.GetMarks().GetRead()+f.GetMarks().GetOwnRead() > 0 ||
					slices.ContainsFunc(f.GetStatus().GetHeld(), func(h *wire.Held) bool { return h.GetRead() > 0 })
			}
			if n := annGets.count(tells); n > 0 {
				t.Errorf("while %s hosts, %d frames tell Ann what Bo has read in hiding", host, n)
			}
			laptop.ok(laptop.MarkRead(ctx, id, 2))
			w.until("Ann gets receipts again", func() bool { return ann.memberOf(id, bo.device()).Read == 2 })
		})
	}
}

func TestLastSeenCanBeHiddenFromOtherPeople(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		laptop := w.secondDevice(bo, id)
		boID, laptopID := bo.device(), laptop.device()
		seen := func(d demes.DeviceID) bool { return ann.memberOf(id, d).LastSeen != nil }
		time.Sleep(6 * time.Second)
		laptop.close()
		w.until("Ann has last seen the laptop", func() bool { return seen(laptopID) })
		bo.ok(bo.SetPrivacy(ctx, demes.PrivacyChange{HideLastSeen: new(true)}))
		w.until("Ann has forgotten that", func() bool { return !seen(laptopID) })
		if bo.memberOf(id, laptopID).LastSeen == nil {
			t.Error("Bo does not see when his own laptop was online")
		}
		bo.close()
		w.until("Ann misses Bo", func() bool { return ann.online(id) == 1 })
		ann.restart()
		if seen(boID) || seen(laptopID) {
			t.Error("Ann sees when Bo was online")
		}
		bo.open()
		bo.ok(bo.SetPrivacy(ctx, demes.PrivacyChange{HideLastSeen: new(false)}))
		time.Sleep(20 * time.Second)
		bo.close()
		w.until("Ann has last seen Bo again", func() bool { return seen(boID) })
	})
}

func TestASentDraftGoesOnADeviceThatWasOff(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann := all[0]
		laptop := w.secondDevice(ann, id)
		for _, c := range []struct{ sent, left string }{{"something else", "see you"}, {"see you at six", ""}} {
			ann.keeps(id, demes.DeskChange{Draft: new("see you")})
			w.deskIs(id, "both have the draft", func(d demes.DeskView) bool { return d.Draft == "see you" }, ann, laptop)
			laptop.close()
			ann.say(id, c.sent)
			w.until("Bo has it", func() bool { return all[1].reads(id, c.sent) })
			ann.close()
			laptop.open()
			w.until("the laptop has it", func() bool { return laptop.reads(id, c.sent) })
			if got := laptop.chat(id).Desk.Draft; got != c.left {
				t.Errorf("after %q the draft is %q, want %q", c.sent, got, c.left)
			}
			ann.open()
		}
	})
}
