package wire

import (
	"errors"

	"google.golang.org/protobuf/proto"
)

// What this program understands (spec/wire.md#versions).
const (
	// Release counts the releases of DeMes. Members tell it each other, to show who is ahead.
	Release = 9
	// Rules are the newest rules of the log that this program knows.
	Rules = HistoryRules
	// oldestPeer is the first release that speaks this program's protocol. It rises with the protocol ids.
	oldestPeer = 9
)

const (
	// BaseRules hold in a log without a rules record.
	BaseRules = 2
	// LargeRules allow more devices in a chat, and the larger commits that these need.
	LargeRules = 3
	// HistoryRules judge a join by the history setting and by the inviter's right. Every program of this protocol knows
	// them, so a host switches them on before it orders anything.
	HistoryRules = 4
)

// ErrNewer means that something is genuine, and of a kind that only a newer release knows.
var ErrNewer = errors.New("it needs a newer version of DeMes")

// ErrFirstRelease means that a chat's log is still as the first release left it. Nobody can enter it until
// its members have updated (docs/compatibility.md).
var ErrFirstRelease = errors.New("the chat is still that of the first release")

// ErrOutdated means that a connected device lacks this program's protocol.
var ErrOutdated = errors.New("it has to update DeMes")

// IsOutdated reports whether a device with version v speaks an earlier protocol. A letter of one has no version.
func IsOutdated(v *Version) bool { return v.GetRelease() < oldestPeer }

// RulesOr returns the rules that a field names: the base rules if it is absent.
func RulesOr(field uint32) uint32 { return max(field, BaseRules) }

// KnownRules returns the newest rules that a device knows, given those that it has named. A stored report or request may
// name fewer, but its device takes part only after its update.
func KnownRules(field uint32) uint32 { return max(field, HistoryRules) }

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
