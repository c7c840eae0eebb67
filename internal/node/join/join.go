// Package join brings this device into chats. There are three ways: by an invite link, by
// knocking at the address of a lobby, and by returning to a chat in which the user's
// account is a member (docs/protocol.md#joining, docs/protocol.md#devices).
//
// Each join has one goroutine. It asks the members that it knows in rounds, with the
// identical request, until one of them sends a welcome or the answers say that none will.
//
//	Join, resume ─▶ join.run, join.repeatReturn ─▶ round ─▶ attempt ─▶ Chats.Enter
package join

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Limits of joins.
const (
	maxJoins     = 16 // at the same time
	maxJoinsKept = 64 // remembered after their end
	// RepeatFirst and repeatMost are the waits between two rounds: they double while
	// nothing changes.
	RepeatFirst = 2 * time.Second
	repeatMost  = 30 * time.Second
	// ReachPatience is how long a join continues when nobody has ever answered, and
	// seekPatience the same while the network looks for the members: they look for
	// newcomers only now and then.
	ReachPatience = 30 * time.Second
	seekPatience  = 90 * time.Second
	// leastPatience is how long a join waits at least for members that have answered.
	// They decide when an invite ends, because this computer's clock may be wrong.
	leastPatience = 24 * time.Hour
)

// Network is what joining needs of the transport; see node.Transport.
type Network interface {
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)
	Seek(ctx context.Context, meetings []*wire.Meeting) bool
	Addresses() []string
}

// ErrEarly means that a member has sent a state that this device cannot enter yet.
var ErrEarly = errors.New("the member has not heard that this device left")

// Chats are the chats that this device is in.
type Chats interface {
	// Room returns an error for the user if there are too many chats for another one.
	Room() error
	// IsMember reports whether this device is a member of a chat, as far as it knows.
	IsMember(ctx context.Context, id demes.ChatID) bool
	// IsAlone reports whether this device is a member, but has nobody else there: the others may
	// have gone on without it.
	IsAlone(ctx context.Context, id demes.ChatID) bool
	// Enter starts a chat from the state that a member sent, after checking it. The chat
	// is stored when this returns. After ErrEarly, the member is asked again. inviter is the account that made the invite; nil: none.
	// Without keys, this device is a keeper.
	Enter(ctx context.Context, id demes.ChatID, from demes.DeviceID, base *wire.Base, inviter *demes.AccountID, keys *mls.KeyPackageSecrets) error
}

// Config is what joining needs of the node.
type Config struct {
	Profile    *profile.Profile
	Returns    *profile.Returns
	Chats      Chats
	ChatConfig session.Config
	Network    Network
	Keeper     bool // this device joins as a keeper: it stores and relays, and has no keys
	Publish    func(demes.LiveEvent)
	Now        func() demes.Now
	Log        *slog.Logger
}

// Joins are the joins of a node.
type Joins struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup
	places chan struct{} // holds a token for each return that is asking

	mu     sync.Mutex
	all    map[string]*join
	order  []string // oldest first
	busy   int      // joins by the user that have not ended
	closed bool
}

// join is one way into one chat.
type join struct {
	joins *Joins
	id    string

	mu   sync.Mutex
	view demes.JoinView

	// Only the join's goroutine uses these.
	link     *wire.Link     // by an invite link; else nil
	address  string         // by knocking there; else empty
	returns  bool           // because the account is a member
	offered  bool           // when returning: only another person says that the account is a member
	replaces demes.DeviceID // when returning: the device whose place this one takes; zero: none
	stop     func()         // when returning: ends it, and waits for that
	name     string
	chat     demes.ChatID
	suite    uint32                 // of the chat's encryption
	keys     *mls.KeyPackageSecrets // which open the welcome
	request  []byte
	notAfter int64 // Unix ms, of the request
	patience time.Duration
	targets  []wire.Target // whom to ask
}

// New starts to return to the chats that the caller has read from the profile's list, and is ready
// for joins by the user. Close ends all of them.
func New(c Config, returning []profile.Return) *Joins {
	s := &Joins{cfg: c, all: map[string]*join{}, places: make(chan struct{}, maxReturns)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.resume(returning)
	return s
}

// Close ends every join and waits for its goroutine.
func (s *Joins) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.cancel()
	s.work.Wait()
}

// Join starts to join a chat by an invite link, or to knock at an address. name is what
// this device is called there; empty: the profile's name. It returns the join's id.
func (s *Joins) Join(ctx context.Context, link, address, name string) (string, error) {
	var err error
	if name == "" {
		name = s.cfg.Profile.Name()
	} else if name, err = profile.CleanName(name); err != nil {
		return "", err
	}
	if err := s.cfg.Chats.Room(); err != nil {
		return "", err
	}
	if s.cfg.Keeper && link == "" {
		return "", demes.Problem(demes.CodeBadInput, "A keeper joins only by an invite link", "Ask a member for one: demes invite --keeper")
	}
	j := &join{joins: s, id: rand.Text(), address: address, name: name, notAfter: wire.NoEnd, patience: leastPatience}
	j.view = demes.JoinView{Join: j.id, State: demes.JoinConnecting, Tried: []demes.Attempt{}}
	if link != "" {
		if err := j.readLink(link); err != nil {
			return "", err
		}
		if s.cfg.Chats.IsMember(ctx, j.chat) && !s.cfg.Chats.IsAlone(ctx, j.chat) {
			j.view.State, j.view.Chat = demes.JoinJoined, j.chat.String()
			return j.id, s.keep(j)
		}
	}
	return j.id, s.start(j)
}

// JoinStatus shows how far a join is.
func (s *Joins) JoinStatus(_ context.Context, id string) (demes.JoinView, error) {
	s.mu.Lock()
	j := s.all[id]
	s.mu.Unlock()
	if j == nil {
		return demes.JoinView{}, demes.Problem(demes.CodeUnknownJoin, "There is no such join", "Start it again.")
	}
	return j.state(), nil
}

// keep remembers a join, and drops the oldest that have ended.
func (s *Joins) keep(j *join) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return demes.ShuttingDown()
	}
	s.all[j.id] = j
	s.order = append(s.order, j.id)
	for i := 0; i < len(s.order) && len(s.order) > maxJoinsKept; {
		if old := s.all[s.order[i]]; old.ended() {
			delete(s.all, old.id)
			s.order = slices.Delete(s.order, i, i+1)
			continue
		}
		i++
	}
	return nil
}

// start starts the goroutine of a join by the user.
func (s *Joins) start(j *join) error {
	if err := s.keep(j); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.busy >= maxJoins {
		s.drop(j)
		return demes.Problem(demes.CodeTooMany, "Too many joins at the same time", "Wait until one of them has ended.")
	}
	s.busy++
	s.work.Go(func() {
		j.run(s.ctx)
		s.mu.Lock()
		s.busy--
		s.mu.Unlock()
	})
	return nil
}

// drop forgets a join. s.mu is held.
func (s *Joins) drop(j *join) {
	delete(s.all, j.id)
	s.order = slices.DeleteFunc(s.order, func(id string) bool { return id == j.id })
}

// run continues until this device is in the chat, the request is refused or too old, or
// nobody can be reached.
func (j *join) run(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, j.patience)
	defer cancel()
	err := j.prepare(ctx)
	if err == nil {
		err = j.repeat(ctx)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && err != nil {
		err = j.overdue()
	}
	j.fail(err)
}

// repeat asks in rounds until the join is decided. Once a member has given hope, it goes
// on for as long as the invite is good, even if everybody is offline.
func (j *join) repeat(ctx context.Context) error {
	heard, previous, wait := newAnswers(time.Now()), silent, RepeatFirst
	heard.patience = j.seek(ctx)
	for !over(j.state()) {
		best := j.round(ctx, heard)
		if best.verdict == welcomed {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		refused, unreachable := heard.decide(time.Now(), best, j.targets)
		switch {
		case refused:
			return j.refusal(best.code)
		case unreachable:
			return demes.Problem(demes.CodeUnreachable, "No member of this chat can be reached",
				fmt.Sprintf("Tried %d addresses. Ask whether a member is online. If so, their router blocks connections: "+
					"join once from the same network, or open a port (demes doctor says how).", len(j.state().Tried)))
		}
		j.change(func(v *demes.JoinView) {
			v.State, v.Problem = heard.explain(best)
			v.Waits = heard.best.waits
		})
		if best.verdict != previous {
			previous, wait = best.verdict, RepeatFirst
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
		if len(heard.hopeful) > 0 && best.verdict != knocking {
			wait = min(2*wait, repeatMost)
		}
	}
	return nil
}

// state returns a copy of the join's view.
func (j *join) state() demes.JoinView {
	j.mu.Lock()
	defer j.mu.Unlock()
	v := j.view
	v.Tried = append([]demes.Attempt{}, v.Tried...)
	return v
}

// change updates the view, and publishes it if something new can be seen.
func (j *join) change(do func(*demes.JoinView)) {
	j.mu.Lock()
	before := j.view
	do(&j.view)
	changed := before.State != j.view.State || before.Waits != j.view.Waits || titleOf(before.Problem) != titleOf(j.view.Problem)
	j.mu.Unlock()
	if changed {
		j.publish()
	}
}

func (j *join) publish() {
	v := j.state()
	j.joins.cfg.Publish(demes.LiveEvent{Type: "join", Chat: v.Chat, Detail: v})
}

func titleOf(p *demes.ProblemView) string {
	if p == nil {
		return ""
	}
	return p.Title
}

// fail ends the join with an error; nil is none.
func (j *join) fail(err error) {
	if err == nil {
		return
	}
	var coded *demes.Error
	if !errors.As(err, &coded) {
		coded = &demes.Error{Code: demes.CodeInternal, Title: "Joining did not work", Detail: "Try again. The log says more.", Cause: err}
		j.joins.cfg.Log.Error("a join has failed", "err", err)
	}
	state := demes.JoinFailed
	if coded.Code == demes.CodeRefused || coded.Code == demes.CodeChatFull || coded.Code == demes.CodeInviteExpired {
		state = demes.JoinRefused
	}
	j.change(func(v *demes.JoinView) { v.State, v.Problem = state, coded.View() })
}

// ended reports whether a join is over. A return continues after a refusal.
func (j *join) ended() bool {
	v := j.state()
	return v.State == demes.JoinJoined || !j.returns && over(v)
}

func over(v demes.JoinView) bool {
	return v.State == demes.JoinJoined || v.State == demes.JoinRefused || v.State == demes.JoinFailed
}

// Forget drops the joins that have ended in a chat: it is deleted.
func (s *Joins) Forget(id demes.ChatID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, j := range s.all {
		if j.ended() && j.state().Chat == id.String() {
			s.drop(j)
		}
	}
}
