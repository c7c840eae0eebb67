package wire

import (
	"cmp"
	"errors"

	"google.golang.org/protobuf/proto"
)

// What this program understands (spec/wire.md#versions).
const (
	// Release counts the releases of DeMes. Members tell it each other, to show who is ahead.
	Release = 9
	// Rules are the newest rules of the log that this program knows.
	Rules = LargeRules
)

const (
	// BaseRules hold in a log without a rules record.
	BaseRules = 2
	// LargeRules allow more devices in a chat, and the larger commits that these need.
	LargeRules = 3
	// silentRelease is the one that does not name its version.
	silentRelease = 2
	// LargeChatRelease is the first that accepts a StatusDelta and a Forward.
	LargeChatRelease = 4
	// MailVoteRelease is the first that votes by mail.
	MailVoteRelease = 5
	// ProofRelease is the first whose voters sign the log: version 0.0.7.
	ProofRelease = 7
)

// ErrNewer means that something is genuine, and of a kind that only a newer release knows.
var ErrNewer = errors.New("it needs a newer version of DeMes")

// RulesOr returns the rules that a field names: the base rules if it is absent.
func RulesOr(field uint32) uint32 { return max(field, BaseRules) }

// ReleaseOf returns the release that a version names. It may be nil.
func ReleaseOf(v *Version) uint32 { return cmp.Or(v.GetRelease(), silentRelease) }

// RulesIn returns the rules that a record switches on; 0 if it is of another kind. It checks nothing.
func RulesIn(r *Record) uint32 {
	body := &RecordBody{}
	if r == nil || Unmarshal(r.GetBody(), body) != nil {
		return 0
	}
	return body.GetRules().GetRules()
}

// HasNewer reports whether a content has a part that this program does not know, whatever else it says.
func HasNewer(c *MessageContent) bool {
	amend := c.GetAmend()
	inAmend := hasUnknown(amend) || hasUnknown(amend.GetAction()) || hasUnknown(amend.GetBoard())
	return hasUnknown(c) || hasUnknown(c.GetActivity()) || inAmend
}

func hasUnknown(m proto.Message) bool { return len(m.ProtoReflect().GetUnknown()) > 0 }

// IsStorable reports whether a content may be stored, given the error that OpenContent returned for it: it is
// valid, or of a newer release.
func IsStorable(err error) bool { return err == nil || errors.Is(err, ErrNewer) }
