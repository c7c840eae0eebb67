package join

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of one round of requests.
const (
	// maxTargets limits the addresses contacted in one round.
	maxTargets = 24
	// staggerDelay is how long to wait before contacting the next member while the previous request is outstanding:
	// the previous member has most likely admitted this device.
	staggerDelay = 500 * time.Millisecond
	// AttemptTimeout limits one request: dialling, plus the protocol's ten seconds.
	AttemptTimeout = 15 * time.Second
)

// round sends the join request to all target addresses, with staggered starts, and returns the most favourable
// response. It stops early once this device is in the chat, and waits for its goroutines to exit. A signal on wake
// adds newly discovered members to the targets.
func (j *join) round(ctx context.Context, wake <-chan struct{}) (best answer) {
	clear(j.responses.refused)
	j.responses.out = false
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	type reply struct {
		from demes.DeviceID
		answer
	}
	replies := make(chan reply, 2*maxTargets)
	next, running := 0, 0
	pause := time.NewTimer(0)
	defer pause.Stop()
	for next < len(j.targets) || running > 0 {
		select {
		case <-pause.C:
			if j.isAbandoned() || j.isWithdrawn() {
				next = len(j.targets)
			}
			if next < len(j.targets) {
				target := j.targets[next]
				next, running = next+1, running+1
				work.Go(func() { replies <- reply{wire.Device(target.Device), j.attempt(ctx, target)} })
				pause.Reset(staggerDelay)
			}
		case <-wake:
			if j.ended() || j.finishIfMember(ctx) {
				return answer{verdict: welcomed}
			}
			j.saveOrLog() // the user may quit as soon as the request is in the mailbox
			j.targets = slices.Insert(j.targets, next, j.newTargets()...)
			pause.Reset(0)
		case r := <-replies:
			running--
			j.responses.record(r.from, r.answer)
			addsReason := r.verdict == best.verdict && best.reason == "" && r.reason != ""
			if r.verdict > best.verdict || addsReason {
				best = r.answer
			}
			if r.verdict == welcomed {
				return best
			}
			if r.verdict == admitted || r.verdict == knocking {
				next = len(j.targets) // the others could not do more
			}
			pause.Reset(0)
		case <-ctx.Done():
			return best
		}
	}
	return best
}

// newTargets returns the member addresses that the current round of join requests does not include yet, up to the
// round's limit.
func (j *join) newTargets() []wire.Target {
	fresh := slices.DeleteFunc(j.currentTargets(), func(t wire.Target) bool {
		return slices.ContainsFunc(j.targets, func(old wire.Target) bool { return old.Address == t.Address && slices.Equal(old.Device, t.Device) })
	})
	return fresh[:min(len(fresh), 2*maxTargets-len(j.targets))]
}

// attempt sends the join request to one address and returns the response. If the target is a storage-only peer,
// any response other than an acceptance is ignored: such a peer cannot admit members and may be out of date.
func (j *join) attempt(ctx context.Context, target wire.Target) answer {
	said := j.sendRequest(ctx, target)
	if said.verdict != welcomed && j.currentContacts().isKeeper(target) {
		return answer{}
	}
	return said
}

// sendRequest sends the join request to one device, records the outcome for the UI, and enters the chat if the
// response is a welcome.
func (j *join) sendRequest(ctx context.Context, target wire.Target) answer {
	asking, cancel := context.WithTimeout(ctx, AttemptTimeout)
	defer cancel()
	request := proto.CloneOf(j.request)
	if j.unattended.Load() || j.offered && !j.returns { // undated in the first round: a wrong clock must not lock anybody out
		request = j.datedRequest()
	}
	request.Revocations = j.revocations()
	raw, from, err := j.joins.cfg.Network.Join(asking, target, wire.Marshal(request))
	if err != nil {
		if ctx.Err() == nil {
			j.recordAttempt(target, describeFailure(err))
		}
		if errors.Is(err, wire.ErrBusy) {
			return answer{verdict: busy}
		}
		if errors.Is(err, wire.ErrOutdated) {
			return answer{verdict: outdated}
		}
		return answer{}
	}
	a := &wire.JoinAnswer{}
	if wire.Unmarshal(raw, a) != nil {
		j.recordAttempt(target, "sent an answer that cannot be read")
		return answer{}
	}
	if j.link != nil {
		j.addContacts(a.GetContacts()[:min(len(a.GetContacts()), maxContacts/2)])
	}
	said := parseAnswer(a)
	if said.verdict == admitted {
		j.recordOwnVoters(a)
	}
	if said.verdict != welcomed {
		j.recordAttempt(target, demes.Words(strings.ToLower(a.GetState().String())))
		return said
	}
	return j.handleWelcome(ctx, target, from, a)
}

// storageBackoff spaces the attempts to persist a welcome.
var storageBackoff = timing.Backoff[time.Duration]{Min: time.Second, Max: 15 * time.Second}

// handleWelcome handles a member's acceptance of the join request by starting the chat on this device. It returns
// the verdict "welcomed" if the join attempt is over, successfully or not. After any other verdict, the caller
// should resend the request.
//
// It retries after a storage error until ctx ends, because a welcome by mail is not repeated soon. It holds no lock
// between the attempts, so the user can cancel meanwhile.
func (j *join) handleWelcome(ctx context.Context, target wire.Target, from demes.DeviceID, a *wire.JoinAnswer) answer {
	for attempt := 0; ; attempt++ {
		said, err := j.tryWelcome(context.WithoutCancel(ctx), target, from, a) // an attempt must complete
		if err == nil {
			return said
		}
		problem, _ := errors.AsType[*demes.Error](err)
		j.updateView(func(v *demes.JoinView) { v.Problem = problem.View() })
		if !timing.Sleep(ctx, storageBackoff.Delay(attempt)) {
			return answer{verdict: admitted}
		}
	}
}

// tryWelcome is one attempt of handleWelcome. Its only errors are those of the storage.
func (j *join) tryWelcome(ctx context.Context, target wire.Target, from demes.DeviceID, a *wire.JoinAnswer) (answer, error) {
	said := answer{verdict: welcomed}
	j.entering.Lock()
	defer j.entering.Unlock()
	if j.ended() {
		return said, nil
	}
	exit := j.exitFor(ctx, a.GetBase())
	if err := j.enter(ctx, from, a.GetBase()); journal.IsStorageError(err) {
		return answer{}, err
	} else if err != nil {
		return j.handleUnusableWelcome(target, err), nil
	}
	j.recordAttempt(target, "welcomed")
	if a.GetOut() && !j.returns {
		j.fail(cmp.Or(j.joins.cfg.Chats.Leave(ctx, j.chat), j.refusalError(answer{out: true})))
		return said, nil
	}
	if exit != nil {
		if err := exit(ctx, j.chat); err != nil {
			j.joins.cfg.Log.Warn("a cancelled join has not left its chat", "err", err)
		}
	}
	j.markJoined()
	return said, nil
}

// handleUnusableWelcome returns the verdict on a welcome with which the chat could not be entered.
func (j *join) handleUnusableWelcome(target wire.Target, err error) answer {
	if errors.Is(err, ErrEarly) || errors.Is(err, demes.ShuttingDown()) {
		return answer{verdict: admitted}
	}
	if errors.Is(err, wire.ErrFirstRelease) {
		j.recordAttempt(target, "waits for the others to update DeMes")
		return answer{verdict: outdated}
	}
	j.joins.cfg.Log.Warn("a welcome cannot be used", "err", err)
	if _, isCoded := errors.AsType[*demes.Error](err); isCoded {
		j.fail(err)
		return answer{verdict: welcomed}
	}
	j.recordAttempt(target, "its welcome does not fit the invite")
	return answer{}
}

// enter starts the chat on this device from base, a snapshot of the chat that a member sent.
func (j *join) enter(ctx context.Context, from demes.DeviceID, base *wire.Base) error {
	// A peer's claim that the user is already a member is believed only if the snapshot lists another of the user's
	// devices.
	if j.returns && j.offered && !j.hasOtherDevice(base) {
		return demes.Problem(demes.CodeRefused, "You were not in this chat", "Ask a member for an invite link.")
	}
	return j.joins.cfg.Chats.Enter(ctx, j.chat, from, base, j.inviterIn(base), j.keys, j.otherKeys()...)
}

// recordAttempt records the result of the latest join request to an address, for display in the UI.
func (j *join) recordAttempt(target wire.Target, result demes.Words) {
	address := target.Address
	if address == "" {
		address = wire.Device(target.Device).String()
	}
	attempt := demes.Attempt{Address: address, Result: result.String(), CodedResult: result}
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range j.view.Tried {
		if j.view.Tried[i].Address == address {
			j.view.Tried[i] = attempt
			return
		}
	}
	if len(j.view.Tried) < maxTargets {
		j.view.Tried = append(j.view.Tried, attempt)
	}
}

// describeFailure returns a short user-facing description of why a join request failed.
func describeFailure(err error) demes.Words {
	if errors.Is(err, wire.ErrBusy) {
		return "is there, but too busy to answer"
	}
	if errors.Is(err, wire.ErrOutdated) {
		return "has to update DeMes"
	}
	var coded *demes.Error
	if errors.As(err, &coded) {
		return demes.Words(strings.TrimSuffix(string(coded.TitleWords()), "."))
	}
	return "no answer"
}
