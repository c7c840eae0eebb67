// Package pasted finds the invite link, device link or address in a text that a person has
// pasted, whatever mail programs, messengers, editors and shells have made of it.
//
// Page, shell and API all read with this package. Links that come from other devices are
// read by wire alone, which forgives nothing but spaces.
package pasted

import (
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxText limits a pasted text, in bytes. The source of a mail with an invitation fits.
const MaxText = 256 << 10

// Kind is what a text holds.
type Kind string

// The kinds. A text with none of them has the empty kind.
const (
	Invite  Kind = "invite"
	Device  Kind = "device"
	Setup   Kind = "setup"
	Address Kind = "address"
)

// Found is what a text holds, written as DeMes writes it.
type Found struct {
	Kind Kind
	Text string
}

// IsMove reports whether it is a device link that begins a move.
func (f Found) IsMove() bool {
	link, err := wire.GetDeviceLink(f.Text)
	return err == nil && link.GetMove()
}

// Find returns the one link in a text, or else the one address. Errors are for the user. If
// they are about a damaged link or about several, Found still has their kind.
func Find(text string) (Found, error) {
	if len(text) > MaxText {
		return Found{}, malformed("This text is too long to look for a link in it", "Copy only the link, or the message that has it.")
	}
	if found, err := findLink(text); found.Kind != "" {
		return found, err
	}
	if strings.Contains(text, webInviteMark) { // what stands before it is a web address, not that of a node
		return Found{Kind: Invite}, link{fault: cutShort}.problem()
	}
	if strings.Contains(text, wire.SetupLinkMark) {
		return Found{Kind: Setup}, link{Found: Found{Kind: Setup}, fault: cutShort}.problem()
	}
	return findAddress(text)
}

// JoinTarget returns the invite link or the address in a text. The other one is empty.
func JoinTarget(text string) (link, address string, err error) {
	switch found, err := Find(text); {
	case err != nil:
		return "", "", err
	case found.Kind == Device:
		return "", "", malformed("This is a device link, not an invite link",
			"It adds a device to your account. On the new device, choose “I already use DeMes”.")
	case found.Kind == Setup:
		return "", "", malformed("This is a server's setup link, not an invite link",
			"Start a chat, and choose “Add your own server” in its details.")
	case found.Kind == Address:
		return "", found.Text, nil
	default:
		return found.Text, "", nil
	}
}

// DeviceLink returns the device link in a text.
func DeviceLink(text string) (string, error) {
	switch found, err := Find(text); {
	case found.Kind == Invite && err == nil:
		return "", malformed("This is an invite link, not a device link",
			"It lets you join a chat. Make a device link on your other device.")
	case found.Kind == Device, found.Kind == Invite, len(text) > MaxText:
		return found.Text, err
	}
	return "", malformed("This is not a device link",
		"A device link begins with "+wire.DeviceLinkPrefix+". Make one on your other device.")
}

// SetupLink returns the setup link in a text.
func SetupLink(text string) (*wire.SetupLink, error) {
	switch found, err := Find(text); {
	case found.Kind != Setup && len(text) <= MaxText:
		return nil, malformed("This is not a setup link", "Ask whoever runs your server for a setup link.")
	case err != nil:
		return nil, err
	default:
		return wire.GetSetupLink(found.Text)
	}
}

func malformed(title, detail string) error {
	return demes.Problem(demes.CodeLinkMalformed, title, detail)
}
