package runner

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// Part is another component's share of one chat: its state there, and what it does in a turn. The loop calls each hook
// of all parts in their order, on the chat's goroutine. A part embeds NoPart for the hooks that it does not need.
type Part interface {
	// Before precedes the input.
	Before(c *chat.Chat, now demes.Now)
	// Receive may take a frame that has come over a link. Later parts and the chat then do not get it.
	Receive(c *chat.Chat, now demes.Now, from demes.DeviceID, f *wire.Frame) (isTaken bool)
	// Applied follows the input. hasChanges is whether an operation may have changed the chat.
	Applied(c *chat.Chat, now demes.Now, hasChanges bool)
	// Stored follows the output, and precedes the completion of the operations.
	Stored(c *chat.Chat)
	// Continue is called when no output is left. If it changes the chat, it returns true, and the turn begins again
	// without the later parts.
	Continue(c *chat.Chat) (again bool)
	// After ends a turn.
	After(c *chat.Chat)
	// Summarized follows each new Runner.Summary.
	Summarized(c *chat.Chat)
	// Fail is called when an error stops the chat. Only Fail and Close follow.
	Fail()
	// Close is called when the chat's goroutine exits.
	Close()
}

// NoPart is a Part that does nothing.
type NoPart struct{}

func (NoPart) Before(*chat.Chat, demes.Now)                                    {}
func (NoPart) Receive(*chat.Chat, demes.Now, demes.DeviceID, *wire.Frame) bool { return false }
func (NoPart) Applied(*chat.Chat, demes.Now, bool)                             {}
func (NoPart) Stored(*chat.Chat)                                               {}
func (NoPart) Continue(*chat.Chat) bool                                        { return false }
func (NoPart) After(*chat.Chat)                                                {}
func (NoPart) Summarized(*chat.Chat)                                           {}
func (NoPart) Fail()                                                           {}
func (NoPart) Close()                                                          {}

// Part returns the chat's part of type T, which must be among those of Config.Parts.
func (r *Runner) Part[T Part]() T {
	for _, p := range r.parts {
		if found, is := p.(T); is {
			return found
		}
	}
	panic(fmt.Sprintf("a chat has no %T", *new(T)))
}

func (r *Runner) forEachPart(hook func(Part)) {
	for _, p := range r.parts {
		hook(p)
	}
}
