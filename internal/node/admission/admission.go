// Package admission is how people get into chats, as a member sees it. The guest's side is package join.
//
//	Inviter       invite.go, lasting.go, open_invites.go, guides.go: invite links
//	Door          door.go, lobby.go: the answers to join requests
//	Founder       people.go, founding.go, anew.go, stranded_guests.go: chats with people whom the user knows
//	Offerer       offers.go, offers_mail.go: delivers their invitations, for package invites
//	RelayChooser  relays.go: gives such a chat a mailbox
//	Invitee       invitee.go: handles an invitation of this device
//	Prekeys       prekeys.go: admitting people who are away, with package prekey
//	JoinChats     join_chats.go: the chats, for package join
package admission

import (
	"context"
	"crypto/ed25519"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Network is the part of the transport that admission uses.
type Network interface {
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)
	Expect(ctx context.Context, invite ed25519.PublicKey)
	Settings() demes.NetworkSettings
}
