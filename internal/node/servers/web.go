package servers

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Web is the web server of a keeper; see internal/server.
type Web interface {
	// Offer returns what the members are told of it.
	Offer() session.Server
	// SetAccess sets who may use a chat's mailbox.
	SetAccess(demes.ChatID, server.Access)
	// SetPushBoxes sets the secrets of a chat's push boxes, and the handler of their notes.
	SetPushBoxes(demes.ChatID, []demes.Hash, func(context.Context, demes.Hash, []byte) error)
	// SetCallers sets the password of each device that may use the relay for a chat's calls.
	SetCallers(demes.ChatID, map[demes.DeviceID]string)
	// SetAccountFiles sets the function that returns the account file with a locator, or nil.
	SetAccountFiles(lookup func(locator string) ([]byte, error))
	// Expect opens the mailbox of a chat that the keeper is joining.
	Expect(chat demes.ChatID, tag string) (release func())
	// MailBytes returns the size of the mailboxes, by chat.
	MailBytes() map[string]int64
	// DeleteMail deletes a chat's notes.
	DeleteMail(demes.ChatID) error
	// Check tests the server from the outside, which takes seconds.
	Check(context.Context) []demes.ServerCheck
	// Certificate describes the certificate that the server orders itself. It returns false if it orders none.
	Certificate() (demes.CertificateView, bool)
	// RenewCertificate begins an order now, unless one is running or the server orders none.
	RenewCertificate()
}
