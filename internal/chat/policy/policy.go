// Package policy decides which actions of other people may affect the user (spec/members.md#the-policy).
//
// An author has a Standing (a set of restrictions), and each action has an Effect. One table maps standings to the
// effects that they deny. Package contents determines the standing, and all readers consult it.
package policy

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Effect is a way in which another person affects the user.
type Effect uint8

// The effects.
const (
	Post     Effect = 1 << iota // a message of any kind, or an edit
	Respond                     // a reaction, a vote, an update of a mini app, a portrait
	Retract                     // deleting one's own message
	Erase                       // deleting somebody else's
	Arrange                     // title, description, picture, pins, closing a poll
	Restrict                    // setting who may post, or the mailbox
	Alert                       // a notification, the typing indicator, a ringing call
	Exchange                    // traffic outside the log, in both directions: realtime data and traces

	all = ^Effect(0)
)

// Standing is a bit set of the restrictions on an author. The zero value denies nothing.
type Standing uint8

// The restrictions that make up a Standing.
const (
	Blocked    Standing = 1 << iota // by the user
	ShutOut                         // blocked, in a chat that has no other unblocked person
	Unaccepted                      // the chat is an unaccepted request, or is blocked as a whole
	ReadOnly                        // only admins may post, and the author is not one
	Absent                          // no longer a member, or leaving
	Removed                         // by an admin, or revoked
	Moved                           // the user has accepted a chat that replaces this one
)

// denies maps each restriction to the effects that it denies. Restrict is allowed even for a blocked admin,
// because the other devices follow those settings. Package mailbox defers such an admin's change.
var denies = [...]struct {
	who  Standing
	what Effect
}{
	{Blocked, Erase | Alert | Exchange},
	{ShutOut, all &^ (Retract | Restrict)},
	{Unaccepted, Alert | Exchange},
	{ReadOnly, Post | Alert},
	{Absent, Exchange},
	{Removed, all},
	{Moved, all &^ (Retract | Erase | Restrict)},
}

// Allows reports whether a person with these restrictions, such as being blocked, may perform the given kind of
// action, such as posting a message.
func (s Standing) Allows(e Effect) bool {
	for _, rule := range denies {
		if s&rule.who != 0 && e&rule.what != 0 {
			return false
		}
	}
	return true
}

// If returns the restrictions s if holds is true, and otherwise no restrictions.
func (s Standing) If(holds bool) Standing {
	if holds {
		return s
	}
	return 0
}

// EffectOf returns the permission category of another person's event, such as posting, responding or erasing. For
// an event that amends a message, a is the amendment, and own is true if the same person wrote the message.
func EffectOf(kind demes.Kind, a *wire.Amend, own bool) Effect {
	if kind != demes.KindAmend {
		return Post
	}
	_, restricts := a.GetBoard().GetKind().(*wire.BoardChange_AdminsPost)
	_, deletes := a.GetKind().(*wire.Amend_Delete)
	switch {
	case a.GetEdit() != "":
		return Post
	case a.GetTitle() != "":
		return Arrange
	case restricts, a.GetBoard().GetMailbox() != nil:
		return Restrict
	case a.GetBoard().GetPortrait() != nil:
		return Respond
	case a.GetBoard() != nil, wire.ClosesPoll(a):
		return Arrange
	case deletes && own:
		return Retract
	case deletes:
		return Erase
	}
	return Respond
}
