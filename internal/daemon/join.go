package daemon

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/chatroutes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// joinTimeout is how long a join waits for the other node, because people start their nodes in any order.
	joinTimeout       = 2 * time.Minute
	joinRetryInterval = 500 * time.Millisecond
	// pollInterval is how often the progress of a join is checked.
	pollInterval = 50 * time.Millisecond
	// slowPollInterval replaces it while nobody responds, which can last for days.
	slowPollInterval = 2 * time.Second
)

// Target is a chat to join: by an invite link, or by asking the node at an address.
type Target struct{ Link, Address string }

// joinFromStart joins a chat, and passes its progress to report, or logs it if that is nil. It tries again while the
// other node is not there.
func joinFromStart(ctx context.Context, n *node.Node, target Target, log *slog.Logger, report func(demes.JoinView)) {
	if report == nil {
		report = func(view demes.JoinView) { logJoin(log, view) }
	}
	for end := time.Now().Add(joinTimeout); ; {
		join, err := retryJoin(ctx, log, func() (string, error) { return chatroutes.Join(ctx, n, target.Link, target.Address, "") })
		if err != nil {
			if ctx.Err() == nil {
				log.Warn("could not join", "problem", err)
			}
			return
		}
		last := followJoin(ctx, n, join, log, report)
		unreachable := last.State == demes.JoinFailed && last.Problem != nil && last.Problem.Code == demes.CodeUnreachable
		if !unreachable || time.Now().After(end) || !timing.Sleep(ctx, joinRetryInterval) {
			return
		}
	}
}

// retryJoin calls join again, for up to joinTimeout, while the other node is unreachable or has no chat to join.
func retryJoin(ctx context.Context, log *slog.Logger, join func() (string, error)) (id string, err error) {
	end := time.Now().Add(joinTimeout)
	for first := true; ; first = false {
		id, err = join()
		var refusal *problem.Problem
		early := errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) || errors.As(err, &refusal) && refusal.Code == problem.CodeNoLobby
		if !early || time.Now().After(end) {
			return id, err
		}
		if first {
			log.Info("waiting for the other node", "problem", err)
		}
		if !timing.Sleep(ctx, joinRetryInterval) {
			return "", ctx.Err()
		}
	}
}

// followJoin reports the progress of a join until it ends, and returns how it ended.
func followJoin(ctx context.Context, n *node.Node, join string, log *slog.Logger, report func(demes.JoinView)) (last demes.JoinView) {
	for pause := pollInterval; timing.Sleep(ctx, pause); {
		view, err := n.JoinStatus(ctx, join)
		if err != nil {
			log.Warn("could not join", "problem", err)
			return last
		}
		if progressOf(view) != progressOf(last) {
			report(view)
		}
		if view.Unanswered {
			pause = slowPollInterval
		}
		last = view
		switch view.State {
		case demes.JoinJoined, demes.JoinRefused, demes.JoinFailed:
			return last
		}
	}
	return last
}

// logJoin logs how far a join is.
func logJoin(log *slog.Logger, view demes.JoinView) {
	attributes := []any{"state", view.State}
	if view.Code != "" {
		attributes = append(attributes, "code", view.Code)
	}
	if view.Chat != "" {
		attributes = append(attributes, "chat", view.Chat)
	}
	if view.Problem != nil {
		attributes = append(attributes, "problem", view.Problem.Title, "help", view.Problem.Detail)
	}
	log.Info("joining", attributes...)
}

// progress is how far a join is. Each change of it is logged.
type progress struct {
	state                demes.JoinState
	code, waits, problem string
}

func progressOf(join demes.JoinView) progress {
	p := progress{state: join.State, code: join.Code, waits: join.Waits}
	if join.Problem != nil {
		p.problem = join.Problem.Title + ": " + join.Problem.Detail
	}
	return p
}
