package server

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// maxDateMs is the end of the year 9999, after which a time has no JSON.
const maxDateMs = 253402300799000

var (
	roomsToWire   = map[demes.Room]wire.ServerOffer_Room{demes.RoomLow: wire.ServerOffer_LOW, demes.RoomFull: wire.ServerOffer_FULL}
	roomsFromWire = map[wire.ServerOffer_Room]demes.Room{wire.ServerOffer_LOW: demes.RoomLow, wire.ServerOffer_FULL: demes.RoomFull}
)

// reviewWarnings sends the offer again if the server's warnings have changed.
func (a *Announcer) reviewWarnings() {
	health := a.facts.Config().Server.Health
	if health == nil {
		return
	}
	current := health.Warnings(a.facts.ChatID())
	if current == a.warnings {
		return
	}
	a.warnings = current
	for _, d := range a.peers.ConnectedMembers() {
		a.SendOffer(d)
	}
}

func warningsOf(m *wire.ServerOffer) session.ServerWarnings {
	return session.ServerWarnings{Room: roomsFromWire[m.GetRoom()], CertificateEnds: m.GetCertificateEndsMs()}
}

// certificateEnds returns the date of a warning about the certificate, or nil.
func (one offer) certificateEnds() *time.Time {
	ms := one.Warnings.CertificateEnds
	if ms <= 0 || ms > maxDateMs {
		return nil
	}
	return new(time.UnixMilli(ms).UTC())
}
