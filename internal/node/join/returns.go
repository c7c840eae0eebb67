package join

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxReturns limits how many returns run a round of requests concurrently; the others wait.
	maxReturns = 4
	// maxReturnDelay is the maximum backoff between two rounds: a member may be online for only a few minutes.
	maxReturnDelay = time.Minute
	// maxSought limits the members per chat whose new addresses are looked up. maxReturnSeekDelay is the maximum delay
	// between two lookups of one member: all chats share this node's lookups, and a return may take days.
	maxSought          = 3
	maxReturnSeekDelay = 5 * time.Minute
	// maxRequestRevocations limits a request to the newest revocations, so that it stays within wire.MaxJoinAsk.
	maxRequestRevocations = 64
)

// resumeReturns starts rejoining each of the given chats, and logs failures.
func (s *Joins) resumeReturns(all []profile.Return) {
	for _, one := range all {
		if err := s.startReturn(one); err != nil {
			s.cfg.Log.Error("this device cannot return to a chat", "chat", one.Title, "err", err)
		}
	}
}

// Return starts and persists an attempt to rejoin a chat. Rejoining needs no invite, because the user's account is
// already a member through another device. Return does nothing if this device is already joining the chat.
func (s *Joins) Return(one profile.Return) error {
	id, err := demes.ParseChatID(one.Chat)
	if err != nil || s.IsJoining(id) {
		return err
	}
	if err := one.Check(); err != nil {
		return err
	}
	err = s.cfg.Returns.Add(one)
	if err != nil {
		return err
	}
	return s.startReturn(one)
}

func (s *Joins) startReturn(one profile.Return) error {
	j, err := s.newReturn(one)
	if err != nil {
		return err
	}
	return s.start(j, func(ctx context.Context) { j.runReturn(ctx, s.returnSlots, one) })
}

func (s *Joins) newReturn(one profile.Return) (*join, error) {
	if err := one.Check(); err != nil {
		return nil, err
	}
	j := s.newJoin(rand.Text(), s.cfg.Profile.Name())
	j.suite, j.returns, j.offered = one.Suite, true, one.Offered
	j.chat, _ = demes.ParseChatID(one.Chat) // both were checked
	if one.Replaces != "" {
		j.replaces, _ = demes.ParseDeviceID(one.Replaces)
	}
	j.contacts = contactsOf(one)
	j.view.Chat, j.view.Title = one.Chat, one.Title
	setWaits(&j.view, j.contacts.names())
	if s.canReturnByMail(one) {
		j.setRelays(one.Relays, !one.Offered)
		j.setServer(wire.Device(one.Server))
	}
	j.setVoters(j.contacts)
	j.own.Store(j.ownVotersIn(neededBy(one)))
	return j, nil
}

// neededBy returns what a member would say of the user's voters, so that the user need not wait for one.
func neededBy(r profile.Return) *wire.JoinAnswer {
	waiting := &wire.JoinAnswer{NeedsOwn: true}
	for _, raw := range r.NeededDevices {
		cert := &wire.DeviceCert{}
		if wire.Unmarshal(raw, cert) == nil {
			waiting.OwnVoters = append(waiting.OwnVoters, cert)
		}
	}
	return waiting
}

// contactsOf converts r.Contacts, the devices to contact when rejoining a chat, to wire form. The user's own
// devices have an empty Name.
func contactsOf(r profile.Return) (out contacts) {
	for _, c := range r.Contacts {
		device, _ := demes.ParseDeviceID(c.Device) // it was checked
		out = append(out, &wire.Contact{Device: device[:], Name: c.Name, Addresses: c.Addresses, Votes: c.Votes})
	}
	return out
}

// returnBackoff is the backoff between attempts to return to a chat.
var returnBackoff = timing.Backoff[time.Duration]{Min: MinRetryDelay, Max: maxReturnDelay}

// runReturn tries to rejoin a chat that the user's account already belongs to. It retries with backoff until it
// succeeds or ctx is cancelled, because the members may be offline for days. slots is a semaphore that limits
// concurrent rounds of requests.
//
// It gives up only if a peer's claim that the account belongs to the chat proves false.
func (j *join) runReturn(ctx context.Context, slots chan struct{}, one profile.Return) {
	byMail, err := j.prepareReturn(one)
	if err != nil {
		j.fail(err)
		return
	}
	if byMail && !j.adoptOrFinish(ctx) {
		stopMailing := j.startMailingReturn(ctx, one)
		defer stopMailing()
	}
	search := func(ctx context.Context) bool {
		return j.joins.cfg.Network.Seek(ctx, one.Rendezvous(maxReturnSeekDelay, maxSought))
	}
	seek := sync.OnceFunc(func() { j.searchWithoutServer(ctx, search) })
	before, wait := silent, MinRetryDelay
	for n := 0; !j.adoptOrFinish(ctx); n++ {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		if !j.isSecluded() {
			seek()
		}
		all := j.dialable().targets(j.joins.cfg.Profile.Device, profile.MaxReturnContacts*wire.MaxAddresses)
		all = j.preferOwnLinks(all)
		if rounds := slices.Collect(slices.Chunk(all, maxTargets)); len(rounds) > 0 {
			j.targets = rounds[n%len(rounds)]
		}
		best := j.round(ctx, nil)
		<-slots
		if best.verdict != before {
			before, wait = best.verdict, MinRetryDelay
		}
		if best.verdict != welcomed {
			j.updateReturnView(ctx, best)
		} else if j.state().State == demes.JoinJoined {
			break
		} else if j.offered { // the offer was false; a genuine offer will be repeated
			j.joins.abandon(j)
			return
		}
		if !j.pause(ctx, wait) {
			return
		}
		wait = returnBackoff.Next(wait)
		if j.resetBackoff.Swap(false) {
			wait = MinRetryDelay
		}
	}
	if err := j.joins.cfg.Chats.InheritOffer(ctx, j.chat, one); err != nil {
		j.joins.cfg.Log.Warn("an inherited offer is not stored before the next start", "err", err)
		return
	}
	j.joins.removeReturn(one.Chat)
}

// preferOwnLinks puts the user's devices that are connected through another chat first, without their addresses. A
// browser can neither dial nor be dialled.
func (j *join) preferOwnLinks(targets []wire.Target) []wire.Target {
	var linked []wire.Target
	for _, c := range j.currentContacts() {
		isOwn := !j.offered && c.GetName() == "" && !c.GetKeeper()
		if isOwn && j.joins.cfg.Chats.IsConnected(wire.Device(c.GetDevice())) {
			linked = append(linked, wire.Target{Device: c.GetDevice()})
			targets = slices.DeleteFunc(targets, func(t wire.Target) bool { return slices.Equal(t.Device, c.GetDevice()) })
		}
	}
	return append(linked, targets...)
}

// prepareReturn signs the request to rejoin a chat, and reports whether it can also be sent by mail.
func (j *join) prepareReturn(one profile.Return) (byMail bool, err error) {
	var invite ed25519.PrivateKey
	if one.Again { // a former device needs an invite: a member registers this key as one
		_, invite, _ = ed25519.GenerateKey(nil) // never fails
	}
	if j.joins.canReturnByMail(one) {
		err = j.loadOrStoreKeys()
		byMail = err == nil
	}
	if err != nil {
		j.joins.cfg.Log.Warn("a return cannot use the mailbox", "chat", j.chat.Short(), "err", err)
	}
	return byMail, j.sign(invite)
}

// adoptOrFinish marks the join as successful and returns true if this device is now a member of the chat.
//
// It first tries to adopt the chat, that is, to take it over without being admitted. This applies only to a chat
// restored from a backup whose previous devices are all revoked.
func (j *join) adoptOrFinish(ctx context.Context) bool {
	if err := j.joins.cfg.Chats.Adopt(ctx, j.chat); err != nil && ctx.Err() == nil {
		j.joins.cfg.Log.Error("a restored chat cannot go on without its lost device", "chat", j.chat.Short(), "err", err)
	}
	return j.finishIfMember(ctx)
}

// updateReturnView sets the UI status of an attempt to rejoin a chat, after a round of requests. The status shows
// a refusal, or whom the attempt is waiting for. best is the round's most favourable response.
func (j *join) updateReturnView(ctx context.Context, best answer) {
	all, others := j.responses, j.currentContacts().names()
	refused, _ := all.decide(time.Now(), best, j.targets)
	if out := refused && best.code == demes.CodeRefused; out || best.verdict > declined {
		j.joins.cfg.Chats.SetOut(ctx, j.chat, out)
	}
	state, waits := demes.JoinConnecting, others
	var problem *demes.ProblemView
	switch {
	case refused:
		j.fail(j.refusalError(best))
		return
	case best.verdict == silent && j.state().State == demes.JoinRefused:
		return // keep showing the refusal
	case j.awaitsOwn():
		state, waits, problem = demes.JoinWaiting, "", j.ownDeviceProblem()
	case all.best.verdict == admitted:
		state, waits = demes.JoinWaiting, all.best.waits
	case best.verdict == declined:
		problem = demes.Problem(demes.CodeRefused, "Not let in yet",
			"The members who answered do not know you. The others are asked too.").View()
	case others == "":
		problem = demes.Problem(demes.CodeUnreachable, "Nobody else is in this chat",
			"Only your other device has it: start DeMes there, and the chat comes here too. If that device is lost, so is the chat.").View()
	}
	isUnreachable := j.isMemberUnreachable(best)
	j.updateView(func(v *demes.JoinView) {
		v.Unreachable = isUnreachable && v.State != demes.JoinJoined
		if isUnreachable {
			problem = j.unreachableProblem(v.Mailbox)
		}
		couldMail := v.Mailbox && best.verdict == silent
		if couldMail && !j.joins.cfg.Mail.MayUse(j.relays) {
			v.Mailed, problem = false, cmp.Or(problem, unagreedProblem())
		} else if couldMail && v.Mailed {
			problem = j.mailedProblem("")
		}
		if v.State != demes.JoinJoined { // a welcome by mail may have come during the round
			v.State, v.Problem = state, problem
			setWaits(v, waits)
		}
	})
	j.explainReturn(ctx)
}

// removeReturn deletes a chat from the persisted list of chats to rejoin, after this device has joined or the user
// has given up. Errors are logged.
func (s *Joins) removeReturn(chat string) {
	id, _ := demes.ParseChatID(chat) // it was parsed when the return began
	if err := errors.Join(s.eraseReturnKeys(id), s.cfg.Returns.Remove(chat)); err != nil {
		s.cfg.Log.Warn("a chat that was returned to is asked again at the next start", "err", err)
	}
}

// Returns reports the status of each chat that this device is still rejoining.
func (s *Joins) Returns(context.Context) []demes.JoinView { return views(s.returning()) }

// returning lists the unfinished attempts to rejoin chats in which the account is already a member.
func (s *Joins) returning() []*join {
	return s.list(func(j *join) bool { return j.returns && !j.ended() })
}

// CancelReturn stops rejoining a chat and reports whether a rejoin was in progress.
func (s *Joins) CancelReturn(id demes.ChatID) bool {
	for _, j := range s.returning() {
		if j.chat != id {
			continue
		}
		j.stop()
		s.abandon(j)
		return true
	}
	return false
}

// abandon removes a stopped attempt to rejoin a chat from the store and from memory, and notifies the UI.
func (s *Joins) abandon(j *join) {
	s.removeReturn(j.chat.String())
	s.mu.Lock()
	s.drop(j)
	s.mu.Unlock()
	j.publish()
}
