package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// A device loses its keys if it leaves a line in which they had changed. It rejoins the MLS group with the same
// three frames as over a link, which letters carry for any member to answer (spec/members.md#rejoining).

// keyFrame is a KeysAsk, KeysInfo or Rejoin frame, with the line of its sender.
type keyFrame struct {
	*wire.Frame
	line uint64
}

// rejoins holds what letters of this run have said about rejoining. A device without keys repeats its request at
// each start, so nothing is persisted.
//
// Invariant: a request in frames or keyless is from its sender's newest letter.
type rejoins struct {
	localLog
	roster *session.Roster
	peers  *session.Peers

	keys       *keys.Keys
	membership *membership.Membership

	frames  map[demes.DeviceID]keyFrame // from each member's newest letter, until it is handled
	keyless map[demes.DeviceID]bool     // the members whose newest letter asks for help, handled or not
	posted  demes.Hash                  // of the last frame that this device has posted
}

// recordKeyFrame retains the frame about keys in a member's newest letter. A GroupInfo stays valid when a later
// letter has none; a request does not.
func (rj *rejoins) recordKeyFrame(l *letter) {
	delete(rj.keyless, l.from)
	if l.GetKeys().GetKeysAsk() != nil || l.GetKeys().GetRejoin() != nil {
		if rj.keyless == nil {
			rj.keyless = map[demes.DeviceID]bool{}
		}
		rj.keyless[l.from] = true
	}
	frames := rj.frames
	if l.GetKeys() == nil || len(wire.Marshal(l.GetKeys())) > rj.facts.State().MaxCommitSize() {
		if frames[l.from].GetKeysInfo() == nil {
			delete(frames, l.from)
		}
		return
	}
	if frames == nil {
		rj.frames = map[demes.DeviceID]keyFrame{}
	}
	rj.frames[l.from] = keyFrame{l.GetKeys(), l.GetHave().GetHead().GetLine()}
	if l.GetKeys().GetKeysAsk() != nil {
		rj.posted = demes.Hash{}
	}
}

// stepKeyFrames handles the retained GroupInfos and external commits of this line and epoch. Call it only while the box
// is read to its end, because a later letter may end that epoch.
func (rj *rejoins) stepKeyFrames() {
	state, frames := rj.facts.State(), rj.frames
	if len(frames) == 0 || rj.facts.IsSwitchingLine() {
		return
	}
	for _, d := range demes.SortedDevices(frames) {
		f := frames[d]
		info, rejoin := f.GetKeysInfo(), f.GetRejoin()
		switch {
		case f.line != state.Head.Line || rj.roster.IsOut(d):
		case info != nil && info.GetEpoch() == state.Epoch:
			_ = rj.keys.StepKeysInfo(d, info) // an invalid one is requested again
			delete(frames, d)
		case rejoin != nil && rejoin.GetEpoch() == state.Epoch:
			rj.membership.StepRejoin(d, rejoin)
			delete(frames, d)
		}
	}
}

// isAskedForKeys reports whether a member of this line needs a GroupInfo: it has asked for one, or its external
// commit is of an epoch that has ended.
func (rj *rejoins) isAskedForKeys() bool {
	state := rj.facts.State()
	for d, f := range rj.frames {
		cameTooLate := f.GetRejoin() != nil && f.GetRejoin().GetEpoch() < state.Epoch
		needsInfo := f.GetKeysAsk() != nil || cameTooLate
		if needsInfo && f.line == state.Head.Line && !rj.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// keyFrameToPost returns the frame about keys for this device's next letter, or nil if it has posted that one. If
// offer is set, that can be a GroupInfo which nobody has asked for: it saves a member who moves here a visit.
func (rj *rejoins) keyFrameToPost(offer bool) *wire.Frame {
	var f *wire.Frame
	switch {
	case rj.facts.IsSwitchingLine():
	case rj.keys.NeedsKeys() && len(rj.peers.ConnectedMembers()) == 0:
		f = rj.keys.RejoinRequest()
	case rj.isAskedForKeys() || offer:
		f = rj.keys.InfoFrame()
	}
	if f == nil || demes.Sum(wire.Marshal(f)) == rj.posted {
		return nil
	}
	return f
}

// hasAsked reports whether this device needs keys, and a relay or a connected member has its request.
func (rj *rejoins) hasAsked() bool {
	return rj.keys.NeedsKeys() && (rj.posted != demes.Hash{} || rj.peers.AnyMemberConnected())
}

// recordPosted records that a relay has a frame about keys.
func (rj *rejoins) recordPosted(f *wire.Frame) { rj.posted = demes.Sum(wire.Marshal(f)) }

func (rj *rejoins) reset() { rj.frames, rj.keyless, rj.posted = nil, nil, demes.Hash{} }
