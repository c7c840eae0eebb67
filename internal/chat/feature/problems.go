package feature

import (
	"unicode/utf8"

	"github.com/demes-chat/demes"
)

// CheckText returns why a text cannot be sent, or nil.
func CheckText(text string) error {
	switch {
	case text == "":
		return demes.Problem(demes.CodeTextEmpty, "The message is empty", "Write something first.")
	case len(text) > demes.MaxText:
		return demes.ProblemOf(demes.CodeTextTooLong, "The message is too long",
			demes.Wordsf("It has %d bytes, and %d is the most. Send the message in parts.", len(text), demes.MaxText))
	case !utf8.ValidString(text):
		return demes.Problem(demes.CodeBadInput, "The message is not valid UTF-8", "Send text encoded as UTF-8.")
	}
	return nil
}

// AdminsOnly returns the error for an operation that only the founder and admins may perform.
func AdminsOnly() error {
	return NeedsRole(demes.RoleAdmin, demes.Problem(demes.CodeNotAllowed, "Only the founder and admins may do this", "Ask one of them. The member list shows who they are."))
}

// RoleError is a refusal that sends the user to the holders of a role. The node replaces that advice if they are gone.
type RoleError struct {
	Role    demes.Role // the lowest that suffices
	Problem *demes.Error
}

// NeedsRole returns a RoleError.
func NeedsRole(role demes.Role, problem *demes.Error) error { return &RoleError{role, problem} }

func (e *RoleError) Error() string { return e.Problem.Error() }
func (e *RoleError) Unwrap() error { return e.Problem }

// StateMissing returns the error for using a poll or a mini app whose earlier actions this device lacks.
func StateMissing() *demes.Error {
	return demes.Problem(demes.CodeWrongPhase, "This device does not have what the others did here", "It happened while you were not in the chat. Ask a member how things stand.")
}
