package links

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// TestALinkThatSleepsHasBeatsOnlyForAChatThatWaits has two chats with one device, of which one knows that it sleeps.
func TestALinkThatSleepsHasBeatsOnlyForAChatThatWaits(t *testing.T) {
	table := NewTable(self, func() demes.Now { return demes.Now{Mono: 1000} })
	knows, _ := newChat(table)
	other := table.Chat(demes.ChatID{8}, func() {})
	knows.SetContacts(wanted(bo))
	other.SetContacts(wanted(bo))
	table.Connected(bo, nil)
	want := func(when string, pace uint32) {
		t.Helper()
		if got := table.plan().intervals[bo]; got != pace {
			t.Errorf("%s: a beat every %d ms, want %d", when, got, pace)
		}
	}
	both := []demes.DeviceID{bo}
	other.Survey()
	knows.SetHeartbeatIntervals(wire.BeatSchedule{Others: wire.QuietBeat, Asleep: both})
	want("during a survey", wire.NoBeat)
	table.Want(bo)
	other.SetHeartbeatIntervals(wire.BeatSchedule{Interval: wire.ActiveBeat, With: both, Others: wire.SlowBeat})
	want("after a message", wire.NoBeat)
	other.SetHeartbeatIntervals(wire.BeatSchedule{Interval: wire.FastBeat, With: both, Urgent: true, Others: wire.SlowBeat})
	want("while a chat waits for its host", wire.FastBeat)
	other.SetHeartbeatIntervals(wire.BeatSchedule{Others: wire.QuietBeat})
	knows.Close()
	if got := other.heartbeatInterval(bo); got != wire.QuietBeat || len(table.asleep) != 0 {
		t.Errorf("when nobody says any more that it sleeps: a beat every %d ms", got)
	}
}

func TestOnlyAVoterThatIsAwakeLearnsThatTheHostWatches(t *testing.T) {
	c := NewTable(self, func() demes.Now { return demes.Now{} }).Chat(ducks, func() {})
	c.SetHosting(&wire.Hosting{Watched: true}, nil, nil)
	if c.hostingFor(bo).GetWatched() {
		t.Error("a member without a vote learns it")
	}
	c.SetHosting(&wire.Hosting{Watched: true}, []demes.DeviceID{bo}, nil)
	if !c.hostingFor(bo).GetWatched() {
		t.Error("a voter does not learn it")
	}
	c.SetHeartbeatIntervals(wire.BeatSchedule{Asleep: []demes.DeviceID{bo}})
	if c.hostingFor(bo).GetWatched() {
		t.Error("a sleeper learns it")
	}
}
