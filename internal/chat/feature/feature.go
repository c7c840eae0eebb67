// Package feature is the contract between a chat and its features, such as pins and polls.
//
// A feature is a pure package with its state, its rule and its view. It receives callbacks as a Feature, acts
// through a Writer, and may read the Log and the People. It never decides whether an author may affect the user:
// it receives only changes that the chat's policy allows, and whose authors had the right to make them.
package feature

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Change is an amend (edit, deletion, reaction or action) that this device can read. Its index is 0 until it has
// settled.
type Change struct {
	journal.Entry
	Says *wire.Amend
}

// Target returns the id of the message that the change applies to.
func (c Change) Target() demes.EventID { return wire.GetRef(c.Says.GetTarget()) }

// Deletes reports whether the change deletes its target message.
func (c Change) Deletes() bool {
	_, is := c.Says.GetKind().(*wire.Amend_Delete)
	return is && c.Says.GetBoard() == nil
}

// Message is a message that the user can read, with the changes made to it.
type Message struct {
	ID      demes.EventID
	Content *wire.MessageContent
	// Changes are the changes that are not superseded, in the order in which they apply. By default, a person's
	// settled action replaces their earlier one of the same kind; package amends has the exceptions.
	Changes []Change
	// Incomplete is set if this device cannot read an event that has settled since, which may be a change.
	Incomplete bool
	// ActionsMissing is set if this device lacks a part of the log after the message. Changes then has no actions,
	// because a result computed from some of them would be wrong.
	ActionsMissing bool
}

// WithoutActions returns the message with ActionsMissing set.
func (m Message) WithoutActions() Message {
	m.Changes = slices.DeleteFunc(slices.Clone(m.Changes), func(c Change) bool { return c.Says.GetAction() != nil })
	m.ActionsMissing = true
	return m
}

// Text returns the text of the message after its edits.
func (m Message) Text() string {
	text := m.Content.GetText()
	for _, c := range m.Changes {
		if edit, is := c.Says.GetKind().(*wire.Amend_Edit); is && c.Says.GetBoard() == nil {
			text = edit.Edit
		}
	}
	return text
}

// Feature receives the callbacks of one chat. Embed Base, and override the methods that you need.
type Feature interface {
	// Restore loads the values that the feature has persisted, after a restart.
	Restore(values journal.Values)
	// Settled applies a settled (committed) change. A change that was decrypted late arrives out of order.
	Settled(c Change)
	// Unsettle rolls the feature's state back to a log index. The changes above it may settle again.
	Unsettle(to uint64)
	// Deleted is called when a message or a change was deleted, or has expired.
	Deleted(id demes.EventID)
	// ShowChat adds the feature's fields to the view of the chat. Unsettled changes apply too, because there may be no
	// quorum for days.
	ShowChat(v *demes.ChatView, unsettled []Change)
	// ShowMessage adds the feature's fields to the view of a message.
	ShowMessage(v *demes.MessageView, m Message)
	// InForce returns the changes of a message that an export needs: those that were not undone.
	InForce(m Message) []Change
}

// Base is a Feature that does nothing.
type Base struct{}

func (Base) Restore(journal.Values)                  {}
func (Base) Settled(Change)                          {}
func (Base) Unsettle(uint64)                         {}
func (Base) Deleted(demes.EventID)                   {}
func (Base) ShowChat(*demes.ChatView, []Change)      {}
func (Base) ShowMessage(*demes.MessageView, Message) {}
func (Base) InForce(Message) []Change                { return nil }

// Writer is how a feature writes to the chat. All writes are persisted with the chat's current turn.
type Writer interface {
	// Post queues a message of the user. With the same key, the node does not send it twice.
	Post(content *wire.MessageContent, key string) (demes.EventID, error)
	// May reports whether the user is permitted to make a change.
	May(change *wire.Amend) bool
	// Submit queues a change by the user.
	Submit(change *wire.Amend) error
	// Persist stores a named value, and refreshes the chat's view. An empty value deletes the name.
	Persist(name storekey.Chat, value []byte)
}

// Log is what a feature may read of the chat.
type Log interface {
	ChatID() demes.ChatID
	// Generation changes when the chat continues in another branch of its log.
	Generation() uint64
	Now() demes.Now
	// Stored returns an event from the disk. Its content is nil if this device lacks it. A read error is fatal to the
	// chat, so a feature may go on as if there were no such event.
	Stored(id demes.EventID) (entry journal.Entry, known bool)
	// IsDurable reports whether every settled event is persisted.
	IsDurable() bool
	// MayHave reports whether a message is on this device, or may still arrive with the history.
	MayHave(message demes.EventID) bool
	// Shows reports whether a message is on this device, is allowed by the chat's policy, and is neither deleted nor
	// expired.
	Shows(message demes.EventID) bool
	// IsDeleted reports whether a stored message was deleted, or has expired.
	IsDeleted(message demes.EventID) bool
	// ChangesOf returns the changes of a message that are not superseded. It is cheap, and omits updates of mini apps.
	ChangesOf(message demes.EventID) []Change
	// ActionsOf reads all settled actions on a message from the disk.
	ActionsOf(message demes.EventID) []Change
	// Unsettled returns the changes that have not settled, in provisional order.
	Unsettled() []Change
}

// People is what a feature may know of those who are or were in the chat.
type People interface {
	// Author returns a device with the name of its person.
	Author(d demes.DeviceID) demes.Peer
	PersonName(d demes.DeviceID) string
	PersonOf(d demes.DeviceID) demes.AccountID
	// IsMine reports whether a device is or was one of the user.
	IsMine(d demes.DeviceID) bool
	// Certified checks a certificate, which must be the device's, and returns its account.
	Certified(cert *wire.DeviceCert, d demes.DeviceID) (person demes.AccountID, ok bool)
	// Departure returns the first log index above after at which a person left or was removed, or 0.
	Departure(person demes.AccountID, after uint64) uint64
}
