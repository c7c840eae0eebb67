package mailbox

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

// Serve answers the requests that other devices post on a route, until ctx ends. It passes each open request to
// respond, oldest first, and again after each signal on changed. A response other than WAITING is posted, and then
// passed to onPosted.
func (ms *Mailboxes) Serve(
	ctx context.Context, route wire.MailRoute, changed <-chan struct{},
	respond func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer, onPosted func(*wire.JoinAnswer),
) {
	s := &server{ms: ms, route: route, changed: changed, respond: respond, onPosted: onPosted}
	for ctx.Err() == nil {
		ms.whileAllowed(ctx, route.Relays, requestCheckInterval, s.run)
	}
}

// server is the state of one call of Serve.
type server struct {
	ms       *Mailboxes
	route    wire.MailRoute
	changed  <-chan struct{}
	respond  func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer
	onPosted func(*wire.JoinAnswer)
	requests guests
}

// run reads the route's box and answers its requests until ctx ends.
func (s *server) run(ctx context.Context) {
	box, _ := s.ms.openRoute(s.route)
	defer box.Close()
	for {
		batch := box.Drain()
		for _, l := range batch.Letters {
			s.requests.handleLetter(l, s.route.Scope, s.ms.self())
		}
		var retry <-chan time.Time
		if batch.CaughtUp && s.answerAll(ctx, box) != nil {
			retry = time.After(postRetryDelay)
		}
		select {
		case <-ctx.Done():
			return
		case <-box.Updates():
		case <-s.changed:
		case <-retry:
		}
	}
}

// answerAll posts the responses to all open requests that can be decided. It stops at the first post that fails.
func (s *server) answerAll(ctx context.Context, box *nostr.Box) error {
	g, self := &s.requests, s.ms.self()
	devices := demes.SortedDevices(g.open)
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int {
		return cmp.Compare(g.open[a].letter.GetNumber(), g.open[b].letter.GetNumber())
	})
	for _, d := range devices {
		one := g.open[d]
		if g.isAnswered(one, []demes.DeviceID{self}, true) {
			continue
		}
		reply := s.respond(d, one.letter.GetJoin())
		if reply.GetState() == wire.JoinAnswer_WAITING {
			continue
		}
		answer, isInvalid := encloseResponse(one.letter, reply)
		if isInvalid {
			continue
		}
		if err := box.Post(ctx, one.box, wire.SealLetter(s.ms.cfg.Key, answer)); err != nil {
			return err
		}
		g.recordResponse(answer, self, true, time.Now())
		s.onPosted(reply)
	}
	return nil
}
