// Package fanout lets the voters of a very large chat share the host's upload (spec/log.md#large-chats).
//
// The host signs a frame that is identical for many members, and each voter forwards it to some of them. The other
// components send and receive the same frames as in a small chat. A voter can only delay frames: the host resends
// directly what a voter does not confirm, and directly serves a member that had to fetch.
package fanout

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Threshold is the number of members above which the voters forward frames. With fewer, the host's upload takes
// less time than the extra hop through a voter.
const Threshold = 64

// Timeouts and durations, in ms.
const (
	confirmTimeout  = 500    // plus one ms for each bytesPerMs of the frame
	suspendDuration = 60_000 // a voter that failed to confirm a frame is given none to forward
	directDuration  = 60_000 // the host directly serves a member that writes, had to fetch, or was not reached by its voter
)

const (
	bytesPerMs  = 100
	minHelpers  = 4  // with fewer voters to help, the host takes a share itself
	maxLookBack = 16 // groups that a frame is compared with
)

// prefix identifies a recipient by the first 8 bytes of its device ID.
type prefix [8]byte

func prefixOf(d demes.DeviceID) prefix { return prefix(d[:]) }

// parsePrefixes splits a concatenation of device ID prefixes into a set, reading at most session.MaxMarks of them.
func parsePrefixes(raw []byte) map[prefix]bool {
	out := map[prefix]bool{}
	for one := range slices.Chunk(raw[:min(len(raw), len(prefix{})*session.MaxMarks)], len(prefix{})) {
		if len(one) == len(prefix{}) {
			out[prefix(one)] = true
		}
	}
	return out
}

// Fanout implements this device's role in forwarding the host's frames: as host, voter or recipient.
type Fanout struct {
	facts *session.Facts
	peers *session.Peers
	hosts *session.Hosts
	step  func(host demes.DeviceID, f *wire.Frame) error

	routes      session.PerPeer[route]
	number      uint64             // of the last Forward
	unconfirmed []delegation       // not confirmed yet, oldest first
	resend      []session.Outgoing // frames for members that no voter has reached
}

// route is the host's forwarding state for one device. Times are Mono ms.
type route struct {
	directUntil    int64 // until then, the host serves it directly
	suspendedUntil int64 // until then, it is given no frames to forward
}

// delegation is a frame that a voter was asked to forward, with its recipients.
type delegation struct {
	session.Outgoing // to the voter
	members          []demes.DeviceID
	number           uint64
	due              int64 // Mono ms
}

// New returns the component that lets the Raft voters of a very large chat forward the leader's frames. step
// processes a forwarded frame as if the leader had sent it directly.
func New(facts *session.Facts, peers *session.Peers, hosts *session.Hosts, step func(demes.DeviceID, *wire.Frame) error) *Fanout {
	return &Fanout{facts: facts, peers: peers, hosts: hosts, step: step, routes: session.NewPerPeer[route](peers)}
}

// isActive reports whether this device is Raft leader of a chat that is large enough for the voters to forward the
// leader's frames.
func (fo *Fanout) isActive() bool {
	return len(fo.facts.State().Members) > Threshold && fo.hosts.Raft().IsHost()
}

// RecordWrite makes the Raft leader send frames directly to device d for a while, because d has submitted events.
// d is waiting for them to be committed, and should not also wait for a forwarding voter.
func (fo *Fanout) RecordWrite(d demes.DeviceID) {
	if fo.isActive() {
		fo.serveDirectly(d)
	}
}

// serveDirectly makes the Raft leader send frames straight to d, bypassing the forwarding voters, for
// directDuration.
func (fo *Fanout) serveDirectly(d demes.DeviceID) {
	fo.routes.Of(d).directUntil = fo.facts.Now().Mono + directDuration
}

// Deadline returns the time at which the earliest unconfirmed forwarded frame times out, in monotonic ms, or 0 if
// there is none. The caller then runs Distribute.
func (fo *Fanout) Deadline() (at int64) {
	for _, p := range fo.unconfirmed {
		at = session.Earlier(at, p.due)
	}
	return at
}

// Distribute takes the Raft leader's outgoing frames and returns the frames to send instead. In a very large chat,
// it replaces the many copies of a frame with requests that the voters forward it, which saves the leader's
// bandwidth.
func (fo *Fanout) Distribute(frames []session.Outgoing) []session.Outgoing {
	fo.expireUnconfirmed()
	// Frames that a voter failed to forward are sent directly to their recipients.
	out := slices.DeleteFunc(fo.resend, func(f session.Outgoing) bool { return !fo.facts.State().IsMember(f.To) })
	fo.resend = nil
	if !fo.isActive() || len(frames) == 0 {
		return append(frames, out...)
	}
	voters := fo.fitVoters()
	var rounds [][]group // by a frame's position among those to its recipient, to preserve their order
	counts := map[demes.DeviceID]int{}
	for _, f := range frames {
		via := fo.voterFor(f, voters)
		if via == fo.facts.Self() {
			out = append(out, f)
			continue
		}
		n := counts[f.To]
		counts[f.To]++
		if n == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[n] = addToGroups(rounds[n], f, via)
	}
	for _, g := range slices.Concat(rounds...) {
		out = append(out, fo.delegate(g)...)
	}
	return out
}

// fitVoters returns the Raft voters that are fit to forward the leader's frames to other members now. The leader
// itself is included if too few others are available.
func (fo *Fanout) fitVoters() (out []demes.DeviceID) {
	for _, d := range fo.facts.State().Council {
		eligible := d != fo.facts.Self() && fo.supportsForwarding(d) && fo.peers.StandingOf(d) == session.Fit
		if eligible && fo.facts.Now().Mono >= fo.routes.Get(d).suspendedUntil {
			out = append(out, d)
		}
	}
	if len(out) < minHelpers {
		out = append(out, fo.facts.Self())
	}
	return out
}

// supportsForwarding reports whether a device can forward the Raft leader's frames or receive forwarded ones. The
// device must be a connected member. It must not be in low-power sleep, in which it
// closes most of its links.
func (fo *Fanout) supportsForwarding(d demes.DeviceID) bool {
	connected := fo.facts.State().IsMember(d) && fo.peers.Attends(d)
	return connected && !fo.hosts.IsAsleep(d)
}

// voterFor chooses which Raft voter forwards the leader's frame f to its recipient. It returns this device if f
// must be sent directly. A recipient keeps the same voter while that voter is available, so that frames are not
// reordered.
func (fo *Fanout) voterFor(f session.Outgoing, voters []demes.DeviceID) demes.DeviceID {
	if f.Frame.GetSettled().GetAnswer() {
		fo.serveDirectly(f.To)
	}
	forwardable := wire.MayForward(f.Frame) && fo.supportsForwarding(f.To) && !fo.facts.State().Votes(f.To)
	if !forwardable || fo.facts.Now().Mono < fo.routes.Get(f.To).directUntil {
		return fo.facts.Self()
	}
	weight := func(voter demes.DeviceID) uint64 { // rendezvous hashing; the ids are random already
		return binary.BigEndian.Uint64(f.To[:]) * (binary.BigEndian.Uint64(voter[:]) | 1)
	}
	return slices.MaxFunc(voters, func(a, b demes.DeviceID) int { return cmp.Compare(weight(a), weight(b)) })
}

// group is one frame with its recipients, by forwarding voter.
type group struct {
	session.Outgoing
	members map[demes.DeviceID][]demes.DeviceID
}

// addToGroups batches identical outgoing frames. It adds f's recipient to a recent group with the same frame, or
// appends a new group, and returns the result. via is the Raft voter that forwards to this recipient.
func addToGroups(groups []group, f session.Outgoing, via demes.DeviceID) []group {
	for _, g := range groups[max(0, len(groups)-maxLookBack):] {
		if g.When == f.When && proto.Equal(g.Frame, f.Frame) {
			g.members[via] = append(g.members[via], f.To)
			return groups
		}
	}
	return append(groups, group{f, map[demes.DeviceID][]demes.DeviceID{via: {f.To}}})
}

// delegate signs a frame that has many recipients, and returns one forwarding request per Raft voter, each listing
// a share of the recipients. The requests are remembered until the voters confirm them.
func (fo *Fanout) delegate(g group) (out []session.Outgoing) {
	signed := wire.SealForward(fo.facts.Config().Key, g.Frame)
	due := fo.facts.Now().Mono + confirmTimeout + int64(len(signed.GetFrame())/bytesPerMs)
	for _, via := range demes.SortedDevices(g.members) {
		fo.number++
		m := &wire.Forward{Frame: signed.GetFrame(), Signature: signed.GetSignature(), Number: fo.number}
		for _, d := range g.members[via] {
			m.To = append(m.To, d[:len(prefix{})]...)
		}
		fo.unconfirmed = append(fo.unconfirmed, delegation{session.Outgoing{To: via, Frame: g.Frame, When: g.When}, g.members[via], fo.number, due})
		out = append(out, session.Outgoing{To: via, When: g.When, Frame: &wire.Frame{Chat: g.Frame.GetChat(), Line: g.Frame.GetLine(), Kind: &wire.Frame_Forward{Forward: m}}})
	}
	return out
}

// expireUnconfirmed handles Raft voters that have not confirmed in time that they forwarded a frame. It queues
// their unconfirmed frames for direct delivery, and gives these voters no frames to forward for suspendDuration.
func (fo *Fanout) expireUnconfirmed() {
	now := fo.facts.Now().Mono
	for _, p := range fo.unconfirmed {
		if p.due <= now {
			fo.routes.Of(p.To).suspendedUntil = now + suspendDuration
		}
	}
	fo.unconfirmed = slices.DeleteFunc(fo.unconfirmed, func(p delegation) bool {
		silent := now < fo.routes.Get(p.To).suspendedUntil
		if silent {
			fo.queueResend(p, p.members)
		}
		return silent
	})
}

// queueResend queues a frame that a Raft voter failed to forward, for direct delivery to the given members.
func (fo *Fanout) queueResend(p delegation, members []demes.DeviceID) {
	for _, d := range members {
		fo.resend = append(fo.resend, session.Outgoing{To: d, Frame: p.Frame, When: p.When})
	}
}

// StepForwarded records a Raft voter's confirmation that it forwarded a frame. The frame is resent directly to the
// members that the voter did not reach.
func (fo *Fanout) StepForwarded(from demes.DeviceID, m *wire.Forwarded) {
	i := slices.IndexFunc(fo.unconfirmed, func(p delegation) bool { return p.To == from && p.number == m.GetNumber() })
	if i < 0 {
		return
	}
	p, unreached := fo.unconfirmed[i], parsePrefixes(m.GetUnreached())
	fo.unconfirmed = slices.Delete(fo.unconfirmed, i, i+1)
	left := slices.DeleteFunc(p.members, func(d demes.DeviceID) bool { return !unreached[prefixOf(d)] })
	for _, d := range left {
		fo.serveDirectly(d)
	}
	fo.queueResend(p, left)
}

// StepForward handles a frame that the Raft leader broadcasts via the voters. A voter forwards the frame to the
// recipients listed in m. A recipient verifies the leader's signature and processes the frame.
func (fo *Fanout) StepForward(from demes.DeviceID, m *wire.Forward) error {
	host, known := fo.hosts.CurrentHost()
	switch {
	case !known || host == fo.facts.Self() || !fo.peers.IsConnected(host):
		return nil
	case len(m.GetTo()) > 0:
		if from == host {
			fo.forward(host, m)
		}
		return nil
	}
	// m lists no recipients, so this device is one.
	f, err := wire.OpenForward(m, fo.facts.ChatID(), host)
	if err != nil {
		return fmt.Errorf("from %s: %w", from.Short(), err)
	}
	if f.GetLine() != fo.facts.State().Head.Line {
		return nil // a copy from another line must not make the host seem to be there
	}
	return fo.step(host, f)
}

// forward sends the Raft leader's signed frame to the listed members that are connected, and reports the unreached
// ones to the leader.
func (fo *Fanout) forward(host demes.DeviceID, m *wire.Forward) {
	to := parsePrefixes(m.GetTo())
	signed := &wire.Forward{Frame: m.GetFrame(), Signature: m.GetSignature()}
	for _, d := range fo.peers.ConnectedMembers() {
		if to[prefixOf(d)] && fo.peers.Attends(d) {
			delete(to, prefixOf(d))
			fo.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Forward{Forward: signed}})
		}
	}
	var unreached [][]byte
	for p := range to {
		unreached = append(unreached, p[:])
	}
	slices.SortFunc(unreached, bytes.Compare)
	fo.peers.Send(host, &wire.Frame{Kind: &wire.Frame_Forwarded{Forwarded: &wire.Forwarded{Number: m.GetNumber(), Unreached: slices.Concat(unreached...)}}})
}
