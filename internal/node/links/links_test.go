package links

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	self  = demes.DeviceID{1}
	bo    = demes.DeviceID{2}
	cy    = demes.DeviceID{3}
	ducks = demes.ChatID{9}
)

func newChat(t *Table) (c *Chat, woken *int) {
	woken = new(int)
	return t.Chat(ducks, func() { *woken++ }), woken
}

func wanted(devices ...demes.DeviceID) Contacts {
	c := Contacts{Addresses: map[demes.DeviceID][]string{}}
	for _, d := range devices {
		c.Addresses[d] = nil
	}
	return c
}

func hosts(host demes.DeviceID, term uint64) []*wire.Hosting {
	return []*wire.Hosting{{Chat: ducks[:], Host: host[:], Term: term}}
}

// words says what a chat is told of one device.
func words(changes []Change) string {
	var said []string
	for _, c := range changes {
		if c.Lost {
			said = append(said, "lost")
		}
		if c.Connected {
			said = append(said, "connected")
		}
		if c.IntervalMs != 0 {
			said = append(said, fmt.Sprintf("term %d", c.Hosting.GetTerm()))
		}
		if c.Latency != nil {
			said = append(said, "latency")
		}
	}
	return strings.Join(said, " ")
}

// TestAChatIsToldWhatChanged plays what happens to one contact. "ask" has the chat
// look, and compares what it is told with the next word of want.
func TestAChatIsToldWhatChanged(t *testing.T) {
	now := demes.Now{Mono: 1000}
	for _, test := range []struct{ name, does, want string }{
		{"nothing", "ask", ""},
		{"a connection", "up ask ask", "connected,"},
		{"a connection that has ended before the chat looked", "up down ask", ""},
		{"a connection that ends", "up ask down ask", "connected,lost"},
		{"another connection since", "up ask down up ask", "connected,lost connected"},
		{"another connection without the end of the first", "up ask up ask", "connected,lost connected"},
		{"ended, back and ended again", "up ask down up down ask", "connected,lost"},
		{"the first beat", "up ask beat1 ask", "connected,term 1"},
		{"a beat that says the same", "up beat1 ask beat1 ask", "connected term 1,"},
		{"a beat of another term", "up beat1 ask beat2 ask", "connected term 1,term 2"},
		{"another line", "up beat1 ask line ask", "connected term 1,term 1"},
		{"another line, without a beat", "up ask line ask", "connected,"},
		{"a beat of a device that is gone", "beat1 ask", ""},
		{"no contact any more", "up ask drop ask", "connected,lost"},
		{"a contact that is connected already", "drop up beat1 ask want ask", ",connected term 1"},
		{"a contact dropped before the chat looked", "up drop ask", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			table := NewTable(self, func() demes.Now { return now })
			c, _ := newChat(table)
			c.SetContacts(wanted(bo))
			var got []string
			for _, word := range strings.Fields(test.does) {
				switch word {
				case "ask":
					got = append(got, words(c.Changes()))
				case "up":
					table.Connected(bo, nil)
				case "down":
					table.Disconnected(bo)
				case "beat1":
					table.Beat(bo, wire.FastBeat, hosts(bo, 1))
				case "beat2":
					table.Beat(bo, wire.FastBeat, hosts(bo, 2))
				case "line":
					next := wanted(bo)
					next.Line = 1
					c.SetContacts(next)
				case "drop":
					c.SetContacts(wanted(cy))
				case "want":
					c.SetContacts(wanted(bo, cy))
				}
			}
			if said := strings.Join(got, ","); said != test.want {
				t.Errorf("%s: the chat was told %q, want %q", test.does, said, test.want)
			}
		})
	}
}

// TestAChatKnowsWhoIsConnected lets devices come and go and contacts change at random:
// after each look, what the chat was told adds up to what the table holds.
func TestAChatKnowsWhoIsConnected(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		table := NewTable(self, func() demes.Now { return demes.Now{Mono: 1000} })
		c, woken := newChat(table)
		told := map[demes.DeviceID]bool{}
		for step := range 100 {
			d := demes.DeviceID{byte(2 + random.IntN(3))}
			switch random.IntN(4) {
			case 0:
				table.Connected(d, nil)
			case 1:
				table.Disconnected(d)
			case 2:
				c.SetContacts(wanted(d, demes.DeviceID{byte(2 + random.IntN(3))}))
			case 3:
				before := *woken
				*woken = 0
				for _, change := range c.Changes() {
					if before == 0 {
						t.Fatalf("seed %d, step %d: %+v was not worth waking the chat", seed, step, change)
					}
					if change.Lost {
						if !told[change.Device] {
							t.Fatalf("seed %d, step %d: lost %v, which the chat did not know", seed, step, change.Device)
						}
						delete(told, change.Device)
					}
					if change.Connected {
						if told[change.Device] {
							t.Fatalf("seed %d, step %d: connected %v again", seed, step, change.Device)
						}
						told[change.Device] = true
					}
				}
				if up := c.Connected(); fmt.Sprint(up) != fmt.Sprint(told) {
					t.Fatalf("seed %d, step %d: the chat was told of %v, connected are %v", seed, step, told, up)
				}
			}
		}
	}
}

// TestOnlyTheCouncilsBeatsAreCounted has one device on the council of a chat and one
// that is only a member.
func TestOnlyTheCouncilsBeatsAreCounted(t *testing.T) {
	now := demes.Now{Mono: 1000}
	table := NewTable(self, func() demes.Now { return now })
	c, woken := newChat(table)
	c.SetContacts(wanted(bo, cy))
	c.SetHosting(nil, []demes.DeviceID{self, bo}, nil)
	c.SetHeartbeatIntervals(wire.BeatSchedule{Interval: wire.FastBeat, With: []demes.DeviceID{bo}, Others: wire.SlowBeat})
	for _, d := range []demes.DeviceID{bo, cy} {
		table.Connected(d, nil)
		table.Beat(d, wire.FastBeat, nil)
	}
	c.Changes()
	*woken = 0
	for range maxBeats + 1 {
		now.Mono += wire.FastBeat
		table.Beat(bo, wire.FastBeat, nil)
		table.Beat(cy, wire.FastBeat, nil)
	}
	beats := c.Beats()
	if len(beats) != maxBeats || beats[0].At != 1000+2*wire.FastBeat || beats[0].From != bo {
		t.Errorf("%d beats, the first %+v; want the last %d of the council", len(beats), beats[0], maxBeats)
	}
	if *woken != 0 || len(c.Changes()) != 0 {
		t.Errorf("beats that say nothing new woke the chat %d times", *woken)
	}
}

// TestAQuietChatKeepsItsPace lets another chat of the same two devices be busy: it must not
// make this one look more often.
func TestAQuietChatKeepsItsPace(t *testing.T) {
	now := demes.Now{Mono: 1000}
	table := NewTable(self, func() demes.Now { return now })
	quiet, _ := newChat(table)
	busy := table.Chat(demes.ChatID{8}, func() {})
	for c, every := range map[*Chat]uint32{quiet: wire.SlowBeat, busy: wire.ActiveBeat} {
		c.SetContacts(wanted(bo))
		c.SetHosting(nil, []demes.DeviceID{self, bo}, nil)
		c.SetHeartbeatIntervals(wire.BeatSchedule{Others: every})
	}
	table.Connected(bo, nil)
	quiet.Changes()
	busy.Changes()
	if pace := table.plan().intervals[bo]; pace != wire.ActiveBeat {
		t.Fatalf("the beats are every %d ms", pace)
	}
	for range 2*wire.SlowBeat/wire.ActiveBeat + 1 {
		table.Beat(bo, wire.ActiveBeat, nil)
		now.Mono += wire.ActiveBeat
	}
	for c, want := range map[*Chat]struct{ beats, interval int }{quiet: {3, wire.SlowBeat}, busy: {2*wire.SlowBeat/wire.ActiveBeat + 1, wire.ActiveBeat}} {
		if got := c.Beats(); len(got) != want.beats || got[0].IntervalMs != uint32(want.interval) {
			t.Errorf("got %d beats, the first %+v; want %d every %d ms", len(got), got[0], want.beats, want.interval)
		}
	}
}

// TestAChatLearnsWhereItsKeepersAre: members say it themselves, in an event.
func TestAChatLearnsWhereItsKeepersAre(t *testing.T) {
	table := NewTable(self, func() demes.Now { return demes.Now{Mono: 1000} })
	c, woken := newChat(table)
	contacts := wanted(bo, cy)
	contacts.Keepers = map[demes.DeviceID]bool{cy: true}
	c.SetContacts(contacts)
	for _, d := range []demes.DeviceID{bo, cy} {
		table.Connected(d, []string{"/ip4/5.0.0.1/tcp/1"})
	}
	c.Changes()
	*woken = 0
	table.Found(bo, []string{"/ip4/5.0.0.2/tcp/1"})
	if *woken != 0 {
		t.Errorf("a member's address woke the chat")
	}
	table.Found(cy, []string{"/ip4/5.0.0.3/tcp/1"})
	if changes := c.Changes(); len(changes) != 1 || changes[0].Device != cy || strings.Join(changes[0].Addresses, " ") != "/ip4/5.0.0.3/tcp/1" {
		t.Errorf("the chat is told %+v, want where the keeper is", changes)
	}
}
