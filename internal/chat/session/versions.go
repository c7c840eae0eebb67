package session

import (
	"bytes"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// versions holds the protocol versions that other devices have reported (spec/wire.md#versions).
type versions struct {
	of    map[demes.DeviceID]Version
	saved []byte // the encoding that was last persisted
}

// Version is the protocol version that a device last reported.
type Version struct {
	Release uint32
	Rules   uint32 // the newest log rules that it supports
	Needs   uint32 // the rules that are active in its log
	SeenMs  int64  // log time of the report, rounded down to the day
}

const dayMs = 24 * 3_600_000

// OwnVersion returns the protocol version that this device advertises to its peers.
func (fs *Facts) OwnVersion() *wire.Version {
	return &wire.Version{Release: wire.Release, Rules: fs.config.Rules, Needs: fs.state.Rules()}
}

// VersionOf returns the protocol version that device d last reported. known is false if it has reported none.
func (ps *Peers) VersionOf(d demes.DeviceID) (v Version, known bool) {
	v, known = ps.versions.of[d]
	return v, known
}

// RecordVersion records and persists the protocol version reported by device d, and reports whether the entry
// changed.
func (ps *Peers) RecordVersion(d demes.DeviceID, m *wire.Version) (changed bool) {
	v := readVersion(m, ps.facts.state.LogMs-ps.facts.state.LogMs%dayMs)
	if old, known := ps.versions.of[d]; known && old == v {
		return false
	}
	if ps.versions.of == nil {
		ps.versions.of = map[demes.DeviceID]Version{}
	}
	ps.versions.of[d] = v
	ps.saveVersions()
	return true
}

func readVersion(m *wire.Version, seenMs int64) Version {
	return Version{Release: m.GetRelease(), Rules: wire.KnownRules(m.GetRules()), Needs: wire.RulesOr(m.GetNeeds()), SeenMs: seenMs}
}

// RequiredRules returns the log protocol version that a device must support to participate in the chat. That is
// the active version, or a newer one that an uncommitted Raft entry is about to activate.
func (fs *Facts) RequiredRules() uint32 {
	rules := fs.state.Rules()
	if rules == fs.config.Rules {
		return rules
	}
	for _, in := range fs.raft.logged {
		rules = max(rules, wire.RulesIn(in.Entry.GetRecord()))
	}
	return min(rules, fs.config.Rules)
}

// IsIncompatible reports whether device d is known to run a release that is too old or too new to replicate the
// log with this device.
func (ps *Peers) IsIncompatible(d demes.DeviceID) bool {
	v, known := ps.versions.of[d]
	if !known {
		return false
	}
	isTooOld := v.Rules < ps.facts.config.Rules && v.Rules < ps.facts.RequiredRules()
	isTooNew := v.Needs > ps.facts.config.Rules
	return isTooOld || isTooNew
}

// SetForeign records that device d spoke another protocol at a time in Unix ms, or this one if release is empty.
func (ps *Peers) SetForeign(d demes.DeviceID, release demes.Release, at int64) {
	p := ps.Peer(d)
	if p.foreign != release {
		ps.out.Notify(Notice{Kind: NoticeMembers})
	}
	p.foreign, p.foreignAt = release, at
}

// Foreign returns how the release of device d compares with this one if it speaks another protocol, and "" otherwise.
// The evidence expires, so that the chat can continue without a device that was lost before its update.
func (ps *Peers) Foreign(d demes.DeviceID) demes.Release {
	p := ps.all[d]
	if p == nil || ps.facts.Now().Wall-p.foreignAt > LetterTTL {
		return ""
	}
	return p.foreign
}

// maySend reports whether frames may be sent to device d, given its protocol version. If the version matters and
// is unknown, maySend requests it from d and returns false.
func (ps *Peers) maySend(d demes.DeviceID) bool {
	if _, known := ps.versions.of[d]; known {
		return !ps.IsIncompatible(d)
	}
	// The version matters once the chat has rules that a program of this protocol may lack.
	if ps.facts.RequiredRules() <= wire.HistoryRules || !ps.facts.Knows(d) {
		return true
	}
	ps.SendHave(d, false) // its own Have may have been lost
	return false
}

// PeopleAhead returns how many people report that the chat requires a newer log protocol version than this device
// supports.
func (ps *Peers) PeopleAhead() int {
	people := map[demes.AccountID]bool{}
	for d, v := range ps.versions.of {
		if m := ps.facts.state.Members[d]; m != nil && v.Needs > ps.facts.config.Rules {
			people[m.Account] = true
		}
	}
	return len(people)
}

// saveVersions queues a write of the peers' protocol versions if they have changed.
func (ps *Peers) saveVersions() {
	maps.DeleteFunc(ps.versions.of, func(d demes.DeviceID, _ Version) bool { return !ps.facts.Knows(d) })
	all := &wire.Versions{}
	for _, d := range demes.SortedDevices(ps.versions.of) {
		v := ps.versions.of[d]
		// Omit peers that run this release, unless an upgrade of the log protocol is expected.
		isSameRelease := v.Release == wire.Release && v.Rules == ps.facts.config.Rules
		noSwitchAhead := wire.KnownRules(v.Needs) == v.Rules
		if isSameRelease && noSwitchAhead {
			continue
		}
		all.Devices = append(all.Devices, &wire.VersionKnown{
			Device: d[:], Version: &wire.Version{Release: v.Release, Rules: v.Rules, Needs: v.Needs}, SeenMs: v.SeenMs,
		})
	}
	if raw := wire.Marshal(all); !bytes.Equal(raw, ps.versions.saved) {
		ps.versions.saved = raw
		ps.out.Put(valueVersions, raw)
	}
}

// RestoreVersions loads the peers' persisted protocol versions after a restart.
func (ps *Peers) RestoreVersions(values journal.Values) error {
	all := &wire.Versions{}
	if err := wire.Unmarshal(values[valueVersions], all); err != nil {
		return err
	}
	ps.versions = versions{of: map[demes.DeviceID]Version{}, saved: values[valueVersions]}
	for _, one := range all.GetDevices() {
		ps.versions.of[wire.Device(one.GetDevice())] = readVersion(one.GetVersion(), one.GetSeenMs())
	}
	return nil
}

// IsOutdated reports whether the chat has stopped on this device because it requires a newer release.
func (fs *Facts) IsOutdated() bool {
	return fs.fatalError != nil && fs.fatalError.Code == demes.CodeNeedsUpdate
}

// UpdateProblem returns the user-facing error for a chat that requires a newer release.
func UpdateProblem() *demes.Error {
	return demes.Problem(demes.CodeNeedsUpdate, "Update DeMes to go on in this chat",
		"The other members use a newer version. Your messages are kept, and you catch up after the update.")
}
