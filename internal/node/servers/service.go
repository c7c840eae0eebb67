package servers

import (
	"context"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
)

// ServiceConfig holds the dependencies of a Service.
type ServiceConfig struct {
	Me         *profile.Profile
	Store      journal.Store
	Chats      *runner.Set
	Network    Network
	Web        Web                // nil: this node is no server
	Joins      func() *join.Joins // returns nil while the node is opening
	DeleteChat func(context.Context, demes.ChatID) error
	Send       func(to demes.DeviceID, frame []byte) bool
	Now        func() demes.Now
	Log        *slog.Logger
}

// Service is a keeper's side: it connects the web server with the chats. Without a web server, it refuses or does nothing.
type Service struct {
	cfg        ServiceConfig
	kept       *keptChats
	admissions *Admissions
	shelf      *accountfile.Shelf // nil: this node is no server
	sweepAt    int64              // Mono ms; only SweepShelf uses it
}

// OpenService loads which chats the server may take, and the account files.
func OpenService(cfg ServiceConfig) (s *Service, err error) {
	s = &Service{cfg: cfg}
	s.kept = &keptChats{cfg: &s.cfg}
	s.admissions, err = OpenAdmissions(s.cfg.Store, s.kept, s.cfg.Now)
	if s.cfg.Web == nil {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	s.shelf, err = accountfile.OpenShelf(s.cfg.Store, s.cfg.Now)
	if err != nil {
		s.cfg.Log.Error("the account files cannot be read; the members store them again within a day", "err", err)
	}
	s.cfg.Web.SetAccountFiles(s.shelf.Lookup)
	return s, nil
}

// Admissions returns the record of who has brought each chat.
func (s *Service) Admissions() *Admissions { return s.admissions }

var errNoServer = demes.Problem(demes.CodeNotAllowed, "This node is no server", "Run this on a computer that runs: demes serve --web NAME")

// ServerOffer returns what the members are told of this server.
func (s *Service) ServerOffer() session.Server {
	if s.cfg.Web == nil {
		return session.Server{}
	}
	offer := s.cfg.Web.Offer()
	offer.Homes = s.admissions
	return offer
}

// CheckServer tests this node's name, port and certificate. It returns nil if the node is no server.
func (s *Service) CheckServer(ctx context.Context) []demes.ServerCheck {
	if s.cfg.Web == nil {
		return nil
	}
	return s.cfg.Web.Check(ctx)
}

// Certificate describes the certificate of this node's server.
func (s *Service) Certificate() (demes.CertificateView, error) {
	if s.cfg.Web == nil {
		return demes.CertificateView{}, errNoServer
	}
	view, ordersOne := s.cfg.Web.Certificate()
	if !ordersOne {
		return view, demes.Problem(demes.CodeNotAllowed, "This server has no certificate of its own", "It serves plain HTTP. If a proxy is in front of it, renew the certificate there.")
	}
	return view, nil
}

// RenewCertificate has this node's server order a certificate now. It does not wait for the result.
func (s *Service) RenewCertificate() (demes.CertificateView, error) {
	if s.cfg.Web != nil {
		s.cfg.Web.RenewCertificate()
	}
	return s.Certificate()
}

// AnnounceWarnings has the chats send their offers again where the server's warnings have changed.
func (s *Service) AnnounceWarnings() { s.cfg.Chats.WakeAll() }
