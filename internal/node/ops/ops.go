// Package ops has what a user does in a chat, as the API offers it. Each change runs on the chat's goroutine, and
// returns once it is persisted. Errors are user-facing.
//
//	ChatOps     chats.go, found.go, accept.go, settings.go, recovery.go, notes.go
//	MessageOps  messages.go, reading.go, pins.go, polls.go
//	SearchOps   search.go, imports.go
//	FileOps     files.go, uploads.go, geotag.go
//	CallOps     calls.go, call_room.go
//	PictureOps  pictures.go
//	TraceOps    trace.go
//	Access      access.go: the chats, for the features that have state of their own
package ops

import (
	"github.com/demes-chat/demes"
)

// Network is the part of the transport that the operations use.
type Network interface {
	Send(to demes.DeviceID, frame []byte) bool
	Path(demes.DeviceID) (relay demes.DeviceID, relayed bool)
}
