package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/wire"
)

// Pushes returns the pushes that this device sends as the chat's server.
func (c *Chat) Pushes() *server.Pushes { return c.pushes }

// HandlePushBox handles a note from one of the boxes that [server.Pushes.Boxes] lists.
func (c *Chat) HandlePushBox(box demes.Hash, note []byte) {
	if from, isMember := c.pushes.OwnerOf(box); isMember {
		c.pushes.Step(from, note)
		return
	}
	inviter, isInvited := inviterOf(c, note)
	away := unlinkedVoters(c)
	if !isInvited || 2*len(away) < len(c.hosts.Deciders()) {
		return
	}
	for _, voter := range away {
		c.pushes.Await(voter, inviter)
	}
}

// inviterOf returns the maker of the open invite with which a letter asks to join.
func inviterOf(c *Chat, raw []byte) (demes.DeviceID, bool) {
	letter, guest, err := wire.OpenLetter(raw, c.facts.ChatID())
	request, body := letter.GetJoin().GetRequest(), &wire.JoinBody{}
	if err != nil || request == nil || wire.Unmarshal(request.GetBody(), body) != nil {
		return demes.DeviceID{}, false
	}
	state := c.facts.State()
	key, _ := wire.Bytes32(body.GetInviteKey())
	invite := state.Invites[key]
	if invite == nil || state.Includes(guest) || !c.membership.MayLearnAddresses(guest, request) {
		return demes.DeviceID{}, false
	}
	return invite.Author, true
}

// recordForPushes passes an event, which may be nil, to both sides of a server's pushes if it is a message.
func recordForPushes(c *Chat, e *demes.Event) {
	if e != nil && e.Kind == demes.KindMessage {
		c.pushes.AddMessage(e.ID)
		c.pushNotes.AddMessage(e.ID)
	}
}

// awaitedVoters returns the unlinked browsers for whose votes a join or removal waits.
func awaitedVoters(c *Chat) []demes.DeviceID {
	if c.facts.Mode() != demes.ModeProvisional || c.hosts.WaitsFor().Needed == 0 {
		return nil
	}
	if len(removedPeople(c))+len(joiningPeople(c)) == 0 && !membersChanging(c) {
		return nil
	}
	return slices.DeleteFunc(unlinkedVoters(c), func(d demes.DeviceID) bool { return !c.facts.State().Members[d].IsBrowser() })
}

func unlinkedVoters(c *Chat) (away []demes.DeviceID) {
	for _, d := range c.hosts.Deciders() {
		if d != c.facts.Self() && !c.peers.Present(d) {
			away = append(away, d)
		}
	}
	return away
}
