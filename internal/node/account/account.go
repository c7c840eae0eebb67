// Package account has what belongs to the user rather than to a chat, and keeps their devices in agreement.
//
//	Self         self.go, self_part.go: the name and the picture
//	People       people.go, safety.go: blocks, privacy and verification
//	DeviceList   devices.go, move.go: adding, revoking and moving to devices
//	OwnChats     own_chats.go, follow.go: gets the user's other devices into the chats
//	Vacancies    vacancies.go, vacancies_mail.go: offers the seats of revoked devices
//	Document     document.go, preferences.go, merge.go: what the devices agree on, for package accountsync
//	ServerFile   server_file.go: the same at a server, for package accountfile
//	MovingChats  move_chats.go, move_values.go: the chats, for package move
//	Recovery     recovery.go, backups.go: the words, exports, backups and restores
package account

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Network is the part of the transport that the account uses.
type Network interface {
	Send(to demes.DeviceID, frame []byte) bool
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)
	IsUnreachable(demes.DeviceID) bool
}
