package join

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of one round of questions.
const (
	// maxTargets bounds the addresses that are asked in one round.
	maxTargets = 24
	// stagger is how long the next member has to wait while the one before it neither
	// answers nor fails: that one has most likely admitted this device.
	stagger = 500 * time.Millisecond
	// AttemptTime bounds one question: dialling, and the ten seconds of the protocol.
	AttemptTime = 15 * time.Second
)

// linkTargets lists the addresses that a link names, at most so many: first the best one of
// each member, then the second ones.
func linkTargets(link *wire.Link, self demes.DeviceID, most int) (out []wire.Target) {
	for i, more := 0, true; more && len(out) < most; i++ {
		more = false
		for _, c := range link.GetContacts() {
			if wire.Device(c.GetDevice()) == self || len(c.GetDevice()) != len(self) {
				continue
			}
			if i < len(c.GetAddresses()) && len(out) < most {
				out, more = append(out, wire.Target{Address: c.GetAddresses()[i], Device: c.GetDevice()}), true
			}
		}
	}
	return out
}

// round asks all targets, one a little after the other, until one sends a welcome. It
// returns the best answer. All of its goroutines have ended then.
func (j *join) round(ctx context.Context, all *answers) (best answer) {
	clear(all.refused)
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	type reply struct {
		from demes.DeviceID
		answer
	}
	replies := make(chan reply, len(j.targets))
	var entering sync.Mutex
	next, running := 0, 0
	pause := time.NewTimer(0)
	defer pause.Stop()
	for next < len(j.targets) || running > 0 {
		select {
		case <-pause.C:
			if next < len(j.targets) {
				target := j.targets[next]
				next, running = next+1, running+1
				work.Go(func() { replies <- reply{wire.Device(target.Device), j.attempt(ctx, target, &entering)} })
				pause.Reset(stagger)
			}
		case r := <-replies:
			running--
			all.note(r.from, r.answer)
			if r.verdict > best.verdict {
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

// attempt asks one member, and enters the chat if the answer is a welcome.
func (j *join) attempt(ctx context.Context, target wire.Target, entering *sync.Mutex) answer {
	asking, cancel := context.WithTimeout(ctx, AttemptTime)
	defer cancel()
	raw, from, err := j.joins.cfg.Network.Join(asking, target, j.request)
	if err != nil {
		if ctx.Err() == nil {
			j.tried(target, plainResult(err))
		}
		if errors.Is(err, wire.ErrBusy) {
			return answer{verdict: busy}
		}
		return answer{}
	}
	if wire.IsFirstWelcome(raw) {
		j.tried(target, "has to update DeMes")
		return answer{verdict: outdated}
	}
	a := &wire.JoinAnswer{}
	if wire.Unmarshal(raw, a) != nil {
		j.tried(target, "sent an answer that cannot be read")
		return answer{}
	}
	said := readAnswer(a)
	if said.verdict != welcomed {
		j.tried(target, strings.ToLower(a.GetState().String()))
		return said
	}
	entering.Lock()
	defer entering.Unlock()
	if j.state().State == demes.JoinJoined {
		return said
	}
	// Entering must end even when the other questions are cancelled.
	if err := j.enter(context.WithoutCancel(ctx), from, a.GetBase()); errors.Is(err, ErrEarly) {
		return answer{verdict: admitted}
	} else if errors.Is(err, wire.ErrFirstRelease) {
		j.tried(target, "waits for the others to update DeMes")
		return answer{verdict: outdated}
	} else if err != nil {
		j.joins.cfg.Log.Warn("a welcome cannot be used", "err", err)
		var coded *demes.Error
		if errors.As(err, &coded) {
			j.fail(err)
			return said
		}
		j.tried(target, "its welcome does not fit the invite")
		return answer{}
	}
	j.tried(target, "welcomed")
	j.change(func(v *demes.JoinView) { v.State, v.Chat, v.Problem = demes.JoinJoined, j.chat.String(), nil })
	return said
}

// enter starts the chat from the state that came with a welcome.
func (j *join) enter(ctx context.Context, from demes.DeviceID, base *wire.Base) error {
	if j.offered && !j.hasOtherDevice(base) {
		return demes.Problem(demes.CodeRefused, "You were not in this chat", "Ask a member for an invite link.")
	}
	var inviter *demes.AccountID
	if j.link != nil {
		account := demes.AccountID(wire.HashOf(j.link.GetAccount()))
		inviter = &account
	}
	return j.joins.cfg.Chats.Enter(ctx, j.chat, from, base, inviter, j.keys)
}

// tried notes the last result of an address for the user.
func (j *join) tried(target wire.Target, result string) {
	address := target.Address
	if address == "" {
		address = wire.Device(target.Device).String()
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range j.view.Tried {
		if j.view.Tried[i].Address == address {
			j.view.Tried[i].Result = result
			return
		}
	}
	if len(j.view.Tried) < maxTargets {
		j.view.Tried = append(j.view.Tried, demes.Attempt{Address: address, Result: result})
	}
}

// plainResult says in a few words why an attempt failed.
func plainResult(err error) string {
	if errors.Is(err, wire.ErrBusy) {
		return "is there, but too busy to answer"
	}
	var coded *demes.Error
	if errors.As(err, &coded) {
		return strings.TrimSuffix(coded.Title, ".")
	}
	return "no answer"
}
