package membership

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// JoinServer handles the requests of devices that want to join the chat, as members or as keepers.
type JoinServer struct {
	facts      *session.Facts
	roster     *session.Roster
	peers      *session.Peers
	hosts      *session.Hosts
	out        *session.Turn
	outbox     *outbox.Outbox
	membership *Membership

	open            bool                              // knocks from this machine and private networks are admitted without asking
	mailed          int                               // how many requests by mail were admitted
	knocks          map[demes.DeviceID]*knock         // requests without an invite that wait for a decision
	candidates      map[demes.DeviceID]*candidate     // requests by the lasting link that wait for an admin
	declined        []demes.AccountID                 // guests of the lasting link, oldest first
	keepers         map[demes.DeviceID]uint64         // keepers that this device is adding: the sequence number of the event
	keeperAddresses map[demes.DeviceID]*advertisement // the addresses that keepers advertise
	bases           map[demes.DeviceID]*joinBase      // join snapshots of newly added devices, until these have connected
	returning       map[demes.AccountID]returnRequest // by member
	admission       *wire.Admission                   // of this device; nil: it founded the chat, or an older release admitted it
}

// HandleJoin validates a join request and returns the response. The joiner repeats the identical request until it
// is refused or has joined (spec/members.md#joining).
func (js *JoinServer) HandleJoin(from demes.DeviceID, address string, ask *wire.JoinAsk) *wire.JoinAnswer {
	body, device, err := js.facts.Checker().OpenJoin(ask.GetRequest())
	valid := err == nil && device == from && demes.ChatID(wire.HashOf(body.GetChat())) == js.facts.ChatID()
	if !valid || js.facts.Gone() || js.facts.IsKeeper() {
		return refuse(demes.CodeRefused)
	}
	if js.membership.isFromRevokedDevice(body) {
		return refuse(demes.CodeRefused)
	}
	isOutdated := js.membership.hasLeftSince(device, body, ask.GetBeganMs())
	if isOutdated && !js.facts.State().IsMember(device) && !js.isBeingAdded(device) {
		delete(js.membership.admitted, device)
		return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused), Out: true}
	}
	earlier := js.membership.admitted[device]
	answer := js.handleVerified(device, address, body, ask)
	if who := js.membership.admitted[device]; who != nil {
		who.beganMs = ask.GetBeganMs()
		if address == MailAddress {
			js.mailed++
			who.rank = js.mailed
			js.membership.recordMailed(who, earlier, device, body)
		}
	}
	if isOutdated && answer.GetState() == wire.JoinAnswer_WELCOME {
		answer.Out = true // it was added while its owner left, and only it can remove itself
		return answer
	}
	isPending := js.isBeingAdded
	if body.GetKeeper() {
		isPending = js.isKeeperBeingAdded
	}
	if answer.GetState() == wire.JoinAnswer_REFUSED && isPending(device) {
		answer = js.addWaitReason(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING}) // after a refusal it would give up, and become a member anyway
	}
	isNewDevice := ask.GetAdvert() == nil && !body.GetKeeper()
	if answer.GetState() == wire.JoinAnswer_WAITING && isNewDevice && !js.isOut(accountOf(body)) {
		js.explainToMember(device, accountOf(body), answer)
	}
	if answer.GetCode() == string(demes.CodeRefused) {
		answer.Detail = string(js.WhyRefused(body))
	}
	answer.Out = ask.GetReturns() && answer.GetState() == wire.JoinAnswer_REFUSED && js.isOut(accountOf(body))
	return answer
}

// hasLeftSince reports whether the owner of a joining device has left the chat after starting the join, which
// makes the request obsolete. beganMs is when the join started, or 0 for just now.
func (m *Membership) hasLeftSince(joiner demes.DeviceID, body *wire.JoinBody, beganMs int64) bool {
	return beganMs != 0 && m.roster.HasLeftSince(accountOf(body), beganMs, joiner)
}

// BeganAfterLeaving reports whether the owner of a joining device is known to have left the chat, and to have
// started the join at beganMs only afterwards.
func (js *JoinServer) BeganAfterLeaving(joiner demes.DeviceID, body *wire.JoinBody, beganMs int64) bool {
	hasLeft := js.roster.HasLeftSince(accountOf(body), 0, joiner)
	return hasLeft && !js.roster.HasLeftSince(accountOf(body), beganMs, joiner)
}

// isBeingAdded reports whether a pending MLS commit adds the device to the chat.
func (js *JoinServer) isBeingAdded(device demes.DeviceID) bool { return js.beingAddedFrom(0)[device] }

// beingAddedFrom returns the devices that a pending MLS commit for the given epoch, or a later one, adds.
func (js *JoinServer) beingAddedFrom(epoch uint64) map[demes.DeviceID]bool {
	added := map[demes.DeviceID]bool{}
	for author, seq := range js.facts.Pending().Commits {
		e, commit := js.facts.Pending().Get(demes.EventID{Device: author, Seq: seq}), &wire.Commit{}
		if e == nil || wire.Unmarshal(e.Payload, commit) != nil || commit.GetEpoch() < epoch {
			continue
		}
		for _, change := range commit.GetChanges() {
			if _, d, err := js.facts.Checker().OpenJoin(change.GetAdd()); err == nil {
				added[d] = true
			}
		}
	}
	return added
}

// isOut reports whether a person was in the chat, and has left or was removed.
func (js *JoinServer) isOut(account demes.AccountID) bool {
	if js.facts.State().DevicesOf(account) > 0 {
		return js.membership.isBeingRemoved(account) || js.roster.IsDeparting(account)
	}
	return slices.ContainsFunc(demes.SortedDevices(js.facts.State().Gone), func(d demes.DeviceID) bool { return js.roster.PersonOf(d) == account })
}

// handleVerified returns the response to a join request whose signatures and chat ID are verified. A device that
// is already a member gets its join snapshot. Any other is queued for adding, refused, or told to wait.
func (js *JoinServer) handleVerified(device demes.DeviceID, address string, body *wire.JoinBody, ask *wire.JoinAsk) *wire.JoinAnswer {
	if wire.KnownRules(body.GetRules()) < js.facts.RequiredRules() {
		return refuse(demes.CodeNeedsUpdate)
	}
	if body.GetKeeper() {
		return js.handleKeeperJoin(device, body, ask.GetRequest())
	}
	removed := js.membership.isBeingRemoved(accountOf(body)) || js.roster.RemovalOf(js.facts.State().Members[device]) != nil
	if removed || !js.facts.State().IsMember(device) && js.roster.IsDeparting(accountOf(body)) {
		return js.handleRemoved(body)
	}
	if js.facts.State().Members[device] != nil {
		delete(js.membership.admitted, device)
		delete(js.knocks, device)
		if js.peers.Behind() { // from an old state, a device that returns would not know what it has written itself
			return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
		}
		if base := js.buildBase(device); base != nil {
			return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Base: base}
		}
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	}
	if js.needsApproval(device, body) {
		return js.handleUnapproved(device, address, body, ask)
	}
	who, err := js.parseApplicant(body, ask)
	if err != nil {
		return refuse(demes.CodeRefused)
	}
	reentersUninvited := ask.GetAdvert() != nil && len(body.GetInviteKey()) == 0
	switch reason := js.membership.stateForJoins().CheckJoin(js.facts.Self(), body, device); {
	case js.membership.excludes(body):
		return refuse(demes.CodeRefused)
	case reentersUninvited && js.roster.IsRemovedInLog(accountOf(body)):
		return refuse(demes.CodeRefused) // the advert in this response makes it ask again, with a key for an invite
	case reason == ledger.VoidFull:
		return refuse(demes.CodeChatFull)
	case reason == "" && address != MailAddress && js.isHeldOpen(body): // the mailbox knows who was in time
		return js.addWaitReason(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
	case reason == "" && js.AcceptsAdmission(device, ask.GetAdvert().GetAdmission()):
		return js.addWaitReason(js.admit(device, who))
	case reason == "" && isKnock(js.facts.State(), body) && ask.GetReturns():
		return refuse(demes.CodeRefused)
	case reason == "" && isKnock(js.facts.State(), body):
		return js.handleKnock(device, address, who, ask)
	case reason == "":
		return js.addWaitReason(js.admit(device, who))
	case reason == ledger.VoidInvite && js.mayReturn(device, body, ask):
		return js.inviteReturning(body)
	case reason == ledger.VoidInvite && js.mayBecomeValid(body):
		return js.inviteNotReadyResponse()
	}
	return refuse(demes.CodeRefused)
}

// handleRemoved responds to a join request from a person whose removal or departure from the chat is still in
// progress. The response is WAITING if the request has a new invite, and a refusal otherwise.
func (js *JoinServer) handleRemoved(body *wire.JoinBody) *wire.JoinAnswer {
	if len(body.GetInviteKey()) == 0 || js.membership.excludes(body) {
		return refuse(demes.CodeRefused)
	}
	// Wait, so that the joiner does not inherit the read access of the old membership.
	return js.inviteNotReadyResponse()
}

// inviteNotReadyResponse returns the WAITING response for a joiner whose invite is not committed yet.
func (js *JoinServer) inviteNotReadyResponse() *wire.JoinAnswer {
	answer := js.addWaitReason(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
	if len(answer.Awaited) == 0 {
		answer.Detail = wire.NotReady
	}
	return answer
}

// addWaitReason tells a waiting joiner which members must come online, by adding that detail to the join response,
// which it returns. The response is changed only if its state is WAITING and the chat has no Raft leader.
func (js *JoinServer) addWaitReason(answer *wire.JoinAnswer) *wire.JoinAnswer {
	if _, known := js.hosts.CurrentHost(); !known && answer.GetState() == wire.JoinAnswer_WAITING {
		js.hosts.WaitsFor().FillAnswer(answer)
	}
	return answer
}

// parseApplicant parses and validates the MLS key package of a join request. It applies the same checks that the
// members will apply to the MLS commit that adds the device.
func (js *JoinServer) parseApplicant(body *wire.JoinBody, ask *wire.JoinAsk) (*applicant, error) {
	sum := demes.Sum(ask.GetKeyPackage())
	if !bytes.Equal(sum[:], body.GetKeyPackageHash()) {
		return nil, fmt.Errorf("key package is not the one of the request: %w", wire.ErrInvalid)
	}
	keys, err := mls.ParseKeyPackage(ask.GetKeyPackage())
	if err != nil {
		return nil, err
	}
	account, device := wire.CredentialBearer(keys.Leaf.Credential.Identity)
	matchesRequest := device == wire.Device(body.GetCert().GetDevice()) && account == accountOf(body)
	if keys.Suite != js.facts.State().Suite || !matchesRequest || !bytes.Equal(keys.Bytes(), ask.GetKeyPackage()) {
		return nil, fmt.Errorf("key package of another suite, device or account: %w", wire.ErrInvalid)
	}
	if err := keys.Check(js.facts.Policy(), time.UnixMilli(js.facts.State().LogMs)); err != nil {
		return nil, err
	}
	return &applicant{request: ask.GetRequest(), keys: keys, replaces: wire.Device(body.GetReplaces())}, nil
}

// accountOf returns the account in the certificate of a join request.
func accountOf(body *wire.JoinBody) demes.AccountID {
	return demes.AccountID(wire.HashOf(body.GetCert().GetAccount()))
}

// mayBecomeValid reports whether the currently invalid invite in a join request may still become valid. That is
// possible if the invite is not committed yet, this device's log is behind, or the chat has no Raft leader.
func (js *JoinServer) mayBecomeValid(body *wire.JoinBody) bool {
	if _, known := js.hosts.CurrentHost(); !known || js.peers.Behind() {
		return true
	}
	return js.isInvitePending(body.GetInviteKey())
}

// isInvitePending reports whether a pending event of any member creates the invite with this public key.
func (js *JoinServer) isInvitePending(key []byte) bool {
	for _, log := range js.facts.Pending().Logs {
		for _, e := range log {
			invite := &wire.Invite{}
			if e.Kind == demes.KindInvite && wire.Unmarshal(e.Payload, invite) == nil && bytes.Equal(invite.GetInviteKey(), key) {
				return true
			}
		}
	}
	return false
}

// admit queues a valid join request for the next MLS commit. It returns a WAITING response, or a refusal if the
// queue is full.
func (js *JoinServer) admit(device demes.DeviceID, who *applicant) *wire.JoinAnswer {
	if len(js.membership.admitted) >= MaxWanted {
		return refuse(demes.CodeTooMany)
	}
	js.membership.admitted[device] = who
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
}

// refuse returns the response that refuses a join request with the given code.
func refuse(code demes.Code) *wire.JoinAnswer {
	return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)}
}
