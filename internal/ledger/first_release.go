package ledger

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/wire"
)

// A chat that the first release began has all entries of that release in line 0. They keep
// the meaning that they had there, so that a member who saved a state then and one who replays
// the log today get the same bytes. Nobody hosts that line any more: the chat is continued in
// a new one, where today's rules apply (docs/compatibility.md#chats-of-the-first-release).

// maxElectors is how many devices could vote in the first release.
const maxElectors = 9

// FirstRelease reports whether the state is in a line that the first release wrote. Such a state
// has a host and no term, which no other has. Enter ends that.
func (s *State) FirstRelease() bool { return s.Term == 0 && !s.Host.IsZero() }

// beginsFirstRelease reports whether a record is the one that the first release put behind every
// found event: the founder's host record, without a council. Only the founder's own device and a
// replay of the history are ever at that place. So a founder cannot use such a record to make
// members of different releases disagree.
func (s *State) beginsFirstRelease(body *wire.RecordBody) bool {
	onlyFounder := s.Head.Line == 0 && s.Head.Index == 1 && len(s.Members) == 1 && len(s.Keepers)+len(s.Gone) == 0
	return onlyFounder && body.GetHost() != nil && len(body.GetHost().GetCouncil()) == 0
}

// applyFirstReleaseRecord gives a record its index, and no effect: hosts and their plans ended
// with that release. A voter served there until it was replaced, also after its removal.
func (s *State) applyFirstReleaseRecord(entry Entry, body *wire.RecordBody, device demes.DeviceID) Outcome {
	_, was := s.Gone[device]
	if body.GetKind() == nil || len(body.GetHost().GetCouncil()) > 0 || s.Members[device] == nil && !was {
		return Ignored
	}
	if !s.FirstRelease() {
		s.Host = device
	}
	s.advance(entry, wire.RecordHash(entry.Record))
	return Consumed
}

// maxCouncil returns how many devices the council of a saved state can have. In a line of the
// first release, its electors stand there.
func (s *State) maxCouncil() int {
	if s.FirstRelease() {
		return maxElectors
	}
	return council.MaxVoters
}

// now returns the place of the entry that is being applied.
func (s *State) now() Instant {
	if s.FirstRelease() {
		return FirstReleaseInstant(s.LogMs)
	}
	return Instant{s.LogMs, s.Head.Index}
}

// FirstReleaseInstant returns the place that stands for a log time of the first release, which
// saved no index with it. 0 is never.
func FirstReleaseInstant(ms int64) Instant {
	if ms == 0 {
		return Instant{}
	}
	return Instant{Ms: ms, Index: 1}
}
