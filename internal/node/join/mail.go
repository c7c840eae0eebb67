package join

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MailDelay is how long members have to respond over direct connections before the request is also posted to the
	// relays.
	MailDelay = 1500 * time.Millisecond
	// maxVoters bounds the voters whose names are shown: the size of the largest council.
	maxVoters = 5
)

// Mail sends join requests through mailboxes (store-and-forward queues at relays); see mailbox.Mailboxes.
type Mail interface {
	MayUse(relays []string) bool
	HasServer(relays []string) bool
	TrustServers(relays []string)
	TrustKeepers(chat demes.ChatID, relays []string, contacts []*wire.Contact)
	Join(ctx context.Context, route wire.MailRoute, request *wire.JoinAsk, seed []byte, onProgress func(posted bool, waiting *wire.JoinAnswer)) (*wire.JoinAnswer, demes.DeviceID, error)
}

// hasMailbox reports whether the request of a join by invite link can be left at relays, which store it until a
// member comes online.
func (j *join) hasMailbox() bool {
	return j.link != nil && j.joins.canMailTo(j.link.GetContacts()[0].GetRelays())
}

// setRelays records where the request can be posted. Call it before the join starts. With isVouched, the servers
// among the relays need no consent (spec/server.md#known-servers).
func (j *join) setRelays(relays []string, isVouched bool) {
	if isVouched {
		j.joins.cfg.Mail.TrustServers(relays)
	}
	j.relays = relays
	j.view.Mailbox, j.view.OwnMailbox = true, j.joins.cfg.Mail.HasServer(relays)
}

// setServer records who can wake this device, if it is a browser. Call it before the join starts.
func (j *join) setServer(server demes.DeviceID) {
	if j.joins.cfg.Browser && j.joins.cfg.GuestMemo != nil && !server.IsZero() {
		j.server, j.view.Notifies = server, true
	}
}

// pushMemo returns what the join's server should know of this browser.
func (j *join) pushMemo() *wire.PushMemo {
	if j.isBlockedOffer() || j.cancelled.Load() {
		return &wire.PushMemo{}
	}
	return j.joins.cfg.GuestMemo(j.chat, j.server, j.offered)
}

// canMailTo reports whether requests can be posted to these relays, once the user agrees. A keeper never posts.
func (s *Joins) canMailTo(relays []string) bool {
	isEnabled := s.cfg.Mail != nil && !s.cfg.Keeper
	return isEnabled && len(relays) > 0 && wire.ValidRelays(relays)
}

// requestByMail sends the request of a join by invite link through the link's relays. It waits for the response, and
// then completes or fails the join (spec/mail.md#joining-by-mail).
func (j *join) requestByMail(ctx context.Context) {
	route, err := wire.InviteRoute(j.link)
	if err != nil {
		return
	}
	j.setVoters(j.link.GetContacts())
	request := j.datedRequest()
	j.withRevocations(ctx, request, func(ctx context.Context) {
		route.Believes = slices.DeleteFunc(route.Believes, j.joins.isRevoked)
		route.IsWithdrawn, route.IsRevoked = j.cancelled.Load(), j.joins.cfg.Revoked.Has
		j.orphaned.Store(len(route.Believes)+len(route.BelievesAccounts) == 0)
		if refusal := j.exchangeByMail(ctx, route, request); refusal != nil {
			j.refuse(parseAnswer(refusal))
			j.retryNow()
		}
	})
}

// exchangeByMail posts a join request and waits for the response. After a welcome it enters the chat. It returns a
// refusal, and otherwise nil.
func (j *join) exchangeByMail(ctx context.Context, route wire.MailRoute, request *wire.JoinAsk) *wire.JoinAnswer {
	// The requests over direct connections run concurrently, and get a head start. A browser makes none.
	if !j.joins.cfg.Browser && !timing.Sleep(ctx, MailDelay) {
		return nil
	}
	if j.isAbandoned() {
		return nil
	}
	onProgress := func(posted bool, waiting *wire.JoinAnswer) {
		if posted {
			j.mailedRevocations.Store(int64(len(request.GetRevocations())))
		}
		j.handleMailProgress(posted, waiting)
	}
	route.Server, route.PushMemo = j.server, j.pushMemo
	answer, from, err := j.joins.cfg.Mail.Join(ctx, route, request, wire.JoinSeed(j.secrets), onProgress)
	if err != nil || answer.GetState() != wire.JoinAnswer_WELCOME {
		return answer
	}
	j.handleWelcome(ctx, wire.Target{Device: from[:]}, from, answer)
	j.retryNow()
	return nil
}

// refuse shows a member's refusal, unless the join has ended.
func (j *join) refuse(said answer) {
	j.entering.Lock()
	defer j.entering.Unlock()
	if !j.ended() {
		j.fail(j.refusalError(said))
	}
}

// handleMailProgress shows whether a relay stores the request, and whom the join waits for. waiting is nil unless a
// member has answered.
func (j *join) handleMailProgress(posted bool, waiting *wire.JoinAnswer) {
	if demes.Code(waiting.GetCode()) == demes.CodeUnknownMember {
		j.orphaned.Store(true)
	}
	j.hasReadBox.Store(true)
	if waiting != nil {
		j.isApproved.Store(true)
	}
	j.setVoters(waiting.GetContacts())
	if waiting != nil && j.recordOwnVoters(waiting) {
		j.retryNow() // the join's goroutine persists them
	}
	if posted {
		j.markPosted()
	}
	if posted && j.recordMailing() {
		j.retryNow() // the join's goroutine persists it
	}
	j.updateView(func(v *demes.JoinView) {
		v.Mailed = posted
		if posted && !isTerminal(*v) {
			v.Problem, v.Unanswered = j.mailedProblem(v.InvitedBy), false
		}
	})
	j.explainReturn(j.joins.ctx)
}

// recordMailing records that a relay may have the request, unless its link has expired.
func (j *join) recordMailing() (isNew bool) {
	isInTime := j.link != nil && j.joins.cfg.Now().Wall <= j.until
	return isInTime && j.mailedInTime.CompareAndSwap(false, true)
}

// setVoters stores those contacts that vote, if there are any.
func (j *join) setVoters(all contacts) {
	voters := slices.DeleteFunc(slices.Clone(all), func(c *wire.Contact) bool {
		return !c.GetVotes() || !wire.ValidName(c.GetName()) && !j.isOwn(c)
	})
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(voters) > 0 {
		j.voters = voters[:min(len(voters), maxVoters)]
	}
}

const mailedTitle = "Your request is in the mailbox"

// awaitsOwnDevice is the advice for a join that only another device of the user can let in.
const awaitsOwnDevice demes.Words = "You will join when your other device next opens DeMes. If it is lost, remove it, or ask a member of this chat to go on without it."

// mailedProblem returns the user-facing notice that a relay stores the join request, and who has to come online.
// inviter is the inviter's name, and may be empty. j.mu must be held.
func (j *join) mailedProblem(inviter string) *demes.ProblemView {
	detail := j.awaitedByMail(inviter)
	switch {
	case j.returns && detail == awaitsOwnDevice: // further advice would hide the one thing to do
		return demes.ProblemOf(demes.CodeUnreachable, mailedTitle, detail).View()
	case j.returns:
		detail += " If nothing happens, the chat may use other servers by now: ask a member for an invite link."
	case j.offered: // the user has never seen a link
	case j.joins.cfg.Now().Wall > j.until+wire.InviteBoxMs: // no member reads the box any more
		return demes.Problem(demes.CodeInviteExpired, expiredTitle, expiredDetail).View()
	case j.orphaned.Load() && j.hasLastingLink():
		detail = "The admins whom this link names seem to have left the group. Ask for its new link."
	case j.orphaned.Load():
		detail = "This link waits for the device that made it. If that is lost or stays offline, ask a member for a new link."
	case j.own.Load().GetNeedsOwn(): // a member has seen the request in time
	case j.joins.cfg.Now().Wall > j.until:
		detail = "The link has expired. If a member has seen your request before that, you will join when a member next opens DeMes."
	case j.view.NeedsApproval && !j.isApproved.Load():
		detail = awaitsApproval
	case j.hasLastingLink(): // its expiry is far away
	default:
		detail += demes.Wordsf(" One member has to open it before the link expires, on %s.", timeValue(j.until))
	}
	return demes.ProblemOf(demes.CodeUnreachable, mailedTitle, detail+" You can close DeMes.").View()
}

// awaitedByMail returns the sentence that names who has to come online. A link of an earlier release names no voters,
// and only its maker answers. j.mu must be held.
func (j *join) awaitedByMail(inviter string) demes.Words {
	var others []string // the user's other device may be lost, and most of the remaining two or four are still a quorum
	for _, c := range j.withoutOwn(j.voters) {
		others = append(others, c.GetName())
	}
	needsOwn := len(j.voters) > 0 && 2*len(others) <= len(j.voters)
	isAwaited := func(c *wire.Contact) bool { return j.isOwn(c) && !j.joins.isRevoked(wire.Device(c.GetDevice())) }
	switch {
	case needsOwn && !slices.ContainsFunc(j.voters, isAwaited): // any member goes on without it
	case needsOwn && (j.returns || j.own.Load().GetNeedsOwn()):
		return awaitsOwnDevice
	case needsOwn:
		return "This chat seems to wait for your other device. If it is lost, look here again after a member has opened DeMes, or ask one to go on without it."
	case len(others) > 1:
		return demes.Wordsf("You will join when most of these members have opened DeMes, some of them more than once: %s.", demes.ListValue(others, ", "))
	case len(others) == 1:
		return demes.Wordsf("You will join when %s next opens DeMes.", others[0])
	case inviter != "":
		return demes.Wordsf("You will join when %s next opens DeMes.", inviter)
	}
	return "You will join when a member next opens DeMes."
}

// timeValue returns a time in Unix ms as the value of a sentence.
func timeValue(ms int64) demes.Value {
	at := time.UnixMilli(ms).UTC()
	return demes.Value{Text: at.Format("2 January 2006 15:04 UTC"), Time: &at}
}
