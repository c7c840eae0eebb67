// Package server is a chat's side of its own server: a keeper that also runs a relay (spec/server.md). The keeper
// offers its mailbox to the members (this file), and an admin decides whether the chat uses it (offers.go).
// replacement.go says which keeper has taken the place of a lost one.
// The server admits the members' calls to its relay (callers.go), of which they learn from its offer (call_relays.go).
// Package push decides whom it wakes.
package server

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Access is what the relay needs to admit a chat's members. The zero value admits nobody.
type Access struct {
	Tag, Pass  string
	Generation uint64
	// Readers returns the devices of the members, from any goroutine. The caller sets it.
	Readers func() [][32]byte
}

// Announcer sends a server's offer to the members. It does nothing on a device that is no server.
type Announcer struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	pushes *push.Pushes

	access   Access
	warnings session.ServerWarnings
	isHome   bool                      // as of the last review
	reviewed demes.Head                // from which access was derived
	callers  map[demes.DeviceID]uint64 // those that the relay for calls admits, each with the index at which it joined
}

// NewAnnouncer returns the announcer of a chat.
func NewAnnouncer(facts *session.Facts, roster *session.Roster, peers *session.Peers, pushes *push.Pushes) *Announcer {
	return &Announcer{facts: facts, roster: roster, peers: peers, pushes: pushes}
}

// Access returns who may use the chat's mailbox at this server.
func (a *Announcer) Access() Access {
	if a.facts.Gone() {
		return Access{}
	}
	return a.access
}

// Review replaces the pass when a member is out, and sends the new one to the others. It also sends new warnings,
// and that the chat has become a home chat or is none any more.
func (a *Announcer) Review() {
	a.reviewWarnings()
	a.reviewHome()
	state, cfg := a.facts.State(), a.facts.Config()
	isServer := cfg.Server.Origin != "" && a.facts.IsKeeper()
	if !isServer || a.reviewed == state.Head {
		return
	}
	a.reviewed = state.Head
	generation := generationOf(state)
	if a.access.Tag != "" && a.access.Generation == generation {
		return
	}
	a.access = Access{Tag: wire.ServerTag(state.Group.ID()), Pass: wire.ServerPass(cfg.Key, a.facts.ChatID(), generation), Generation: generation}
	for _, d := range a.peers.ConnectedMembers() {
		a.SendOffer(d)
	}
}

func (a *Announcer) reviewHome() {
	homes := a.facts.Config().Server.Homes
	isHome := homes != nil && homes.IsHome(a.facts.ChatID())
	if isHome == a.isHome {
		return
	}
	a.isHome = isHome
	for _, d := range a.peers.ConnectedMembers() {
		a.SendOffer(d)
	}
}

// generationOf returns the log index at which the last device of a member went out, or 0.
func generationOf(state *ledger.State) (index uint64) {
	for _, gone := range state.Gone {
		if !gone.Keeper {
			index = max(index, gone.Index)
		}
	}
	return index
}

// SendUpdates sends a new offer to the linked members for whom the pushes have news. The others get one with
// their next link.
func (a *Announcer) SendUpdates() {
	for _, d := range a.pushes.DrainOutdated() {
		if a.peers.IsConnected(d) {
			a.SendOffer(d)
		}
	}
}

// SendOffer sends the offer to a device, if that is a member's. Call it for each Have, which makes up for lost frames.
func (a *Announcer) SendOffer(to demes.DeviceID) {
	if a.access.Tag == "" || !a.facts.State().IsMember(to) || a.roster.IsOut(to) {
		return
	}
	own := a.facts.Config().Server
	offer := &wire.ServerOffer{Origin: own.Origin, Pass: a.access.Pass, ServesApp: own.ServesApp}
	offer.TakesChats = own.Homes != nil && own.Homes.IsHome(a.facts.ChatID())
	offer.Room, offer.CertificateEndsMs = roomsToWire[a.warnings.Room], a.warnings.CertificateEnds
	offer.Calls = a.callRelayFor(to)
	a.pushes.AddToOffer(to, offer)
	a.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Server{Server: offer}})
}
