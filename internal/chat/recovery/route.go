package recovery

import (
	"cmp"
	"crypto/ed25519"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// route is this device's progress in joining a higher side (spec/log.md#going-to-a-higher-side). The zero value means that
// no higher side is visible.
type route struct {
	since        int64 // Mono ms since when some higher side has been visible
	line         uint64
	host         demes.DeviceID
	contacts     []demes.DeviceID  // the devices there that may admit this device, or about which the user is asked
	needsConsent bool              // the user has to agree first
	seenAt       int64             // Mono ms since when this side has been the target
	agreed       []demes.DeviceID  // the contacts that the user has approved
	suspect      bool              // the state that they sent needs the user's approval
	undone       []rollback.Change // by entering that state
	reentry      *reentry          // nil: this device does not ask to be readmitted
}

// reentry is this device's request to be readmitted by a higher side.
type reentry struct {
	ask     *wire.JoinAsk
	secrets *mls.KeyPackageSecrets
	answers map[demes.DeviceID]wire.JoinAnswer_State // the last response of each contact
}

// approachSide takes the next step towards joining the winning side (partition) of a split chat. It returns the
// progress to show in the UI, or nil. Passing a nil side cancels the attempt.
func (r *Recovery) approachSide(to *side, own Rank) *demes.ApartView {
	w := &r.route
	if to == nil {
		*w = route{}
		return nil
	}
	if r.higherSeen.last == 0 || w.since == 0 && r.facts.Now().Mono-r.higherSeen.last >= AttemptTimeout {
		r.higherSeen.since = r.facts.Now().Mono
	}
	r.higherSeen.last = r.facts.Now().Mono
	if w.since == 0 || w.line != to.line {
		*w = route{since: cmp.Or(w.since, r.facts.Now().Mono), seenAt: r.facts.Now().Mono, line: to.line}
	}
	w.host, w.contacts = to.host, r.contactsOf(to, !w.suspect && to.isSafe(own))
	undone, err := r.undoneBySwitch(to.line)
	if err != nil {
		r.status.Halt(err)
		return nil
	}
	p := rollback.Proposal{Line: to.line, With: to.devices, IsUnverified: len(w.contacts) == 0, Undone: undone}
	p.Undone = append(p.Undone, rollback.Missing(w.undone, p.Undone)...)
	p = r.gate.CarryOver(p)
	r.gate.RecordFollowers(p)
	permit, isAllowed := r.gate.Allows(p, to.known.People)
	w.needsConsent = !isAllowed
	if w.needsConsent || len(w.contacts) == 0 {
		w.contacts = to.devices
	}
	bothSmall := own.Followers == 0 && to.known.Followers < 2
	mayElect := bothSmall && r.hosts.Raft().LostAt() != 0 && !r.elapsed(r.hostLostAt(), session.HostConfirmTimeout)
	needsSwitch := to.line != own.Line || to.forgives
	byLog := r.facts.Checked() && slices.ContainsFunc(w.contacts, func(d demes.DeviceID) bool { return r.exchangesFrames(d) && !slices.Contains(r.noLog, d) })
	// The step is to wait, to ask the user, to switch to that side's log, or to request readmission.
	switch {
	case !r.elapsed(w.since, SwitchDelay) || mayElect:
		return nil
	case w.needsConsent && (r.isLeaving() || !r.elapsed(w.seenAt, PromptDelay)): // more of its devices may become visible
		return nil
	case w.needsConsent:
		w.reentry = nil
		return r.askAboutSide(p)
	case byLog && needsSwitch && r.reaches(to.line):
		r.StartSwitch(to.line, permit)
	case r.isLeaving():
		return nil
	case r.facts.IsKeeper(): // a keeper has no keys, and cannot be readmitted by itself
		return r.newStepView(demes.ApartAskInvite, w.contacts...)
	case r.mayGetLog(to) && !r.elapsed(w.since, AttemptTimeout):
		return nil
	default:
		return r.requestReentry()
	}
	return r.newStepView(demes.ApartMoving, w.contacts...)
}

// contactsOf returns the devices in another partition that this device may ask for readmission to the chat. These
// are the devices that the user has approved, plus all known members if trustMembers is true.
func (r *Recovery) contactsOf(to *side, trustMembers bool) []demes.DeviceID {
	return slices.DeleteFunc(slices.Clone(to.devices), func(d demes.DeviceID) bool {
		return !slices.Contains(r.route.agreed, d) && !(trustMembers && r.facts.State().IsMember(d))
	})
}

// mayGetLog reports whether this device may be able to join another partition of the chat simply by fetching that
// partition's log, without asking to be added as a member again.
func (r *Recovery) mayGetLog(to *side) bool {
	_, known := r.facts.Lines().Path(to.line)
	// Some member there must still regard this device as a member. Members that failed to supply the log do not count.
	knows := func(d demes.DeviceID) bool {
		heard := r.adverts.received[d]
		mutualMembers := r.facts.State().IsMember(d) && (heard == nil || heard.GetKnows())
		return mutualMembers && !slices.Contains(r.noLog, d)
	}
	return (!known || r.reaches(to.line)) && slices.ContainsFunc(to.devices, knows)
}

// isNewSideInSight reports whether a better side (partition of the chat) was discovered within the last
// AttemptTimeout. If so, this device should try to join it, and must not start its own Raft group.
func (r *Recovery) isNewSideInSight() bool {
	// Rediscovering the same side does not extend the time.
	return r.route.since != 0 && !r.elapsed(r.higherSeen.since, AttemptTimeout)
}

// requestReentry prepares this device's request to be readmitted by another partition of the chat. It returns the
// request's progress for the UI, or nil if the request cannot be built.
func (r *Recovery) requestReentry() *demes.ApartView {
	w := &r.route
	out := slices.ContainsFunc(w.contacts, func(d demes.DeviceID) bool { return r.adverts.received[d] != nil && r.adverts.received[d].GetOut() })
	if (w.reentry == nil || w.reentry.ask.GetReturns() != out) && !r.facts.Config().Planted.Has(planted.Homebound) {
		w.reentry = r.newReentry(out)
		r.adverts.resetBackoff()
	}
	if w.reentry == nil {
		return nil
	}
	said := func(state wire.JoinAnswer_State) []demes.DeviceID {
		return slices.DeleteFunc(slices.Clone(w.contacts), func(d demes.DeviceID) bool { return w.reentry.answers[d] != state })
	}
	switch knocked := said(wire.JoinAnswer_KNOCKING); {
	case len(said(wire.JoinAnswer_REFUSED)) == len(w.contacts):
		return r.newStepView(demes.ApartAskInvite, w.contacts...)
	case len(knocked) > 0 && len(said(wire.JoinAnswer_WAITING)) == 0:
		step := r.newStepView(demes.ApartKnocking, knocked...)
		step.Code = membership.KnockCode(r.facts.Self(), knocked[0])
		return step
	}
	return r.newStepView(demes.ApartMoving, w.contacts...)
}

// newReentry builds a signed request to rejoin the chat in another partition, or returns nil on error. wasMember
// is true if that partition lists this device as a former member.
func (r *Recovery) newReentry(wasMember bool) *reentry {
	me := r.facts.State().Members[r.facts.Self()]
	secrets, err := keys.NewKeyPackage(*r.facts.Config(), r.facts.ChatID(), uint32(r.facts.State().Suite))
	if err != nil {
		return nil
	}
	ask := &wire.JoinAsk{KeyPackage: secrets.KeyPackage.Bytes(), Returns: wasMember}
	sum, nonce := demes.Sum(ask.KeyPackage), r.facts.Config().Salt()
	var invite ed25519.PrivateKey
	// A former member needs an invite, so the request includes a public key for that invite.
	if wasMember {
		secret := demes.Sum(r.facts.Config().Key.Seed(), sum[:])
		invite = ed25519.NewKeyFromSeed(secret[:])
	}
	ask.Request = wire.SealJoin(r.facts.Config().Key, invite, &wire.JoinBody{
		Chat: r.facts.RawChatID(), Cert: r.facts.Config().Cert, Name: me.Name, Addresses: me.Addresses, KeyPackageHash: sum[:], Nonce: nonce[:],
		NotAfterMs: wire.NoEnd, Rules: r.facts.Config().Rules,
	})
	return &reentry{ask: ask, secrets: secrets, answers: map[demes.DeviceID]wire.JoinAnswer_State{}}
}

// Welcome holds the join snapshot and the secrets with which this device can re-enter the chat.
type Welcome struct {
	Base    *wire.Base
	Secrets *mls.KeyPackageSecrets
	Agreed  bool // the user trusts the sender
}

// handleReentryResponse records a peer's response to this device's request to rejoin the chat in another
// partition. It returns the join snapshot and secrets if the device was admitted, and nil otherwise.
func (r *Recovery) handleReentryResponse(from demes.DeviceID, answer *wire.JoinAnswer) *Welcome {
	w := &r.route
	if w.reentry == nil || answer == nil || !slices.Contains(w.contacts, from) {
		return nil
	}
	w.reentry.answers[from] = answer.GetState()
	if answer.GetCode() == string(demes.CodeTooMany) {
		w.reentry.answers[from] = wire.JoinAnswer_WAITING
	}
	if answer.GetState() != wire.JoinAnswer_WELCOME {
		return nil
	}
	return &Welcome{Base: answer.GetBase(), Secrets: w.reentry.secrets, Agreed: slices.Contains(w.agreed, from)}
}

// MayEnter reports whether this device may enter the state of a welcome. isSuspect says that the state needs trust, and
// undone lists the changes that it lacks. Otherwise the attempt is suspended until the user agrees.
func (r *Recovery) MayEnter(welcome *Welcome, isSuspect bool, undone []rollback.Change) bool {
	w := &r.route
	isSuspect = isSuspect && !welcome.Agreed
	p := r.gate.CarryOver(rollback.Proposal{Line: w.line, With: w.contacts, Undone: undone})
	_, isAllowed := r.gate.Allows(p, 0)
	if isAllowed && !isSuspect {
		return true
	}
	w.suspect, w.undone, w.reentry, r.reviewedAt = w.suspect || isSuspect, undone, nil, 0
	return false
}

// trustContacts records that the user trusts the devices of the side in sight, if there is one.
func (r *Recovery) trustContacts() {
	w := &r.route
	if w.since == 0 {
		return
	}
	w.agreed = w.contacts
	if w.line == r.facts.State().Head.Line {
		r.hosts.Raft().TrustHost(w.host)
		w.since = r.facts.Now().Mono // its order is accepted from here on, and gets time to arrive
	}
}

// inviteAdvice returns a UI prompt that advises the user to reunite a split chat with an invite, or nil if no
// invite is needed.
func (r *Recovery) inviteAdvice(own Rank) *demes.ApartView {
	if r.isLeaving() {
		return nil
	}
	// An invite is needed when the losing partition does not recognize this device, and so will not join it unaided.
	// The user should invite that partition's members, or ask them for an invite if they have removed this device.
	var deaf []demes.DeviceID
	for _, d := range demes.SortedDevices(r.adverts.received) {
		heard := r.adverts.received[d]
		ignoresThisDevice := !heard.GetHeeds() && !r.roster.IsOut(d)
		switch {
		case !ignoresThisDevice || heard.rank().Compare(own) >= 0 || !r.elapsed(heard.since, AttemptTimeout):
		case !heard.GetOut() && r.shouldInvite():
			deaf = append(deaf, d)
		case !heard.GetOut():
		case own.Followers < 2: // nobody will switch to a device that they have removed
			return r.newStepView(demes.ApartAskInvite, d)
		}
	}
	if len(deaf) == 0 {
		return nil
	}
	return r.newStepView(demes.ApartInvite, deaf...)
}

// shouldInvite reports whether this device's user should be prompted to invite the members of another partition.
// Only the Raft leader's user is prompted, since one invite is enough. If that user lacks the right to invite,
// everyone who has the right is prompted.
func (r *Recovery) shouldInvite() bool {
	host, _ := r.hosts.CurrentHost()
	return r.facts.State().MayInvite(r.facts.Self()) && (host == r.facts.Self() || !r.facts.State().MayInvite(host))
}

// newStepView builds the UI view of a partition recovery step that concerns the given devices.
func (r *Recovery) newStepView(step demes.ApartStep, devices ...demes.DeviceID) *demes.ApartView {
	view := &demes.ApartView{Step: step}
	for _, d := range devices {
		peer := *r.roster.PeerView(d)
		if heard := r.adverts.received[d]; !r.facts.State().IsMember(d) && heard != nil && wire.ValidName(heard.GetName()) {
			peer.Name = heard.GetName()
		}
		view.People = append(view.People, peer)
	}
	return view
}
