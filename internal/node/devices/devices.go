// Package devices manages the devices of one account. It adds a device to the account through a device link,
// restores an account into a new profile, and propagates revocations to connected devices
// (spec/members.md#devices, spec/members.md#revocations).
//
//	new device: Request, Restore ─▶ join protocol ─▶ Linker: the device with the recovery phrase
//	any device: Syncer ◀──────────▶ frames ◀───────▶ Syncer: each connected device
//
// A request also travels through the relays that the link names (link_mail.go, request_mail.go).
//
// Package profile persists the data. This package sees only the member lists of chats.
package devices

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// Mail carries pairing requests and their responses through relays; see mailbox.Mailboxes.
type Mail interface {
	join.Mail
	Serve(
		ctx context.Context, route wire.MailRoute, changed <-chan struct{},
		respond func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer, onPosted func(*wire.JoinAnswer),
	)
}

// Account groups the profile's stores of account data.
type Account struct {
	Me          *profile.Profile
	Names       *profile.DeviceNames
	Revocations *profile.Revocations
}

// isRevoked reports whether the user's account has revoked the device.
func (a Account) isRevoked(device demes.DeviceID) bool {
	return a.Revocations.Has(a.Me.Account, device)
}
