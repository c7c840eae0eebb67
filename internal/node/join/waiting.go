package join

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A join by invite link or knock stays pending for as long as it can succeed. The user can see and cancel it.

// WaitingJoins returns the status of the pending attempts to join chats, oldest first. Attempts to rejoin the
// account's existing chats are excluded.
func (s *Joins) WaitingJoins(context.Context) []demes.JoinView { return views(s.shown()) }

// FailedJoins returns the user's attempts to join chats that have failed or been refused, oldest first. The user
// may have missed the failure when it happened. Only those whose link names relays outlast a restart.
func (s *Joins) FailedJoins(context.Context) []demes.JoinView {
	return views(s.list(func(j *join) bool {
		startedByUser := !j.returns && !j.offered && !j.cancelled.Load()
		return startedByUser && j.ended() && j.state().State != demes.JoinJoined
	}))
}

func (s *Joins) waiting() []*join {
	return s.list(func(j *join) bool { return !j.returns && !j.ended() && !j.cancelled.Load() })
}

// CancelJoin stops and deletes a pending attempt to join a chat. It returns an error if the user's account is
// already a member of the chat. If members still add this device, it leaves (cancelled.go).
// If the attempt has failed already, CancelJoin dismisses the failure.
func (s *Joins) CancelJoin(_ context.Context, id string) error {
	j, err := s.find(id)
	switch {
	case err != nil:
		return err
	case j.returns:
		return demes.Problem(demes.CodeWrongPhase, "This chat is still coming back", "Leave the chat to stop that.")
	case !j.offered && !j.wasMember && !s.cfg.Keeper:
		isHidden, err := j.hide()
		if isHidden || err != nil {
			return err
		}
	case !j.ended(): // delete it first, or the next start would resume it
		if err := s.cfg.Store.SetValue(valuePrefix.With(j.id), nil); err != nil {
			return err
		}
	}
	if j.stop != nil {
		j.stop()
	}
	if j.state().State == demes.JoinJoined {
		return demes.Problem(demes.CodeWrongPhase, "You have joined this chat already", "Leave the chat if you do not want to be in it.")
	}
	s.withdraw(j)
	for _, earlier := range s.list(j.isSamePrivateOffer) {
		s.withdraw(earlier)
	}
	return nil
}

// withdraw stops a join attempt, and removes it from memory and from the store.
func (s *Joins) withdraw(j *join) {
	if j.stop != nil {
		j.stop()
	}
	s.starting.Lock()
	defer s.starting.Unlock()
	waited := !j.ended()
	s.mu.Lock()
	s.drop(j)
	s.mu.Unlock()
	if waited {
		s.erase(j.id)
		j.fail(errCancelled)
	} else if isMailFailure(j.state()) {
		s.deleteFailure(j.id)
		j.publish()
	}
}

// withdrawSuperseded withdraws a keeper's pending duplicate of j if its link lacks j's server tag. A keeper has no
// keys that would be lost with it.
func (s *Joins) withdrawSuperseded(j *join) {
	tag := j.link.GetServerTag()
	if !s.cfg.Keeper || tag == "" {
		return
	}
	for _, other := range s.waiting() {
		if j.isSameAs(other) && other.link.GetServerTag() != tag {
			s.withdraw(other)
		}
	}
}

// renew retries a pending join attempt at once, because the user has asked to join the same chat again. It resets
// the backoff and the response timeout. contacts lists more devices to send the request to.
func (j *join) renew(contacts contacts) {
	j.renewedAt.Store(j.joins.cfg.Now().Wall)
	j.unattended.Store(false)
	j.resetBackoff.Store(true)
	j.addContacts(contacts)
	j.updateView(func(v *demes.JoinView) {
		if v.Unanswered {
			v.Unanswered, v.Problem = false, nil
		}
	})
	j.retryNow()
}

// run tries to join the chat until this device is a member, the request is refused, or the invite expires. It then
// erases the persisted attempt. If ctx is cancelled first, the attempt stays persisted.
func (j *join) run(ctx context.Context) {
	j.publish()
	err := j.prepare(ctx)
	if err == nil {
		err = j.runRounds(ctx)
	}
	if ctx.Err() != nil && !j.ended() {
		return
	}
	finish := func(*demes.JoinView) {}
	if err != nil {
		finish = j.failure(err)
	}
	final := j.state()
	finish(&final)
	j.saveFailure(final) // before the join is erased, so that a crash loses neither
	j.joins.erase(j.id)
	j.updateView(finish)
}

// joinBackoff is the backoff between the rounds of a join that makes no progress.
var joinBackoff = timing.Backoff[time.Duration]{Min: MinRetryDelay, Max: maxRetryDelay}

// runRounds sends rounds of join requests, with backoff, until the join succeeds, is refused, passes its deadline
// or is cancelled.
func (j *join) runRounds(ctx context.Context) error {
	previous, wait, inTime := silent, MinRetryDelay, time.Now()
	if server := j.joins.cfg.Server; server != nil {
		release := server.Expect(j.chat, j.link.GetServerTag())
		defer release()
	}
	j.responses.timeout = j.seek(ctx)
	if j.hasMailbox() {
		if j.joins.cfg.Mail.MayUse(j.relays) {
			j.recordMailing() // the first round persists it, because a crash may follow the post
		}
		var mail sync.WaitGroup
		ctx, stop := context.WithCancel(ctx)
		defer mail.Wait()
		defer stop()
		mail.Go(func() { j.requestByMail(ctx) })
	}
	for !j.ended() && !j.finishIfMember(ctx) {
		if j.isAbandoned() {
			return errCancelled
		}
		j.saveOrLog()
		j.targets = j.currentTargets()
		best := j.round(ctx, j.wake)
		if best.verdict == welcomed || ctx.Err() != nil {
			return ctx.Err()
		}
		renewed := j.resetBackoff.Swap(false)
		j.unattended.Store(!renewed)
		if renewed {
			j.responses.answeredAt, wait = time.Now(), MinRetryDelay
		}
		refused, unreachable := j.responses.decide(time.Now(), best, slices.DeleteFunc(j.targets, j.currentContacts().isKeeper))
		if refused {
			return j.refusalError(best)
		}
		if j.joins.cfg.Now().Wall <= j.deadline() || j.awaitsBox() {
			inTime = time.Now()
		} else if time.Since(inTime) > j.responses.timeout { // a computer that was off gets a last try
			return j.timeoutError()
		}
		j.updateProgress(best, unreachable)
		j.saveOrLog()
		if best.verdict != previous {
			previous, wait = best.verdict, MinRetryDelay
		}
		if !j.pause(ctx, wait) {
			return ctx.Err()
		}
		if unreachable || len(j.responses.positive) > 0 && best.verdict != knocking {
			wait = joinBackoff.Next(wait)
		}
	}
	return nil
}

// awaitsBox reports whether a welcome may wait at relays that this run has not reached yet.
func (j *join) awaitsBox() bool {
	mayBeServed := j.mailedInTime.Load() && !j.offered && j.joins.cfg.Now().Wall < j.until+session.ServiceTimeout
	return mayBeServed && !j.hasReadBox.Load() && j.hasMailbox() && j.joins.cfg.Mail.MayUse(j.relays)
}

// deadline returns when the join gives up, in Unix ms.
func (j *join) deadline() int64 {
	switch {
	case j.mailedInTime.Load() && !j.offered: // a member may have admitted the device, and has to repeat the welcome
		return j.until + wire.InviteBoxMs
	case len(j.responses.positive) > 0:
		return j.until + gracePeriod.Milliseconds()
	case j.offered && j.hasMailbox(): // the inviter may answer only at its next start
		return min(j.until, j.since+mailedOfferTimeout.Milliseconds())
	case j.offered: // the sender of the offer will repeat it
		return j.since
	}
	return j.until
}

// updateProgress sets the UI status of a join attempt from the most favourable response in the last round of
// requests. unreachable means that the response timeout has passed.
func (j *join) updateProgress(best answer, unreachable bool) {
	state, problem := j.responses.status(best)
	waits := j.responses.best.waits
	if best.verdict == silent && j.responses.best.verdict != admitted {
		waits = j.withoutOwn(j.currentContacts()).names()
	}
	if unreachable {
		problem = unansweredProblem(waits)
	}
	if j.awaitsOwn() {
		waits, problem = "", j.ownDeviceProblem()
	}
	isUnreachable := j.isMemberUnreachable(best)
	j.updateView(func(v *demes.JoinView) {
		v.Unreachable = isUnreachable && !isTerminal(*v)
		if v.Mailed && best.verdict == silent {
			problem, unreachable = j.mailedProblem(v.InvitedBy), false
		} else if isUnreachable {
			problem = j.unreachableProblem(v.Mailbox)
		}
		if !isTerminal(*v) {
			v.State, v.Problem, v.Unanswered = state, problem, unreachable
			setWaits(v, waits)
		}
	})
}
