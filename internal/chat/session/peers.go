package session

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// ConnectedMembers returns the connected members, sorted.
func (s *Session) ConnectedMembers() []demes.DeviceID { return s.connected(s.state.IsMember) }

// ConnectedPeers returns the connected members and keepers, sorted.
func (s *Session) ConnectedPeers() []demes.DeviceID { return s.connected(s.state.Includes) }

func (s *Session) connected(which func(demes.DeviceID) bool) []demes.DeviceID {
	out := make([]demes.DeviceID, 0, len(s.peers))
	for d, p := range s.peers {
		if p.connected && which(d) {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, demes.DeviceID.Compare)
	return out
}

// Peer returns what is known of a device.
func (s *Session) Peer(d demes.DeviceID) *Peer {
	p := s.peers[d]
	if p == nil {
		p = &Peer{holds: map[demes.DeviceID]uint64{}}
		s.peers[d] = p
	}
	return p
}

// IsConnected reports whether a device is connected to this one.
func (s *Session) IsConnected(d demes.DeviceID) bool {
	p := s.peers[d]
	return p != nil && p.connected
}

// SameLine reports whether a device is connected and in the same line as this one.
func (s *Session) SameLine(d demes.DeviceID) bool {
	p := s.peers[d]
	return p != nil && p.connected && p.line == s.state.Head.Line
}

// Attends reports whether a device is connected, in the same line, and still in the chat
// by its own word.
func (s *Session) Attends(d demes.DeviceID) bool { return s.SameLine(d) && !s.peers[d].goodbye }

// Present reports whether a device is this one, or connected to it.
func (s *Session) Present(d demes.DeviceID) bool { return d == s.self || s.IsConnected(d) }

// Name returns the name of a member, also of a former one, or else the device's short id.
func (s *Session) Name(d demes.DeviceID) string {
	if name := s.frozenName(d); name != "" {
		return name
	}
	if m := s.state.Members[d]; m != nil {
		return s.nameOf(m)
	}
	if k := s.state.Keepers[d]; k != nil {
		return k.Name
	}
	if g, was := s.state.Gone[d]; was && g.Name != "" {
		return g.Name
	}
	return d.Short()
}

// Targets returns the devices to which new events are sent: the host, or who stands in for
// it, and the next two in the succession. Without a host, all keepers get them too. The host
// itself has none.
func (s *Session) Targets() []demes.DeviceID {
	if s.raft.IsHost() {
		return nil
	}
	first, _ := s.BestReachable()
	host, known := s.CurrentHost()
	if known {
		first = host
	}
	out := make([]demes.DeviceID, 0, 3)
	if first != s.self && s.IsConnected(first) {
		out = append(out, first)
	}
	next := 0
	for _, d := range s.state.Succession() {
		if next == 2 {
			break
		}
		if d != s.self && d != first && s.IsConnected(d) {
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
	return s.connected(func(d demes.DeviceID) bool { return s.state.Keepers[d] != nil })
}

// BestReachable returns the first device in the succession that is this one or connected to
// it. In provisional mode it passes events on to the others.
func (s *Session) BestReachable() (demes.DeviceID, bool) {
	for _, d := range s.state.Succession() {
		if d == s.self || s.IsConnected(d) {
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
	if p := s.peers[d]; p != nil && p.silent || s.IsRevoked(d) {
		return false
	}
	if s.Present(d) {
		return true
	}
	host, known := s.CurrentHost()
	return known && host != s.self && s.onlineByHost[d]
}

// WaitsFor names who has to come online before the chat has a host: a majority of the
// council, and after a restart of this device anybody who remembers it. If a device has settled more, the council
// may be another one by now, and then anybody who is away may be needed.
func (s *Session) WaitsFor() (names []string, text string) {
	names, text = s.Missing(s.state.Council)
	unheard := !s.checked && len(s.ConnectedPeers()) == 0
	if text != "" || !unheard && !s.FurtherThan(s.state.Head.Index) {
		return names, text
	}
	for _, d := range demes.SortedDevices(s.state.Members) {
		if !s.Present(d) {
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
		switch {
		case d != s.self && (!s.IsConnected(d) || s.peers[d].goodbye || s.config.Planted.Has(planted.Blaming)):
			names = append(names, s.Name(d))
		case d == s.self || s.SameLine(d): // one in another line is not away, and has no vote here
			need--
		}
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

// NoteOnline takes the host's word on who is online.
func (s *Session) NoteOnline(devices [][]byte) {
	clear(s.onlineByHost)
	for _, raw := range devices {
		if d := wire.Device(raw); s.state.Includes(d) {
			s.onlineByHost[d] = true
		}
	}
}
