package replication

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A keeper serves the settled order while no host is online. It need not be trusted: the order comes with the
// newest head that a host has signed (spec/members.md#keepers).

// signedHead is a settled head, and the host that has signed it.
type signedHead struct {
	head demes.Head
	host demes.DeviceID
}

// verifySignedHead verifies the signature on a log position (index and hash), and returns the position and its
// signer. It returns the zero value if m is nil or the signature is invalid.
func (u *catchUp) verifySignedHead(m *wire.SignedHead) signedHead {
	if m == nil {
		return signedHead{}
	}
	head, host, err := wire.OpenHead(m, u.facts.ChatID())
	if err != nil {
		return signedHead{}
	}
	return signedHead{head, host}
}

// StepSigned applies committed log entries that arrived through a store-and-forward relay. The relay is not
// trusted, so the entries must match a log hash signed by a Raft leader. It returns false if the caller should
// retry later.
func (u *catchUp) StepSigned(from demes.DeviceID, m *wire.Settled) (done bool) {
	isHere := func() bool { return m.GetFrom()+uint64(len(m.GetEntries())) <= u.facts.State().Head.Index+1 }
	if m.GetFrom() == 0 || isHere() {
		return true
	}
	// A device that still follows a leader retries later.
	if host, known := u.hosts.CurrentHost(); known {
		return host == u.facts.Self()
	}
	u.signed = u.verifySignedHead(m.GetSigned())
	if u.signed.head.Line != u.facts.State().Head.Line {
		return true
	}
	_ = u.extendChain(from, m) // it has applied what it could
	u.hosts.Raft().ReleaseSnapshot(u.facts.Now(), u.facts.State().Head.Index)
	// Retry later if earlier entries or referenced events are missing.
	return isHere() || u.IsDistrusted(from)
}

// StepFromLeader applies settled entries that the leader of a term by mail vouches for. Like a host's entries on a
// link, they need no signed head. It returns false if earlier entries are missing.
func (u *catchUp) StepFromLeader(leader demes.DeviceID, m *wire.Settled) (done bool) {
	next := u.facts.State().Head.Index + 1
	if m.GetFrom() > next {
		return false
	}
	if skip := next - m.GetFrom(); skip < uint64(len(m.GetEntries())) {
		u.audit.MarkUnconfirmed()
		_ = u.applyAll(leader, m.GetEntries()[skip:], false) // a retry would fail too
	}
	return true
}

// StepUpToFork applies the entries of a letter from another line that this device needs to move there: those up to
// where that line begins. Its continuation proves them.
func (u *catchUp) StepUpToFork(from demes.DeviceID, m *wire.Settled) {
	if m.GetFrom() != 0 {
		u.signed = signedHead{}
		_ = u.extendChain(from, m) // it has applied what it could
	}
}

// leaders tracks the host and the voters along a chain of entries. The last host must have been a voter before, or
// a voter must vouch for it, so that no other device can sign an order of its own. During a change of the voters, Raft
// can elect a device that the newest record does not name. Its records name no voters then.
type leaders struct {
	host    demes.DeviceID
	voters  []demes.DeviceID
	usurped bool // the host is none of the known voters
}

// applyRecord updates the tracked Raft leader and voters from a log record that announces a new leader. It sets
// the usurped flag if the new leader was not a voter.
func (l *leaders) applyRecord(r *wire.Record) {
	body := &wire.RecordBody{}
	if wire.Unmarshal(r.GetBody(), body) != nil || body.GetHost() == nil {
		return
	}
	host := wire.Device(r.GetDevice())
	if host != l.host {
		l.host, l.usurped = host, !slices.Contains(l.voters, host)
	}
	if l.usurped {
		return
	}
	l.voters = nil
	for _, d := range body.GetHost().GetCouncil() {
		l.voters = append(l.voters, wire.Device(d))
	}
}

// isLegitimateHost reports whether the given device is the latest host (Raft leader) in the log seen so far, and
// was one of the known voters.
func (l *leaders) isLegitimateHost(host demes.DeviceID) bool { return l.host == host && !l.usurped }

// isVouchedFor reports whether the device is the latest host, and the sender of its order one of the known voters.
// Such a sender could sign an order of its own, so trusting it here gives it no further power.
func (l *leaders) isVouchedFor(host, sender demes.DeviceID) bool {
	return l.host == host && slices.Contains(l.voters, sender)
}

// maySign reports whether the signed head proves a chain that leads to it.
func (u *catchUp) maySign(w *chain) bool {
	signer := u.signed.host
	canBeConvicted := u.facts.State().Members[signer] != nil
	isTrusted := w.leaders.isVouchedFor(signer, w.from) || w.leaders.host == signer && u.isFellowVoter(signer)
	return w.leaders.isLegitimateHost(signer) || canBeConvicted && isTrusted
}

// isFellowVoter reports whether this device and d both vote in this device's Raft configuration. This device would
// then follow d as a leader too.
func (u *catchUp) isFellowVoter(d demes.DeviceID) bool {
	g := u.hosts.Raft().Group()
	return g != nil && g.IsVoter() && slices.Contains(g.Voters(), d)
}
