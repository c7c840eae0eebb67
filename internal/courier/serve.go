package courier

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

// Serve answers the requests that other devices post on a route, until ctx ends. It passes each open request to
// respond, oldest first, and again after each signal on changed. A response other than WAITING is posted, and then
// passed to onPosted.
func (ms *Mailboxes) Serve(
	ctx context.Context, route wire.MailRoute, changed <-chan struct{},
	respond func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer, onPosted func(*wire.JoinAnswer),
) {
	s := &server{ms: ms, route: route, changed: changed, respond: respond, onPosted: onPosted, requests: joinbox.Inbox{Scope: route.Scope, Self: ms.self()}}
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
	requests joinbox.Inbox
}

// run reads the route's box and answers its requests until ctx ends.
func (s *server) run(ctx context.Context) {
	box, _ := s.ms.openRoute(s.route)
	defer box.Close()
	for {
		batch := box.Drain()
		for _, l := range batch.Letters {
			s.requests.Add(l.Body, demes.Hash(l.Secret), wallNow())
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
	for _, one := range s.requests.Open() {
		if s.requests.AnsweredUntil(one, []demes.DeviceID{s.ms.self()}, true) != 0 {
			continue
		}
		reply := s.respond(one.Device, one.Letter.GetJoin())
		if reply.GetState() == wire.JoinAnswer_WAITING {
			continue
		}
		response, isSealed := one.Seal(s.ms.cfg.Key, reply)
		if !isSealed {
			continue
		}
		if err := box.Post(ctx, nostr.Secret(one.Box), response.Whole); err != nil { // the box is for one device
			return err
		}
		s.requests.Add(response.Whole, one.Box, wallNow())
		s.onPosted(reply)
	}
	return nil
}
