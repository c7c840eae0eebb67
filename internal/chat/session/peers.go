package session

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Peer is what this device knows of another one. Times are Mono ms; 0 means never.
type Peer struct {
	Connected   bool
	Barred      bool                      // its link is up, but one of the two has to update: in this chat it counts as not connected
	Foreign     demes.Release             // its link cannot be set up, because it speaks another protocol; empty: it does not
	Since       int64                     // when it connected last
	LostAt      int64                     // when its connection was lost last
	Flaps       int                       // lost connections since it was last stable: each doubles Timing.Grow
	Head        demes.Head                // its settled head, as it says
	newest      demes.Head                // the highest head that it ever named in its line
	Compared    demes.Head                // the newest of its heads that agrees with the log here
	Line        uint64                    // in which it is
	LostVote    bool                      // it cannot vote in its line, whether it is on the council or not
	Clock       int64                     // its wall clock minus our Mono, which never jumps; 0: not known
	Hosting     *wire.Hosting             // whom it follows as host; nil: not known. Set by NoteHosting
	Holds       map[demes.DeviceID]uint64 // by author, the highest sequence number that it has
	Cursor      uint64                    // settled entries up to this index were sent to it, in order
	Live        bool                      // it gets entries as they settle
	Ranges      []uint64                  // of the settled log that are on their way to it: the last index of each
	HaveAt      int64                     // when it was last sent a Have
	FetchAt     int64                     // when it was last asked for settled entries; 0: ask at once
	FetchFrom   uint64                    // from which index on
	BroughtAt   int64                     // when it was last sent settled entries without asking
	RebuiltAt   int64                     // when it was last sent an earlier state
	Distrusted  bool                      // it told an order that proved wrong: no order is taken from it again
	CompareAt   int64                     // when to compare version vectors again; 0: no need
	Ping        *wire.Report              // the round trip to it, as measured here
	HeardAt     int64                     // when its last beat came
	Interval    int64                     // ms until the next one, as it said
	Silent      bool                      // it was the host, and was replaced because nobody heard it; until it is heard again
	Answered    bool                      // it has sent a Have since it connected
	Goodbye     bool                      // it said that it goes offline, or has left the chat
	ToldRemoved bool                      // it was sent the entry that removes it
}

// ConnectedMembers returns the connected members, sorted.
func (s *Session) ConnectedMembers() []demes.DeviceID { return s.connected(s.State.IsMember) }

// ConnectedPeers returns the connected members and keepers, sorted.
func (s *Session) ConnectedPeers() []demes.DeviceID { return s.connected(s.State.Includes) }

func (s *Session) connected(which func(demes.DeviceID) bool) []demes.DeviceID {
	out := make([]demes.DeviceID, 0, len(s.Peers))
	for d, p := range s.Peers {
		if p.Connected && which(d) {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, demes.DeviceID.Compare)
	return out
}

// Peer returns what is known of a device, to be read or changed.
func (s *Session) Peer(d demes.DeviceID) *Peer {
	p := s.Peers[d]
	if p == nil {
		p = &Peer{Holds: map[demes.DeviceID]uint64{}}
		s.Peers[d] = p
	}
	return p
}

// IsConnected reports whether a device is connected to this one.
func (s *Session) IsConnected(d demes.DeviceID) bool {
	p := s.Peers[d]
	return p != nil && p.Connected
}

// SameLine reports whether a device is connected and in the same line as this one.
func (s *Session) SameLine(d demes.DeviceID) bool {
	p := s.Peers[d]
	return p != nil && p.Connected && p.Line == s.State.Head.Line
}

// Attends reports whether a device is connected, in the same line, and still in the chat
// by its own word.
func (s *Session) Attends(d demes.DeviceID) bool { return s.SameLine(d) && !s.Peers[d].Goodbye }

// Present reports whether a device is this one, or connected to it.
func (s *Session) Present(d demes.DeviceID) bool { return d == s.Self || s.IsConnected(d) }

// NoteHeld notes that the device has an author's events up to this one.
func (p *Peer) NoteHeld(id demes.EventID) {
	if id.Seq > p.Holds[id.Device] && (len(p.Holds) < MaxMarks || p.Holds[id.Device] != 0) {
		p.Holds[id.Device] = id.Seq
	}
}

// NoteHead notes which settled head the device says it has.
func (p *Peer) NoteHead(head demes.Head) {
	if p.Head = head; head.Line != p.newest.Line || head.Index > p.newest.Index {
		p.newest = head
	}
}

// Name returns the name of a member, also of a former one, or else the device's short id.
func (s *Session) Name(d demes.DeviceID) string {
	if m := s.State.Members[d]; m != nil {
		return m.Name
	}
	if k := s.State.Keepers[d]; k != nil {
		return k.Name
	}
	if g, was := s.State.Gone[d]; was && g.Name != "" {
		return g.Name
	}
	return d.Short()
}

// Targets returns the devices to which new events are sent: the host, or who stands in for
// it, and the next two in the succession. Without a host, all keepers get them too. The host
// itself has none.
func (s *Session) Targets() []demes.DeviceID {
	if s.Raft.IsHost() {
		return nil
	}
	first, _ := s.BestReachable()
	host, known := s.CurrentHost()
	if known {
		first = host
	}
	out := make([]demes.DeviceID, 0, 3)
	if first != s.Self && s.IsConnected(first) {
		out = append(out, first)
	}
	next := 0
	for _, d := range s.State.Succession() {
		if next == 2 {
			break
		}
		if d != s.Self && d != first && s.IsConnected(d) {
			out = append(out, d)
			next++
		}
	}
	if !known {
		out = append(out, s.ConnectedKeepers()...)
	}
	return out
}

// ConnectedKeepers returns the connected keepers, sorted.
func (s *Session) ConnectedKeepers() []demes.DeviceID {
	return s.connected(func(d demes.DeviceID) bool { return s.State.Keepers[d] != nil })
}

// BestReachable returns the first device in the succession that is this one or connected to
// it. In provisional mode it passes events on to the others.
func (s *Session) BestReachable() (demes.DeviceID, bool) {
	for _, d := range s.State.Succession() {
		if d == s.Self || s.IsConnected(d) {
			return d, true
		}
	}
	return demes.DeviceID{}, false
}

// PeerView returns a device as the API shows it.
func (s *Session) PeerView(d demes.DeviceID) *demes.Peer {
	return &demes.Peer{Device: d.String(), Name: s.Name(d)}
}

// Online reports whether a device is online: connected to this one, or to the host. A host that
// died is not, although its connections seem to be up for some seconds more.
func (s *Session) Online(d demes.DeviceID) bool {
	if p := s.Peers[d]; p != nil && p.Silent || s.IsRevoked(d) {
		return false
	}
	if s.Present(d) {
		return true
	}
	host, known := s.CurrentHost()
	return known && host != s.Self && s.OnlineByHost[d]
}

// WaitsFor names who has to come online before the chat has a host: a majority of the
// council, and after a restart of this device anybody who remembers it.
func (s *Session) WaitsFor() (names []string, text string) {
	names, text = s.Missing(s.State.Council)
	if text != "" || s.Checked || len(s.ConnectedPeers()) > 0 {
		return names, text
	}
	for _, d := range demes.SortedDevices(s.State.Members) {
		if d != s.Self {
			names = append(names, s.Name(d))
		}
	}
	if text = strings.Join(names, ", "); len(names) > 1 {
		text = "1 of " + text
	}
	return names, text
}

// Missing returns the names of the devices that are away, and how many of them a majority
// still needs, as in "2 of Ann, Bo, Cy". It returns nothing if a majority is here.
func (s *Session) Missing(devices []demes.DeviceID) (names []string, text string) {
	need := len(devices)/2 + 1
	for _, d := range devices {
		if s.Present(d) {
			need--
			continue
		}
		names = append(names, s.Name(d))
	}
	switch {
	case need <= 0 || len(names) == 0:
		return nil, ""
	case need >= len(names):
		return names, strings.Join(names, " and ")
	}
	return names, fmt.Sprintf("%d of %s", need, strings.Join(names, ", "))
}

// TimeOf returns the UTC time of a Unix time in ms.
func TimeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
