package join

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxReturns chats are asked at the same time; the others wait for their turn.
	maxReturns = 4
	// returnMost is the longest wait between two rounds: a member may be online for a
	// few minutes only.
	returnMost = time.Minute
	// maxSought bounds the members of a chat whose new addresses are looked up, and
	// returnPause is the longest pause between two look-ups of one: all chats share the
	// look-ups of this node, and a return may take days.
	maxSought   = 3
	returnPause = 5 * time.Minute
)

// resume starts to return to the chats of the profile's list.
func (s *Joins) resume(all []profile.Return) {
	for _, one := range all {
		if err := s.startReturn(one); err != nil {
			s.cfg.Log.Error("this device cannot return to a chat", "chat", one.Title, "err", err)
		}
	}
}

// Return starts to join a chat that another device of the account is in, unless that has begun.
func (s *Joins) Return(one profile.Return) error {
	id, err := demes.ParseChatID(one.Chat)
	if err != nil || s.IsJoining(id) {
		return err
	}
	if err := one.Check(); err != nil {
		return err
	}
	err = s.cfg.Returns.Update(func(all []profile.Return) ([]profile.Return, error) {
		return append(slices.DeleteFunc(all, func(old profile.Return) bool { return old.Chat == one.Chat }), one), nil
	})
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
	ctx, cancel := context.WithCancel(s.ctx)
	done := make(chan struct{})
	j.stop = func() { cancel(); <-done }
	if err := s.keep(j); err != nil {
		cancel()
		return err
	}
	s.work.Go(func() {
		defer close(done)
		defer cancel()
		j.repeatReturn(ctx, s.places, one)
	})
	return nil
}

func (s *Joins) newReturn(one profile.Return) (*join, error) {
	if err := one.Check(); err != nil {
		return nil, err
	}
	j := &join{joins: s, id: rand.Text(), name: s.cfg.Profile.Name(), suite: one.Suite, returns: true, offered: one.Offered, notAfter: wire.NoEnd}
	j.chat, _ = demes.ParseChatID(one.Chat) // both were checked
	if one.Replaces != "" {
		j.replaces, _ = demes.ParseDeviceID(one.Replaces)
	}
	j.view = demes.JoinView{Join: j.id, State: demes.JoinConnecting, Chat: one.Chat, Title: one.Title, Waits: others(one), Tried: []demes.Attempt{}}
	return j, nil
}

// roundsOf lists whom to ask, in rounds that are short enough.
func roundsOf(r profile.Return, self demes.DeviceID) [][]wire.Target {
	link := &wire.Link{}
	for _, c := range r.Contacts {
		device, _ := demes.ParseDeviceID(c.Device) // it was checked
		link.Contacts = append(link.Contacts, &wire.Contact{Device: device[:], Addresses: c.Addresses})
	}
	return slices.Collect(slices.Chunk(linkTargets(link, self, profile.MaxReturnContacts*wire.MaxAddresses), maxTargets))
}

// others names the people one of whom has to be online; empty: there are none.
func others(r profile.Return) string {
	var names []string
	for _, c := range r.Contacts {
		if c.Name != "" && !slices.Contains(names, c.Name) {
			names = append(names, c.Name)
		}
	}
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return "1 of " + strings.Join(names, ", ")
}

// repeatReturn asks to be let into one chat, again and again: whoever could let this device in
// may be offline for days.
func (j *join) repeatReturn(ctx context.Context, places chan struct{}, one profile.Return) {
	var invite ed25519.PrivateKey
	if one.Again { // a former device needs an invite: a member makes this key one
		_, invite, _ = ed25519.GenerateKey(nil) // never fails
	}
	if err := j.sign(invite); err != nil {
		j.fail(err)
		return
	}
	j.joins.cfg.Network.Seek(ctx, one.Meetings(returnPause, maxSought))
	rounds := roundsOf(one, j.joins.cfg.Profile.Device)
	heard, before, wait := newAnswers(time.Now()), silent, RepeatFirst
	for n := 0; !j.isIn(ctx); n++ {
		select {
		case places <- struct{}{}:
		case <-ctx.Done():
			return
		}
		if len(rounds) > 0 {
			j.targets = rounds[n%len(rounds)]
		}
		best := j.round(ctx, heard)
		<-places
		if best.verdict != before {
			before, wait = best.verdict, RepeatFirst
		}
		if best.verdict != welcomed {
			j.showReturn(heard, best, others(one))
		} else if j.state().State == demes.JoinJoined {
			break
		} else if j.offered { // the offer was false. A true one is made again
			j.joins.abandon(j)
			return
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
		wait = min(2*wait, returnMost)
	}
	j.joins.forget(one.Chat)
}

// isIn reports whether this device has joined the chat in another way, by an invite.
func (j *join) isIn(ctx context.Context) bool {
	if !j.joins.cfg.Chats.IsMember(ctx, j.chat) {
		return false
	}
	j.change(func(v *demes.JoinView) { v.State, v.Problem = demes.JoinJoined, nil })
	return true
}

// showReturn tells the user what a return waits for after a round. others are the people
// who could let this device in.
func (j *join) showReturn(all *answers, best answer, others string) {
	refused, _ := all.decide(time.Now(), best, j.targets)
	state, waits := demes.JoinConnecting, others
	var problem *demes.ProblemView
	switch {
	case refused:
		j.fail(j.refusal(best.code))
		return
	case best.verdict == silent && j.state().State == demes.JoinRefused:
		return // the refusal is still the last word
	case all.best.verdict == admitted && all.best.waits == j.name: // in a chat of two, its lost device may have been the host
		state, waits = demes.JoinWaiting, ""
		problem = &demes.ProblemView{Code: demes.CodeUnreachable, Title: "Your other device has to be online",
			Detail: "Start DeMes there. If it is lost, ask a member of this chat to go on without it."}
	case all.best.verdict == admitted:
		state, waits = demes.JoinWaiting, all.best.waits
	case best.verdict == declined:
		problem = &demes.ProblemView{Code: demes.CodeRefused, Title: "Not let in yet",
			Detail: "The members who answered do not know you. The others are asked too."}
	case others == "":
		problem = &demes.ProblemView{Code: demes.CodeUnreachable, Title: "Nobody else is in this chat",
			Detail: "Only your other device has it: start DeMes there, and the chat comes here too. If that device is lost, so is the chat."}
	}
	j.change(func(v *demes.JoinView) { v.State, v.Waits, v.Problem = state, waits, problem })
}

// forget takes a chat off the profile's list: this device is in it, or its user gave it up.
func (s *Joins) forget(chat string) {
	if err := s.cfg.Returns.Remove(chat); err != nil {
		s.cfg.Log.Warn("a chat that was returned to is asked again at the next start", "err", err)
	}
}

// Returns shows the chats that this device is still returning to.
func (s *Joins) Returns(context.Context) []demes.JoinView {
	out := []demes.JoinView{}
	for _, j := range s.returning() {
		out = append(out, j.state())
	}
	return out
}

// returning lists the returns that have not ended.
func (s *Joins) returning() (out []*join) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range s.order {
		if j := s.all[id]; j.returns && !j.ended() {
			out = append(out, j)
		}
	}
	return out
}

// GiveUp stops returning to a chat, and reports whether this device was about to.
func (s *Joins) GiveUp(id demes.ChatID) bool {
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

// abandon removes a return that asks no more from all lists.
func (s *Joins) abandon(j *join) {
	s.forget(j.chat.String())
	s.mu.Lock()
	s.drop(j)
	s.mu.Unlock()
	j.publish()
}
