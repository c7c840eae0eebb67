package wire

import (
	"crypto/ed25519"

	"github.com/demes-chat/demes"
)

// OpenInvite is an invite whose holders may look for this device (spec/members.md#finding-members).
type OpenInvite struct {
	Key      [ed25519.PublicKeySize]byte
	Maker    demes.DeviceID // this device, or another member
	Server   demes.DeviceID // the chat's server, through which guests join; zero: none
	NotAfter int64          // Unix ms
}
