package node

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
func (r *runner) enqueue(ctx context.Context, op *operation) error {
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

// mutate runs the callback on the chat's goroutine, and waits until its changes are persisted.
func (r *runner) mutate(ctx context.Context, do func(*chat.Chat, demes.Now) error) error {
	return r.enqueue(ctx, &operation{do: do})
}

// submitToRunner changes and then queries r's chat, on the chat's goroutine. It runs the first callback, waits
// until the change is persisted, and returns the result of the second. The first callback may be nil.
func submitToRunner[T any](ctx context.Context, r *runner, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) (T, error)) (T, error) {
	var none T
	got := new(T) // not a result variable: the chat may still write it after ctx has ended
	err := r.enqueue(ctx, &operation{do: do, read: func(c *chat.Chat) (err error) {
		*got, err = read(c)
		return err
	}})
	if err != nil {
		return none, err
	}
	return *got, nil
}

// submit changes and then queries the chat, on the chat's goroutine, and blocks until both are done. It calls do,
// waits until the change is persisted, and then calls read. Either callback may be nil.
func (r *runner) submit(ctx context.Context, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) error) error {
	return r.enqueue(ctx, &operation{do: do, read: read})
}

// withRunner calls the given function with a chat's runner (event loop), and returns its result. If the runner
// exits and is replaced meanwhile, the function is called again with the new runner. An unknown chat gives a
// user-facing error.
func withRunner[T any](cs *chats, id demes.ChatID, use func(*runner) (T, error)) (got T, err error) {
	var ended *runner
	for {
		r, why := cs.find(id)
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

// readChat runs the callback on the given chat's goroutine, and returns its result. Errors are user-facing.
func readChat[T any](ctx context.Context, cs *chats, id demes.ChatID, read func(*runner, *chat.Chat) (T, error)) (T, error) {
	return withRunner(cs, id, func(r *runner) (T, error) {
		return submitToRunner(ctx, r, nil, func(c *chat.Chat) (T, error) { return read(r, c) })
	})
}

// submitToChat changes and then queries the chat with the given id, on the chat's goroutine. It runs the first
// callback, waits until the change is persisted, and returns the result of the second. The first callback may be
// nil.
func submitToChat[T any](ctx context.Context, cs *chats, id demes.ChatID, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) (T, error)) (T, error) {
	return withRunner(cs, id, func(r *runner) (T, error) { return submitToRunner(ctx, r, do, read) })
}

// change runs the callback on the given chat's goroutine, and waits until its changes are persisted. Errors are
// user-facing.
func (cs *chats) change(ctx context.Context, id demes.ChatID, do func(*runner, *chat.Chat, demes.Now) error) error {
	_, err := withRunner(cs, id, func(r *runner) (struct{}, error) {
		return struct{}{}, r.mutate(ctx, func(c *chat.Chat, now demes.Now) error { return do(r, c, now) })
	})
	return err
}

// isUnknownChat reports whether err means that the chat is unknown, as when it was deleted after the caller listed
// it.
func isUnknownChat(err error) bool { return errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) }
