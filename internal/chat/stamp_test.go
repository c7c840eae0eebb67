package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// A message's time begins when it settles, however long ago the entry before it was.
func TestAMessageAfterAPauseHasItsWholeTime(t *testing.T) {
	const hour = 3_600_000
	writes := func(r *room, g *guest) demes.EventID {
		id, err := g.chat.At(r.clock()).outbox.SendText("for a minute", nil, "")
		if err != nil {
			r.t.Fatal(err)
		}
		return id
	}
	for name, pause := range map[string]func(r *room) (*room, demes.EventID){
		"everybody restarts": func(r *room) (*room, demes.EventID) {
			author := r.backup()
			id := writes(r, author)
			author.turn()
			r.now += hour
			return r.reopened(r.t), id
		},
		"both sleep": func(r *room) (*room, demes.EventID) {
			host, other := r.host(), r.backup()
			host.chat.links.Disconnected(r.clock(), other.ID)
			other.chat.links.Disconnected(r.clock(), host.ID)
			r.ahead += hour // the monotonic clock stands still
			host.chat.links.Connected(r.clock(), other.ID)
			other.chat.links.Connected(r.clock(), host.ID)
			return r, writes(r, host)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t, 2)
			r.done(r.guests[0], r.guests[0].chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: 60}))
			r.run(2_000)
			r, id := pause(r)
			r.run(10_000)
			for _, g := range r.guests {
				if v := g.shows(id); v.Text != "for a minute" || v.ExpiresAt == nil || v.ExpiresAt.UnixMilli() < r.clock().Wall+45_000 {
					t.Errorf("%s shows %q, deleted %v, until %v", g.Name, v.Text, v.Deleted, v.ExpiresAt)
				}
			}
		})
	}
}

// The timer is still pending when the message is ordered.
func TestATimerThatWasSetAloneGivesItsWholeTime(t *testing.T) {
	for name, pause := range map[string]int64{"minutes": 120_000, "a night": 8 * hour} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t, 2)
			host, other := r.host(), r.backup()
			r.ahead += pause
			reconnect(r, host, other)
			if err := host.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: 60}); err != nil {
				t.Fatal(err)
			}
			id, err := host.chat.outbox.SendText("4711", nil, "")
			if err != nil {
				t.Fatal(err)
			}
			r.run(10_000)
			for _, g := range r.guests {
				if v := g.shows(id); v.Text != "4711" || v.ExpiresAt == nil || v.ExpiresAt.UnixMilli() < r.clock().Wall+45_000 {
					t.Errorf("%s shows %q, deleted %v, until %v", g.Name, v.Text, v.Deleted, v.ExpiresAt)
				}
			}
		})
	}
}

func reconnect(r *room, a, b *guest) {
	a.chat.links.Disconnected(r.clock(), b.ID)
	b.chat.links.Disconnected(r.clock(), a.ID)
	a.chat.links.Connected(r.clock(), b.ID)
	b.chat.links.Connected(r.clock(), a.ID)
}

// The other member connects again and again, and never reports its clock.
func TestAnEventGetsItsRealTimeWithoutAClockReport(t *testing.T) {
	for name, c := range map[string]struct{ pause, maxWait int64 }{"minutes": {120_000, 0}, "a night": {8 * hour, 2_000}} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t, 2)
			host, other := r.host(), r.backup()
			r.ahead += c.pause
			written, position := r.clock().Wall, host.chat.facts.State().Position
			if _, err := host.chat.At(r.clock()).outbox.SendText("no timer", nil, ""); err != nil {
				t.Fatal(err)
			}
			for ; host.chat.facts.State().Position == position; r.now += 500 {
				if waited := r.clock().Wall - written; waited > c.maxWait {
					t.Fatalf("the message has not settled after %d ms", waited)
				}
				reconnect(r, host, other)
				for host.turn() {
				}
			}
			if got := host.chat.facts.State().LogMs; got < written {
				t.Errorf("the message is dated %d ms before it was written", written-got)
			}
		})
	}
}

// The host leads for some seconds more, and an entry that it appends then would settle with that old stamp.
func TestAMessageRightAfterTheOthersHaveGoneHasItsWholeTime(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	r.setsTimer(60)
	host := r.host()
	others := r.others(host)
	for _, g := range others {
		r.loses(g)
	}
	id := r.writes(host, "4711")
	r.run(120_000)
	host.chat.links.Connected(r.clock(), others[0].ID) // so that only the host's log can win
	others[0].chat.links.Connected(r.clock(), host.ID)
	r.run(10_000)
	for _, g := range []*guest{host, others[0]} {
		if v := g.shows(id); v.Text != "4711" || v.Position == nil {
			t.Errorf("%s shows %q, deleted %v, at %v", g.Name, v.Text, v.Deleted, v.Position)
		}
	}
}
