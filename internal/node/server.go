package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Server is the web server of a keeper; see internal/server.
type Server interface {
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
	// Check tests the server from the outside, which takes seconds.
	Check(context.Context) []demes.ServerCheck
	// Certificate describes the certificate that the server orders itself. It returns false if it orders none.
	Certificate() (demes.CertificateView, bool)
	// RenewCertificate begins an order now, unless one is running or the server orders none.
	RenewCertificate()
}

var errNoServer = demes.Problem(demes.CodeNotAllowed, "This node is no server", "Run this on a computer that runs: demes serve --web NAME")

var errServerNeedsKeeper = demes.Problem(demes.CodeNotAllowed, "This profile is a member, and cannot be a server",
	"Give the server a profile of its own: demes serve --profile server --web NAME")

func (s *services) serverOffer() session.Server {
	if s.server == nil {
		return session.Server{}
	}
	offer := s.server.Offer()
	offer.Homes = s.admissions
	return offer
}

// setAccess passes a chat's access to the node's server, if there is one.
func (s *services) setAccess(id demes.ChatID, access server.Access) {
	if s.server == nil {
		return
	}
	if !s.admissions.ClaimTag(id, access.Tag) {
		access = server.Access{}
	}
	s.server.SetAccess(id, access)
}

// updateCallers tells the node's server, if there is one, whose calls it relays in a chat.
func updateCallers(r *runner) {
	if r.server == nil {
		return
	}
	passwords, hasChanged := r.chat.DrainCallers()
	if hasChanged {
		r.server.SetCallers(r.id, passwords)
	}
}

// revokeAccess closes a chat's mailbox at the node's server.
func (s *services) revokeAccess(id demes.ChatID) {
	s.setAccess(id, server.Access{})
	if s.server != nil {
		s.server.SetPushBoxes(id, nil, nil)
		s.server.SetCallers(id, nil)
	}
}

// CheckServer tests this node's name, port and certificate. It returns nil if the node is no server.
func (n *Node) CheckServer(ctx context.Context) []demes.ServerCheck {
	if n.server == nil {
		return nil
	}
	return n.server.Check(ctx)
}

// Certificate describes the certificate of this node's server.
func (n *Node) Certificate() (demes.CertificateView, error) {
	if n.server == nil {
		return demes.CertificateView{}, errNoServer
	}
	view, ordersOne := n.server.Certificate()
	if !ordersOne {
		return view, demes.Problem(demes.CodeNotAllowed, "This server has no certificate of its own", "It serves plain HTTP. If a proxy is in front of it, renew the certificate there.")
	}
	return view, nil
}

// RenewCertificate has this node's server order a certificate now. It does not wait for the result.
func (n *Node) RenewCertificate() (demes.CertificateView, error) {
	if n.server != nil {
		n.server.RenewCertificate()
	}
	return n.Certificate()
}

// AnnounceWarnings has the chats send their offers again where the server's warnings have changed.
func (n *Node) AnnounceWarnings() { n.wakeAll() }
