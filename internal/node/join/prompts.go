package join

import (
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A prompt asks a device to join a chat: an invitation by name, a chat of its person's other device, or a vacancy.

const (
	// MaxBrought keeps a peer from flooding the chat list. Direct invitations are refused from a peer that already
	// shares this many chats with this device.
	MaxBrought = 32
	// PromptTTL is how long a prompt is retransmitted by mail to a device that has not joined.
	PromptTTL = 90 * 24 * time.Hour
)

// The errors of a prompt.
var (
	ErrPromptRefused  = errors.New("the prompt is refused")
	ErrPromptTooEarly = errors.New("this device cannot join a further chat now")
)

// Step returns the name under which a push asks a device to join a chat. A closed browser is woken once for each name,
// however many prompts have it.
func Step(id demes.ChatID) string { return id.String() }

// Refusal returns an encoded response that rejects a join request with the given code. Callers use one code for an
// unknown chat, a bad invite and a chat that admits nobody, so that strangers cannot tell these cases apart.
func Refusal(code demes.Code) []byte {
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)})
}

// AnswerToPrompt encodes the outcome of a prompt. Only ErrPromptRefused is final.
func AnswerToPrompt(err error) []byte {
	switch {
	case err == nil:
		return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
	case errors.Is(err, ErrPromptRefused):
		return Refusal(demes.CodeRefused)
	}
	return Refusal(demes.CodeTooMany)
}
