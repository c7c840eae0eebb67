package runner

import (
	"context"
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// errRunnerExited reports that a runner exited without executing an operation.
var errRunnerExited = fmt.Errorf("%w", demes.ShuttingDown())

// operation is a read or a change that another goroutine submits to a chat's goroutine.
type operation struct {
	do      func(*chat.Chat, demes.Now) error // mutates the chat; nil: the operation is read-only
	read    func(*chat.Chat) error            // reads the result once the change is persisted; may be nil
	passive bool                              // the operation does not count as activity, so the chat may stay idle
	err     error
	done    chan struct{}
}

// enqueue submits an operation to the chat's goroutine, and waits until it completes or ctx ends.
func (r *Runner) enqueue(ctx context.Context, op *operation) error {
	op.done = make(chan struct{})
	select {
	case r.inbox.operationSlots <- struct{}{}:
		defer func() { <-r.inbox.operationSlots }()
	case <-ctx.Done():
		return ctx.Err()
	case <-r.done:
		return errRunnerExited
	}
	if !r.inbox.putOperation(op) {
		return errRunnerExited
	}
	select {
	case <-op.done:
		return op.err
	case <-ctx.Done():
		return ctx.Err() // the change may still happen
	}
}

// Mutate runs the callback on the chat's goroutine, and waits until its changes are persisted.
func (r *Runner) Mutate(ctx context.Context, do func(*chat.Chat, demes.Now) error) error {
	return r.enqueue(ctx, &operation{do: do})
}

// Submit changes and then queries the chat, on the chat's goroutine, and blocks until both are done. It calls do,
// waits until the change is persisted, and then calls read. Either callback may be nil.
func (r *Runner) Submit(ctx context.Context, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) error) error {
	return r.enqueue(ctx, &operation{do: do, read: read})
}

// Query is like Submit, and returns the result of read.
func (r *Runner) Query[T any](ctx context.Context, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) (T, error)) (T, error) {
	var none T
	got := new(T) // not a result variable: the chat may still write it after ctx has ended
	err := r.Submit(ctx, do, func(c *chat.Chat) (err error) {
		*got, err = read(c)
		return err
	})
	if err != nil {
		return none, err
	}
	return *got, nil
}

// Post queues a change, and does not wait for it.
func (r *Runner) Post(do func(*chat.Chat, demes.Now) error) {
	r.inbox.putOperation(&operation{done: make(chan struct{}), do: do})
}

// CloseAfterTurn closes a channel when the current turn has ended. Only the chat's goroutine may call it.
func (r *Runner) CloseAfterTurn(ended chan struct{}) { r.afterTurn = append(r.afterTurn, ended) }

// InvalidateReconciled makes the next turn reconcile the stored preferences and imports with the log.
// Only the chat's goroutine may call it.
func (r *Runner) InvalidateReconciled() { r.reconciler.Invalidate() }

// With calls use with a chat's runner, and returns its result. If the runner exits and is replaced meanwhile, use is
// called again with the new one. An unknown chat gives a user-facing error.
func (cs *Set) With[T any](id demes.ChatID, use func(*Runner) (T, error)) (got T, err error) {
	var ended *Runner
	for {
		r, why := cs.Find(id)
		if why != nil {
			return got, why
		}
		if r == ended {
			return got, err
		}
		if got, err = use(r); !errors.Is(err, errRunnerExited) {
			return got, r.adviseOnRole(err)
		}
		ended = r
	}
}

// Read runs the callback on the given chat's goroutine, and returns its result. Errors are user-facing.
func (cs *Set) Read[T any](ctx context.Context, id demes.ChatID, read func(*Runner, *chat.Chat) (T, error)) (T, error) {
	return cs.With(id, func(r *Runner) (T, error) {
		return r.Query(ctx, nil, func(c *chat.Chat) (T, error) { return read(r, c) })
	})
}

// Query is Runner.Query for the chat with the given id. Errors are user-facing.
func (cs *Set) Query[T any](ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) (T, error)) (T, error) {
	return cs.With(id, func(r *Runner) (T, error) { return r.Query(ctx, do, read) })
}

// Change runs the callback on the given chat's goroutine, and waits until its changes are persisted. Errors are
// user-facing.
func (cs *Set) Change(ctx context.Context, id demes.ChatID, do func(*Runner, *chat.Chat, demes.Now) error) error {
	_, err := cs.With(id, func(r *Runner) (struct{}, error) {
		return struct{}{}, r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error { return do(r, c, now) })
	})
	return err
}

// IsUnknownChat reports whether err means that the chat is unknown, as when it was deleted after the caller listed
// it.
func IsUnknownChat(err error) bool { return errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) }
