// Package prekeys has both sides of the frames with which the members of a home chat leave their prekeys at its server,
// and fetch those of others (spec/members.md#prekeys).
package prekeys

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valuePrefix starts the names of the prekeys that a server stores, one for each device.
var valuePrefix = storekey.NewChatPrefix("prekey:", storekey.OfDevice, storekey.KeptOnRejoin)

// In ms.
const (
	// retryDelay is the time after which a member repeats a request on the same link.
	retryDelay = 5_000
	// answerTTL is for how long a fetched prekey is used. Its device replaces it when it learns of that.
	answerTTL = 30_000
)

// Exchange is one device's end of those frames.
type Exchange struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	out    *session.Turn

	stored map[demes.DeviceID][]byte // on a server

	servers session.PerPeer[serverState]
	fetched map[demes.DeviceID]fetch
}

// serverState is what a member knows of a server on its present link.
type serverState struct {
	link        int64 // Peer.Since
	askedAt     int64 // Mono ms
	hasAnswered bool
	version     []byte // of the member's prekey that it has
	uploaded    []byte // the version that the member has last sent it
}

// fetch is a member's request for another device's prekey.
type fetch struct {
	askedAt    int64 // Mono ms
	isAnswered bool
	letter     []byte // nil: the server has none
}

// New returns the component of a chat.
func New(facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn) *Exchange {
	return &Exchange{
		facts: facts, roster: roster, peers: peers, out: out,
		stored: map[demes.DeviceID][]byte{}, servers: session.NewPerPeer[serverState](peers), fetched: map[demes.DeviceID]fetch{},
	}
}

// Restore loads the prekeys that a server has stored.
func (x *Exchange) Restore(values journal.Values) {
	for name, letter := range values {
		text, isPrekey := valuePrefix.Cut(name)
		if d, err := demes.ParseDeviceID(text); isPrekey && err == nil && len(letter) > 0 {
			x.stored[d] = letter
		}
	}
}

// Step handles a request on a server, or an answer on a member.
func (x *Exchange) Step(from demes.DeviceID, m *wire.Prekeys) error {
	if len(m.GetDevices()) > ledger.MaxDevices || len(m.GetLetters()) > ledger.MaxDevices {
		return fmt.Errorf("prekeys of too many devices: %w", wire.ErrTooLarge)
	}
	switch {
	case x.facts.IsKeeper() && !x.roster.IsOut(from):
		x.serve(from, m)
	case !x.facts.IsKeeper() && x.facts.State().Keepers[from] != nil:
		x.takeAnswer(from, m)
	}
	return nil
}

func (x *Exchange) send(to demes.DeviceID, m *wire.Prekeys) {
	x.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Prekeys{Prekeys: m}})
}

func versionOf(letter []byte) []byte {
	sum := demes.Sum(letter)
	return sum[:]
}

// serve stores a member's own prekey, and answers with those that it wants.
func (x *Exchange) serve(from demes.DeviceID, m *wire.Prekeys) {
	for _, letter := range m.GetLetters() {
		if _, _, device, err := wire.OpenPrekey(letter); err == nil && device == from {
			x.stored[from] = letter
			x.out.Put(valuePrefix.With(from.String()), letter)
		}
	}
	for _, d := range demes.SortedDevices(x.stored) {
		if x.roster.IsOut(d) {
			delete(x.stored, d)
			x.out.Put(valuePrefix.With(d.String()), nil)
		}
	}
	answer := &wire.Prekeys{Version: versionOf(x.stored[from]), Devices: m.GetDevices()}
	for _, raw := range m.GetDevices() {
		if letter := x.stored[wire.Device(raw)]; letter != nil {
			answer.Letters = append(answer.Letters, letter)
		}
	}
	x.send(from, answer)
}

// stateOf returns what is known of a server on its present link.
func (x *Exchange) stateOf(server demes.DeviceID) *serverState {
	s, link := x.servers.Of(server), x.peers.Peer(server).Since()
	if s.link != link {
		*s = serverState{link: link}
	}
	return s
}

func (x *Exchange) takeAnswer(server demes.DeviceID, m *wire.Prekeys) {
	s := x.stateOf(server)
	s.hasAnswered, s.version = true, m.GetVersion()
	letters := map[demes.DeviceID][]byte{}
	for _, letter := range m.GetLetters() {
		if _, body, device, err := wire.OpenPrekey(letter); err == nil && body.GetNotAfterMs() > x.facts.Now().Wall {
			letters[device] = letter
		}
	}
	for _, raw := range m.GetDevices() {
		d := wire.Device(raw)
		if open, isAsked := x.fetched[d]; isAsked {
			x.fetched[d] = fetch{open.askedAt, true, letters[d]}
		}
	}
}

// knowsSelf reports whether a server is connected, and has the entry that added this device.
func (x *Exchange) knowsSelf(server demes.DeviceID) bool {
	me := x.facts.State().Members[x.facts.Self()]
	return me != nil && x.peers.IsConnected(server) && x.peers.SettledBy(server) >= me.SinceIndex
}

// Publish leaves this device's prekey at a server, and reports whether that has confirmed it. Call it in each turn. It
// asks on each link, so a server that has lost the prekey gets it again.
func (x *Exchange) Publish(server demes.DeviceID, letter []byte) (isConfirmed bool) {
	if !x.knowsSelf(server) {
		return false
	}
	s, version, now := x.stateOf(server), versionOf(letter), x.facts.Now().Mono
	switch {
	case bytes.Equal(s.version, version):
		return true
	case s.hasAnswered && !bytes.Equal(s.uploaded, version):
		s.uploaded = version
		x.send(server, &wire.Prekeys{Letters: [][]byte{letter}})
	case !s.hasAnswered && (s.askedAt == 0 || now-s.askedAt >= retryDelay):
		s.askedAt = now
		x.send(server, &wire.Prekeys{})
	}
	return false
}

// Fetch asks a server for the prekeys of one person's devices. Once it has answered, Fetch returns those that it has.
func (x *Exchange) Fetch(server demes.DeviceID, devices []demes.DeviceID) (letters [][]byte, isAnswered bool) {
	now := x.facts.Now().Mono
	maps.DeleteFunc(x.fetched, func(_ demes.DeviceID, f fetch) bool {
		isUnanswered := !f.isAnswered && now-f.askedAt > retryDelay
		return isUnanswered || now-f.askedAt > answerTTL
	})
	request := &wire.Prekeys{}
	for _, d := range devices {
		if _, isAsked := x.fetched[d]; !isAsked && x.knowsSelf(server) {
			x.fetched[d] = fetch{askedAt: now}
			request.Devices = append(request.Devices, d[:])
		}
	}
	if len(request.Devices) > 0 {
		x.send(server, request)
	}
	if slices.ContainsFunc(devices, func(d demes.DeviceID) bool { return !x.fetched[d].isAnswered }) {
		return nil, false
	}
	for _, d := range devices {
		if letter := x.fetched[d].letter; letter != nil {
			letters = append(letters, letter)
		}
	}
	return letters, true
}
