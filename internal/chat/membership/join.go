package membership

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// AnswerJoin answers a device that wants to join. The joiner repeats the identical
// request until it is refused or welcomed (docs/protocol.md#joining).
func (m *Membership) AnswerJoin(from demes.DeviceID, address string, ask *wire.JoinAsk) *wire.JoinAnswer {
	body, device, err := wire.OpenJoin(ask.GetRequest())
	if err != nil || device != from || demes.ChatID(wire.HashOf(body.GetChat())) != m.s.ChatID() || m.s.Gone() || m.s.IsKeeper() {
		return refuse(demes.CodeRefused)
	}
	if m.isOfRevoked(body) {
		return refuse(demes.CodeRefused)
	}
	answer := m.answerRequest(device, address, body, ask)
	if _, hosted := m.s.CurrentHost(); !hosted && answer.GetState() == wire.JoinAnswer_REFUSED && m.isBeingAdded(device) {
		return m.sayWhoIsMissing(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING}) // it would give up, and be a member all the same
	}
	answer.Out = ask.GetReturns() && answer.GetState() == wire.JoinAnswer_REFUSED && m.isOut(accountOf(body))
	return answer
}

// isBeingAdded reports whether a pending commit adds a device.
func (m *Membership) isBeingAdded(device demes.DeviceID) bool {
	addsIt := func(change *wire.Change) bool {
		_, added, err := wire.OpenJoin(change.GetAdd())
		return err == nil && added == device
	}
	for author, seq := range m.s.Pending().Commits {
		e, commit := m.s.Pending().Get(demes.EventID{Device: author, Seq: seq}), &wire.Commit{}
		if e != nil && wire.Unmarshal(e.Payload, commit) == nil && slices.ContainsFunc(commit.GetChanges(), addsIt) {
			return true
		}
	}
	return false
}

// isOut reports whether a person was in the chat, and has left or was removed.
func (m *Membership) isOut(account demes.AccountID) bool {
	if m.s.State().DevicesOf(account) > 0 {
		return m.isBeingRemoved(account) || m.s.IsDeparting(account)
	}
	return slices.ContainsFunc(demes.SortedDevices(m.s.State().Gone), func(d demes.DeviceID) bool { return m.s.PersonOf(d) == account })
}

// answerRequest answers a request for this chat whose signatures are good.
func (m *Membership) answerRequest(device demes.DeviceID, address string, body *wire.JoinBody, ask *wire.JoinAsk) *wire.JoinAnswer {
	if wire.RulesOr(body.GetRules()) < m.s.Needs() {
		return refuse(demes.CodeNeedsUpdate)
	}
	if body.GetKeeper() {
		return m.answerKeeper(device, body, ask.GetRequest())
	}
	if m.isBeingRemoved(accountOf(body)) || m.s.RemovalOf(m.s.State().Members[device]) != nil || !m.s.State().IsMember(device) && m.s.IsDeparting(accountOf(body)) {
		return m.answerRemoved(body)
	}
	if m.s.State().Members[device] != nil {
		delete(m.admitted, device)
		delete(m.knocks, device)
		if m.s.Behind() { // from an old state, a device that returns would not know what it has written itself
			return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
		}
		if base := m.welcome(device); base != nil {
			return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Base: base}
		}
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	}
	who, err := m.readApplicant(body, ask)
	if err != nil {
		return refuse(demes.CodeRefused)
	}
	switch reason := m.corrected().CheckJoin(m.s.Self(), body, device); {
	case m.shutsOut(body):
		return refuse(demes.CodeRefused)
	case reason == ledger.VoidFull:
		return refuse(demes.CodeChatFull)
	case reason == "" && m.Vouches(device, ask.GetCard().GetAdmission()):
		return m.sayWhoIsMissing(m.admit(device, who))
	case reason == "" && isKnock(m.s.State(), body) && ask.GetReturns():
		return refuse(demes.CodeRefused)
	case reason == "" && isKnock(m.s.State(), body):
		return m.answerKnock(device, address, who, ask)
	case reason == "":
		return m.sayWhoIsMissing(m.admit(device, who))
	case reason == ledger.VoidInvite && m.follows(device, body, ask):
		return m.inviteFollower(body)
	case reason == ledger.VoidInvite && m.mayBecomeValid(body):
		return m.waitForInvite()
	}
	return refuse(demes.CodeRefused)
}

// answerRemoved answers a device whose removal or departure has not taken effect yet. With a new invite, it
// has to wait for that: it would inherit what the old membership may read.
func (m *Membership) answerRemoved(body *wire.JoinBody) *wire.JoinAnswer {
	if len(body.GetInviteKey()) == 0 || m.shutsOut(body) {
		return refuse(demes.CodeRefused)
	}
	return m.waitForInvite()
}

// waitForInvite answers a device whose invite has not settled yet.
func (m *Membership) waitForInvite() *wire.JoinAnswer {
	answer := m.sayWhoIsMissing(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
	answer.Detail = cmp.Or(answer.Detail, wire.NotReady)
	return answer
}

// sayWhoIsMissing adds to an answer who has to come online before the joiner is let in.
func (m *Membership) sayWhoIsMissing(answer *wire.JoinAnswer) *wire.JoinAnswer {
	if _, known := m.s.CurrentHost(); !known && answer.GetState() == wire.JoinAnswer_WAITING {
		_, answer.Detail = m.s.WaitsFor()
	}
	return answer
}

// readApplicant checks the key package of a request in the same way as the members will
// check the commit that adds it.
func (m *Membership) readApplicant(body *wire.JoinBody, ask *wire.JoinAsk) (*applicant, error) {
	sum := demes.Sum(ask.GetKeyPackage())
	if !bytes.Equal(sum[:], body.GetKeyPackageHash()) {
		return nil, fmt.Errorf("key package is not the one of the request: %w", wire.ErrInvalid)
	}
	keys, err := mls.ParseKeyPackage(ask.GetKeyPackage())
	if err != nil {
		return nil, err
	}
	account, device := wire.CredentialBearer(keys.Leaf.Credential.Identity)
	if keys.Suite != m.s.State().Suite || device != wire.Device(body.GetCert().GetDevice()) || account != accountOf(body) ||
		!bytes.Equal(keys.Bytes(), ask.GetKeyPackage()) {
		return nil, fmt.Errorf("key package of another suite, device or account: %w", wire.ErrInvalid)
	}
	if err := keys.Check(m.s.Policy(), time.UnixMilli(m.s.State().LogMs)); err != nil {
		return nil, err
	}
	return &applicant{request: ask.GetRequest(), keys: keys, replaces: wire.Device(body.GetReplaces())}, nil
}

// accountOf returns the account that a request names.
func accountOf(body *wire.JoinBody) demes.AccountID {
	return demes.AccountID(wire.HashOf(body.GetCert().GetAccount()))
}

// mayBecomeValid reports whether an invite that is not valid here may become so: its
// event is pending, this device is behind, or there is no host to settle it.
func (m *Membership) mayBecomeValid(body *wire.JoinBody) bool {
	if _, known := m.s.CurrentHost(); !known || m.s.Behind() {
		return true
	}
	for _, log := range m.s.Pending().Logs {
		for _, e := range log {
			invite := &wire.Invite{}
			if e.Kind == demes.KindInvite && wire.Unmarshal(e.Payload, invite) == nil && bytes.Equal(invite.GetInviteKey(), body.GetInviteKey()) {
				return true
			}
		}
	}
	return false
}

// admit accepts a valid request. NextCommit adds the device.
func (m *Membership) admit(device demes.DeviceID, who *applicant) *wire.JoinAnswer {
	if len(m.admitted) >= MaxWanted {
		return refuse(demes.CodeTooMany)
	}
	m.admitted[device] = who
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
}

// refuse returns the answer for a refused request.
func refuse(code demes.Code) *wire.JoinAnswer {
	return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)}
}

// joinBase is the state right after a device was added. Its welcome message fits only
// this state.
type joinBase struct {
	state []byte
	group *mls.Observer
	index uint64
}

// welcome returns what a device that was just added needs to begin: the state after its
// add, and the welcome message for it. If that state is no longer kept, it returns the
// newest one, and the device comes in by an external commit
// (docs/protocol.md#rejoining). It returns nil while the settled log is not durable.
func (m *Membership) welcome(device demes.DeviceID) *wire.Base {
	if !m.s.IsDurable() {
		return nil
	}
	at, member := m.bases[device], m.s.State().Members[device]
	if at == nil {
		at = &joinBase{m.s.State().Encode(), m.s.State().Group, m.s.State().Head.Index}
	}
	base := &wire.Base{State: &wire.State{}, Lines: m.s.Lines().Wire(), Found: m.s.Found(), Tree: at.group.Tree(), Admission: m.admissionOf(member)}
	base.Removals = m.newestNoted()
	if wire.Unmarshal(at.state, base.State) != nil {
		return nil
	}
	if member.SinceEpoch == at.group.Epoch() {
		base.Welcome = m.WelcomeAt(member.SinceIndex)
	}
	return base
}

// commitAt reads the commit at an index of the settled log. It returns nil if there is
// none, or this device does not have that part of the log.
func (m *Membership) commitAt(index uint64) *wire.Commit {
	entries, err := m.s.Store().Settled(m.s.ChatID(), index, 1)
	if err != nil || len(entries) == 0 || entries[0].Event == nil || entries[0].Event.Kind != demes.KindCommit {
		return nil
	}
	commit := &wire.Commit{}
	if wire.Unmarshal(entries[0].Event.Payload, commit) != nil {
		return nil
	}
	return commit
}

// WelcomeAt returns the MLS Welcome of the commit at an index.
func (m *Membership) WelcomeAt(index uint64) []byte { return m.commitAt(index).GetWelcome() }

// SaveBase keeps the state right after a commit for the devices that it added, and
// drops the states of devices that have arrived. Call it when a commit has just been
// applied.
func (m *Membership) SaveBase() {
	for device, at := range m.bases {
		if member := m.s.State().Members[device]; member == nil || member.LastSeq > 0 || m.s.IsConnected(device) || at.index > m.s.State().Head.Index {
			delete(m.bases, device)
		}
	}
	var state []byte
	for _, device := range demes.SortedDevices(m.s.State().Members) {
		if member := m.s.State().Members[device]; member.SinceIndex == m.s.State().Head.Index && device != m.s.Self() && len(m.bases) < MaxWanted {
			if state == nil {
				state = m.s.State().Encode()
			}
			m.bases[device] = &joinBase{state, m.s.State().Group, m.s.State().Head.Index}
		}
	}
}
