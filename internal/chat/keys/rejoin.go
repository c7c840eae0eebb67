package keys

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Backoff and limits of a device that rejoins. Delays are in ms.
const (
	RejoinMinDelay = 500   // first retry delay; doubles
	RejoinMaxDelay = 8_000 // longest retry delay
	RejoinHelpers  = 4     // members that get a GroupInfo request at once
	// RejoinGiveUpDelay is the retry delay at which an external commit that does not settle is abandoned. It has been
	// resent for 8 s by then.
	RejoinGiveUpDelay = 4_000
)

// NeedsKeys reports whether this device has no MLS keys and is an active member that may obtain them.
func (k *Keys) NeedsKeys() bool {
	me := k.facts.State().Members[k.facts.Self()]
	isActiveMember := me != nil && !me.Leaving && !k.facts.Gone()
	return k.group == nil && isActiveMember && k.facts.FatalError() == nil
}

// rejoinBackoff spaces the attempts to rejoin the MLS group.
var rejoinBackoff = timing.Backoff[int64]{Min: RejoinMinDelay, Max: RejoinMaxDelay}

// RequestRejoin asks other members to help this device rejoin the MLS group after it has lost its keys. It does
// nothing until an attempt is due (spec/members.md#rejoining).
func (k *Keys) RequestRejoin() {
	k.planRestart()
	if !k.NeedsKeys() || k.rejoinAt > k.facts.Now().Mono {
		return
	}
	if k.rejoin != nil && (k.rejoin.epoch != k.facts.State().Epoch || k.rejoin.restart) {
		k.dropRejoin() // another commit has ended its epoch, or the restart has not settled in time
	}
	if k.restart() {
		return
	}
	mayBeInLetter := len(k.peers.ConnectedMembers()) == 0 // the response to a letter takes days
	if k.rejoin != nil && k.rejoinDelay >= RejoinGiveUpDelay && !mayBeInLetter {
		k.dropRejoin() // nobody can process it: the GroupInfo may have been forged
		k.distrustHelpers, k.rejoinDelay = true, 0
	}
	k.rejoinDelay = rejoinBackoff.Next(k.rejoinDelay)
	k.rejoinAt = k.facts.Now().Mono + k.rejoinDelay
	if k.restartAt > k.facts.Now().Mono {
		k.rejoinAt = min(k.rejoinAt, k.restartAt)
	}
	// Rejoining takes two steps. First request a GroupInfo from members. Then send the resulting external commit to
	// one member, who puts it into the log.
	helpers := k.helpers()
	if k.rejoin != nil {
		if k.rejoin.epoch == k.facts.State().Epoch && len(helpers) > 0 { // one is enough to put it into the log
			k.peers.Send(helpers[0], &wire.Frame{Kind: &wire.Frame_Rejoin{Rejoin: &wire.Rejoin{Epoch: k.rejoin.epoch, Mls: k.rejoin.mls}}})
		}
		return
	}
	maxHelpers := RejoinHelpers
	if k.distrustHelpers {
		maxHelpers = 1 // one at a time, and only its response is accepted
	}
	asked := helpers[:min(maxHelpers, len(helpers))]
	if host, known := k.hosts.CurrentHost(); known && host != k.facts.Self() && !slices.Contains(asked, host) {
		asked = append([]demes.DeviceID{host}, asked...) // only it can end the wait between two rejoins
	}
	for _, d := range asked {
		k.helper = d
		k.peers.Send(d, &wire.Frame{Kind: &wire.Frame_KeysAsk{KeysAsk: &wire.KeysAsk{Epoch: k.facts.State().Epoch}}})
	}
}

// dropRejoin discards this device's pending MLS external commit.
func (k *Keys) dropRejoin() {
	k.rejoin = nil
	k.changes = append(k.changes, journal.SecretChange{Space: SpaceBack, Reset: true})
}

// helpers returns the connected members to ask for help in rejoining the MLS group, best first.
func (k *Keys) helpers() []demes.DeviceID {
	out := k.peers.ConnectedMembers()
	if len(out) == 0 {
		return nil
	}
	// Rotate through the members, because any of them may have lost its keys too.
	turn := k.nextHelper % len(out)
	k.nextHelper++
	out = append(slices.Clone(out[turn:]), out[:turn]...)
	first := func(d demes.DeviceID) {
		if at := slices.Index(out, d); at > 0 {
			copy(out[1:at+1], out[:at])
			out[0] = d
		}
	}
	// Prefer the Raft leader, unless an external commit has failed.
	if host, known := k.hosts.CurrentHost(); known && !k.distrustHelpers {
		first(host)
	}
	// The member that supplied the GroupInfo in use comes first of all.
	if k.rejoin != nil {
		first(k.helper)
	}
	return out
}

// StepKeysAsk answers a member that has lost its MLS keys by sending the current GroupInfo, with which the member
// can rejoin by an external commit.
func (k *Keys) StepKeysAsk(from demes.DeviceID, m *wire.KeysAsk) error {
	if !k.CanHelp() || m.GetEpoch() != k.facts.State().Epoch {
		return nil
	}
	if f := k.InfoFrame(); f != nil {
		k.peers.Send(from, f)
		return nil
	}
	return fmt.Errorf("no group info for %s: %w", from.Short(), wire.ErrInvalid)
}

// InfoFrame returns a frame with the GroupInfo of the current epoch, or nil if this device cannot make one.
func (k *Keys) InfoFrame() *wire.Frame {
	if !k.CanHelp() {
		return nil
	}
	if k.info == nil {
		info, err := k.group.GroupInfo(false)
		if err != nil {
			return nil
		}
		k.info = info
	}
	return &wire.Frame{Kind: &wire.Frame_KeysInfo{KeysInfo: &wire.KeysInfo{Epoch: k.facts.State().Epoch, GroupInfo: k.info}}}
}

// RejoinRequest returns the frame with which a device without keys asks for help: its external commit if it has
// one for the current epoch, and otherwise a request for a GroupInfo.
func (k *Keys) RejoinRequest() *wire.Frame {
	epoch := k.facts.State().Epoch
	if k.rejoin != nil && k.rejoin.epoch == epoch && !k.rejoin.restart {
		return &wire.Frame{Kind: &wire.Frame_Rejoin{Rejoin: &wire.Rejoin{Epoch: epoch, Mls: k.rejoin.mls}}}
	}
	return &wire.Frame{Kind: &wire.Frame_KeysAsk{KeysAsk: &wire.KeysAsk{Epoch: epoch}}}
}

// StepKeysInfo handles a GroupInfo from a member: it creates and sends the external commit with which this device
// rejoins the MLS group. The GroupInfo must match the committed log, so that nobody can lure this device into an
// old epoch that includes a removed member.
func (k *Keys) StepKeysInfo(from demes.DeviceID, m *wire.KeysInfo) error {
	if k.rejoin != nil && k.rejoin.epoch != k.facts.State().Epoch {
		k.dropRejoin() // another commit has ended its epoch
	}
	needsInfo := k.group == nil && k.rejoin == nil
	isDistrusted := k.distrustHelpers && from != k.helper
	if !needsInfo || isDistrusted {
		return nil
	}
	if m.GetEpoch() != k.facts.State().Epoch || k.facts.State().Members[k.facts.Self()] == nil {
		return nil
	}
	if !k.facts.State().Group.MatchesInfo(m.GetGroupInfo()) {
		return fmt.Errorf("group info from %s does not match the settled log: %w", from.Short(), wire.ErrInvalid)
	}
	join, err := k.externalJoin()
	if err != nil {
		return err
	}
	group, commit, err := mls.JoinExternal(m.GetGroupInfo(), k.facts.State().Group.Tree(), join, k.facts.Policy())
	if err != nil {
		return fmt.Errorf("rejoin with the group info from %s: %w", from.Short(), err)
	}
	k.helper = from
	k.saveRejoin(&ExternalCommit{mls: commit, group: group, epoch: k.facts.State().Epoch})
	k.rejoinAt, k.rejoinDelay = k.facts.Now().Mono, 0
	k.RequestRejoin()
	return nil
}

// externalJoin returns the parameters for an external commit whose new leaf replaces this device's current leaf.
func (k *Keys) externalJoin() (mls.ExternalJoin, error) {
	profile, err := NewProfile(k.facts.Config(), k.facts.State().Suite, k.facts.RawChatID())
	if err != nil {
		return mls.ExternalJoin{}, err
	}
	join := mls.ExternalJoin{
		Profile: profile, AuthenticatedData: wire.SealVoucher(k.facts.Config().Key, k.facts.ChatID(), k.facts.State().Epoch, profile.Key.Public()),
	}
	k.facts.State().Group.Members(func(i mls.LeafIndex, leaf *mls.LeafNode) bool {
		if ledger.LeafDevice(leaf) == k.facts.Self() {
			join.Replace = &i
		}
		return join.Replace == nil
	})
	return join, nil
}

// saveRejoin persists this device's MLS external commit and the group state that results from it.
func (k *Keys) saveRejoin(back *ExternalCommit) {
	k.rejoin = back
	records := append(recordsOf(back.group.Records()), journal.Value{Name: "commit", Data: back.mls}, journal.Value{Name: "ends", Data: journal.Number(back.epoch)})
	k.changes = append(k.changes, journal.SecretChange{Space: SpaceBack, Reset: true, Put: records})
}

// finishRejoin switches to the MLS group state from this device's external commit, once that commit has taken
// effect in the log.
func (k *Keys) finishRejoin() {
	for _, old := range []*mls.Group{k.group, k.suspended} {
		if old != nil {
			k.retainPast(old, 0)
		}
	}
	k.group, k.suspended, k.changed = k.rejoin.group, nil, false
	k.group.Saved()
	k.changes = append(k.changes, journal.SecretChange{Space: SpaceNow, Reset: true, Put: recordsOf(k.group.Records())},
		journal.SecretChange{Space: SpaceBack, Reset: true})
	k.rejoin, k.info, k.rejoinAt, k.rejoinDelay, k.nextHelper, k.distrustHelpers = nil, nil, 0, 0, 0, false
	k.PlanRefresh()
	k.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// RejoinDue returns the time at which the next attempt to rejoin the MLS group is due, in monotonic ms, or 0 if
// none is.
func (k *Keys) RejoinDue() int64 {
	if k.NeedsKeys() && (k.hosts.Raft().IsHost() || len(k.peers.ConnectedMembers()) > 0) {
		return max(k.rejoinAt, 1)
	}
	return 0
}
