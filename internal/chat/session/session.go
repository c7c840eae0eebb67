// Package session holds the state that the components of a chat share on one device.
//
// The state is split by subject. A component (keys, outbox, contents, voting and others) receives the pieces that
// it needs in its constructor and cannot reach the others. It performs no I/O itself, but adds to the output of
// the current turn (one iteration of the chat's event loop).
//
// Only package chat holds the Owner. It uses it to set the time for each input, to track connections and the log,
// and to drain the output once all components have run.
package session

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Session bundles the shared state of one chat on this device, for the code that wires up its components. Each
// field depends only on the fields above it.
type Session struct {
	Facts    *Facts    // the time, the settled state, the pending events and the stored log
	Turn     *Turn     // the writes and notices of the current turn
	Verifier *Verifier // verifies event signatures
	Roster   *Roster   // current and former members, with their names and rights
	Status   *Status   // halts or enables this device in the chat
	Reads    *Reads    // delivery and read receipts of the members
	Peers    *Peers    // connected devices, and the frames queued for them
	Hosts    *Hosts    // the current host, and this device's Raft state
}

// New returns a Session, the data that a chat's components share, starting from the given replicated state with no
// peers connected. It also returns an Owner, the handle through which the chat's event loop sets the time, tracks
// connections and collects queued I/O.
func New(cfg Config, now demes.Now, state *ledger.State) (*Session, Owner) {
	facts := newFacts(cfg, now, state)
	out := &Turn{facts: facts}
	roster := &Roster{facts: facts, out: out, devices: map[demes.DeviceID]*wire.KnownDevice{}, leavers: map[demes.DeviceID]bool{}, excluded: &wire.Exclusions{}}
	reads := &Reads{facts: facts, out: out, roster: roster, marks: newMarks()}
	peers := &Peers{
		facts: facts, out: out, roster: roster, reads: reads,
		all: map[demes.DeviceID]*Peer{}, power: power{own: &wire.Power{}}, attendance: Attendance{facts: facts, out: out},
	}
	hosts := &Hosts{
		formerCouncil: func() []demes.DeviceID { return nil },
		facts:         facts, out: out, roster: roster, peers: peers,
		onlineByHost: map[demes.DeviceID]bool{}, asleepByHost: map[demes.DeviceID]bool{},
	}
	s := &Session{facts, out, &Verifier{facts: facts}, roster, &Status{facts: facts, out: out, roster: roster}, reads, peers, hosts}
	return s, Owner{s}
}

// Earlier returns the earlier of two deadlines, where 0 means no deadline.
func Earlier(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// TimeOf converts Unix milliseconds to a UTC time.
func TimeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
