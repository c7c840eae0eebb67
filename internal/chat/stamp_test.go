package chat

import (
	"testing"

	"github.com/demes-chat/demes"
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
