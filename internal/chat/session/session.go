// Package session holds what the parts of a chat share on one device.
//
// It is split by what each piece knows. A part (keys, outbox, contents, voting and others) gets
// the pieces that it needs in its constructor, and can touch no others. It stores and sends
// nothing itself, but adds to the output of the turn.
//
// Only package chat has the Owner. With it, it sets the time for each input, follows the
// connections and the log, and takes the output when all parts have done their work.
package session

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Session lists the pieces of one chat on this device, for whoever puts its parts together. Each
// uses only those above it.
type Session struct {
	Facts    *Facts    // the time, the settled state, what is pending, and the stored log
	Turn     *Turn     // what this turn stores and shows
	Verifier *Verifier // checks the signatures of events
	Roster   *Roster   // who is and was in the chat, under which name and with which rights
	Status   *Status   // stops this device in the chat, or lets it go on
	Reads    *Reads    // how far the members have the chat, and have read it
	Peers    *Peers    // who is connected, and the frames for them
	Hosts    *Hosts    // who hosts, and this device's part in the council
}

// New returns the session of a chat in the given state, without any connection, and its Owner.
func New(cfg Config, now demes.Now, state *ledger.State) (*Session, Owner) {
	facts := newFacts(cfg, now, state)
	out := &Turn{facts: facts}
	roster := &Roster{facts: facts, out: out, devices: map[demes.DeviceID]*wire.KnownDevice{}, excluded: &wire.Exclusions{}}
	reads := &Reads{facts: facts, out: out, roster: roster, marks: newMarks()}
	peers := &Peers{
		facts: facts, out: out, roster: roster, reads: reads,
		all: map[demes.DeviceID]*Peer{}, power: power{own: &wire.Power{}},
	}
	hosts := &Hosts{
		facts: facts, out: out, roster: roster, peers: peers,
		onlineByHost: map[demes.DeviceID]bool{}, asleepByHost: map[demes.DeviceID]bool{},
	}
	s := &Session{facts, out, &Verifier{facts: facts}, roster, &Status{facts: facts, out: out, roster: roster}, reads, peers, hosts}
	return s, Owner{s}
}

// Earlier returns the earlier of two times, of which 0 means never.
func Earlier(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// TimeOf returns the UTC time of a Unix time in ms.
func TimeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
