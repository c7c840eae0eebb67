package chat

import (
	"cmp"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Members update one at a time. A device that lacks the log's rules and the devices that have activated them treat
// each other as offline, and exchange only their versions (spec/wire.md#versions).

// checkVersion records the protocol version in frame f, if it has one, and reports whether the sender is
// compatible with this device.
func (l *Links) checkVersion(from demes.DeviceID, f *wire.Frame) (fits bool) {
	have := f.GetHave()
	if have != nil && l.facts.Knows(from) && l.peers.RecordVersion(from, have.GetVersion()) {
		l.reviewPeer(from)
		l.reviewOwnVersion()
		l.out.Notify(session.Notice{Kind: session.NoticeMembers})
		if l.facts.State().Rules() < l.facts.Config().Rules {
			l.hosts.ScheduleDuties(l.facts.ScaledInterval(50))
		}
	}
	if !l.peers.IsIncompatible(from) {
		return true
	}
	if have == nil || !have.GetAnswer() {
		l.peers.SendHave(from, have != nil) // any other frame means that one side has missed the other's version
	}
	return false
}

// reviewPeer disconnects peer d from the chat if its version has become incompatible, or reconnects it if it is
// compatible again.
func (l *Links) reviewPeer(d demes.DeviceID) {
	switch p := l.peers.Peer(d); {
	case p.Connected() && l.peers.IsIncompatible(d):
		l.Disconnected(l.facts.Now(), d)
		p.SetBarred(true)
	case p.Barred() && !l.peers.IsIncompatible(d):
		l.Connected(l.facts.Now(), d)
	}
}

// rulesSeen holds the required and the settled version of the log rules at the end of the last turn.
type rulesSeen struct{ needed, settled uint32 }

// reviewRules rechecks every peer's compatibility if the chat's log protocol version has changed. It sends this
// device's version to the incompatible peers.
func (l *Links) reviewRules() {
	now := rulesSeen{l.facts.RequiredRules(), l.facts.State().Rules()}
	if now == l.rules {
		return
	}
	l.rules = now
	for _, d := range demes.SortedDevices(l.peers.All()) {
		l.reviewPeer(d)
		if l.peers.All()[d].Barred() {
			l.peers.SendHave(d, true)
		}
	}
}

// reviewOwnVersion suspends the chat on this device while other members report that it needs a newer release of
// the app, and resumes it otherwise. An outdated device would encrypt with old keys, which a removed member may
// have.
func (l *Links) reviewOwnVersion() {
	ahead := l.peers.PeopleAhead()
	// Two people must report it, except in a chat of two, so that one malicious member cannot stop the chat.
	outdated := ahead >= 2 || ahead == 1 && len(l.facts.State().People()) <= 2
	switch {
	case outdated && l.facts.FatalError() == nil:
		l.owner.SetFatalError(session.UpdateProblem().View())
	case !outdated && l.facts.IsOutdated():
		l.owner.SetFatalError(nil)
		l.voting.Activate()
	}
}

// checkRules returns a user-facing error if state uses a newer format or log protocol version than this device
// supports.
func checkRules(state *wire.State, cfg session.Config) error {
	if state.GetFormat() <= ledger.Format && state.GetRules() <= cmp.Or(cfg.Rules, wire.Rules) {
		return nil
	}
	problem := session.UpdateProblem()
	problem.Cause = fmt.Errorf("format %d with rules %d: %w", state.GetFormat(), state.GetRules(), wire.ErrNewer)
	return problem
}

// SetForeign records that device d is unreachable because it runs a release with a different network protocol, and
// notifies the UI.
func (l *Links) SetForeign(now demes.Now, d demes.DeviceID, release demes.Release) {
	l.owner.SetNow(now)
	l.peers.SetForeign(d, release, now.Wall)
}

// showVersion fills in the fields of view that describe whether device d runs an older, newer or incompatible
// release.
func (l *Links) showVersion(view *demes.MemberView, d demes.DeviceID) {
	view.Release, view.Incompatible = l.releaseOf(d)
	view.Online = view.Online && !view.Incompatible
	view.Asleep = view.Asleep && view.Online
}

// releaseOf returns whether a device's release is older or newer than this one's, and whether the two cannot work together.
func (l *Links) releaseOf(d demes.DeviceID) (release demes.Release, isIncompatible bool) {
	v, known := l.peers.VersionOf(d)
	switch foreign := l.peers.Foreign(d); {
	case foreign != "":
		return foreign, true
	case !known:
	case v.Release > wire.Release || max(v.Rules, v.Needs) > l.facts.Config().Rules:
		return demes.ReleaseNewer, l.peers.IsIncompatible(d)
	case v.Release < wire.Release || v.Rules < l.facts.Config().Rules:
		return demes.ReleaseOlder, l.peers.IsIncompatible(d)
	}
	return "", false
}
