package runner

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

// contacts connects one chat with the node's connection manager (package links). It tells the chat which peers
// connect and disconnect, and tells the manager which peers the chat needs.
type contacts struct {
	links      *links.Chat
	stale      bool             // the chat's members may have changed since SetContacts
	line       uint64           // the chat's line (log branch) at that time
	phase      demes.Phase      // its phase at that time
	keepers    []demes.DeviceID // its keepers at that time, without the replaced ones
	former     former
	isSecluded bool   // the chat was a request at that time
	surveys    uint64 // how many round-trip surveys the chat has requested

	connectedAt int64 // Mono ms when the newest connection began
}

// deliverBeats passes the heartbeats received from Raft voters to the chat, each with its arrival time.
func (t *contacts) deliverBeats(c *chat.Chat, now demes.Now, beats []links.Beat) {
	for _, b := range beats {
		came := demes.Now{Mono: b.At, Wall: now.Wall - (now.Mono - b.At)}
		c.Links().HandleBeat(came, b.From, b.IntervalMs, b.Hosting)
	}
}

// deliverChanges notifies the chat of peer disconnects, then of connects and other link changes. It reports
// whether there were any.
func (t *contacts) deliverChanges(c *chat.Chat, now demes.Now) bool {
	changes := t.links.Changes()
	for _, l := range changes {
		if l.Lost {
			c.Links().Disconnected(now, l.Device)
		}
	}
	for _, l := range changes {
		if l.Foreign != "" {
			c.Links().SetForeign(now, l.Device, l.Foreign)
		}
		if l.Reached {
			c.At(now).Recovery().Reached(l.Device)
		}
		if l.Connected {
			c.Links().Connected(now, l.Device)
			t.connectedAt = now.Mono
			t.stale = t.stale || l.Former // a former member's grace period starts now
		}
		if l.IntervalMs != 0 {
			c.Links().HandleBeat(now, l.Device, l.IntervalMs, l.Hosting)
		}
		if s := l.Latency; s != nil {
			c.At(now).Hosting().RecordLatency(l.Device, msToMicros(s.P50), msToMicros(s.P95), uint32(s.Loss*1e6), s.Relayed)
		}
		if l.Addresses != nil {
			c.At(now).Membership().JoinServer().RecordKeeperAddresses(l.Device, l.Addresses)
		}
	}
	return len(changes) > 0
}

func msToMicros(ms float64) int64 { return int64(math.Round(ms * 1000)) }

// update tells the connection manager which peers the chat needs, and at what heartbeat intervals. It reports
// whether the membership may have changed since the last call.
func (t *contacts) update(c *chat.Chat, self demes.DeviceID, now demes.Now) (changed bool) {
	if line := c.Facts().State().Head.Line; line != t.line {
		t.line, t.stale = line, true
	}
	if phase := c.Facts().Phase(); phase != t.phase {
		t.phase, t.stale = phase, true
	}
	if keepers := c.Servers().ActiveKeepers(); !slices.Equal(keepers, t.keepers) {
		t.keepers, t.stale = keepers, true
	}
	if isSecluded := c.Roster().IsSecluded(); isSecluded != t.isSecluded {
		t.isSecluded, t.stale = isSecluded, true
	}
	if next := t.former.next; next != 0 && next <= now.Mono {
		t.stale = true
	}
	if n := c.Hosting().SurveyCount(); n != t.surveys {
		t.surveys = n
		t.links.Survey()
	}
	changed = t.stale
	if changed {
		t.stale = false
		wanted := links.Contacts{Addresses: c.Links().Contacts(), Invites: openInvites(c, self, now), Line: t.line}
		wanted.Keepers = map[demes.DeviceID]bool{}
		for d := range c.Facts().State().Keepers {
			wanted.Keepers[d] = true
		}
		up := t.links.Connected()
		wanted.Former = t.former.allow(formerMembers(c, up), up, now.Mono)
		for d := range wanted.Former {
			wanted.Addresses[d] = nil
		}
		wanted.Borrowed, wanted.IsHidden = borrowedOf(c, wanted.Addresses), t.isSecluded
		t.links.SetContacts(wanted)
	}
	t.links.SetHosting(c.Links().Beat(), c.Links().CouncilPeers(), c.Links().NearPeers())
	t.links.SetHeartbeatIntervals(c.Links().BeatSchedule())
	t.links.SetUnneeded(c.Links().NeedlessPeers())
	return changed
}

// borrowedOf returns the contacts that a chat must not dial.
func borrowedOf(c *chat.Chat, contacts map[demes.DeviceID][]string) map[demes.DeviceID]bool {
	borrowed, state := map[demes.DeviceID]bool{}, c.Facts().State()
	for d := range contacts {
		hasNoRoute := state.IsMailOnly(d) || state.IsMailOnly(c.Facts().Self())
		if hasNoRoute || !c.Roster().MayDial(d) {
			borrowed[d] = true
		}
	}
	return borrowed
}

// maxStandIns is the largest chat in which every member serves the holders of other members' invites. In a larger
// chat, only the council and the keepers do.
const maxStandIns = 16

// openInvites returns the chat's valid invites that this device should advertise on the network, so that invitees
// can find a device to join through.
func openInvites(c *chat.Chat, self demes.DeviceID, now demes.Now) (out []wire.OpenInvite) {
	state := c.Facts().State()
	// A device always advertises its own invites. It stands in for other members if the chat is small, or if it is a
	// Raft voter or a keeper.
	isEligible := len(state.Members) <= maxStandIns || c.Facts().IsKeeper() || slices.Contains(state.Council, self)
	standsIn := !c.Facts().Gone() && !c.Roster().IsSecluded() && isEligible
	for key, i := range state.Invites {
		isUsable := i.UsesLeft > 0 && i.NotAfter > now.Wall
		isOnlyByMail := i.Lasting && len(c.Mailbox().Boxes().Relays()) > 0 // its link has no addresses
		if (i.Author == self || standsIn) && isUsable && !isOnlyByMail {
			out = append(out, wire.OpenInvite{Key: key, Maker: i.Author, Server: c.Servers().ActiveServer(), NotAfter: i.NotAfter})
		}
	}
	return out
}
