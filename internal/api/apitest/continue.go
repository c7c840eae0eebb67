package apitest

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
)

// Gone are the devices that a chat waits for on a node with Away.
var Gone = []demes.Peer{{Device: Other.String(), Name: "Bo"}, {Device: demes.DeviceID{8, 8, 8}.String(), Name: "Cy"}}

// loseOthers makes a chat wait for two members that are away.
func (c *room) loseOthers() {
	for _, peer := range Gone {
		c.view.Members = append(c.view.Members, demes.MemberView{Device: peer.Device, Account: peer.Device, Name: peer.Name, Role: demes.RoleMember, Council: true})
	}
	c.view.Mode, c.view.Host, c.view.CanContinue = demes.ModeProvisional, nil, Gone
	c.view.WaitingFor, c.view.WaitingText = []string{"Bo", "Cy"}, "1 of Bo, Cy"
}

// StallHost gives a chat the host Bo, who is online and does nothing for this device. Bo has a
// second device, which is offline.
func StallHost(view *demes.ChatView) {
	host := Gone[0]
	view.Members = append(view.Members,
		demes.MemberView{Device: host.Device, Account: host.Device, Name: host.Name, Role: demes.RoleMember, Council: true, Online: true},
		demes.MemberView{Device: demes.DeviceID{7, 7, 7}.String(), Account: host.Device, Name: host.Name, Role: demes.RoleMember})
	view.Host, view.CanContinue = &host, []demes.Peer{host}
}

// JoinThem begins to move, if the chat waits for the user's word.
func (f *Node) JoinThem(_ context.Context, id demes.ChatID) error {
	return f.onChat(id, func(c *room) error {
		if c.view.Apart == nil || c.view.Apart.Step != demes.ApartConfirm {
			return demes.Problem(demes.CodeWrongPhase, "There is nobody to join", "This device is with all members that it can reach.")
		}
		c.view.Apart = &demes.ApartView{Step: demes.ApartMoving, People: c.view.Apart.People}
		f.publish(demes.LiveEvent{Type: "mode", Chat: c.view.ID, Detail: c.view})
		return nil
	})
}

// ContinueChat goes on without those who are away, or without a stalled host. Where nobody is
// missing there is nothing to do.
func (f *Node) ContinueChat(_ context.Context, id demes.ChatID, without []demes.DeviceID) error {
	return f.onChat(id, func(c *room) error {
		for _, device := range without {
			at := slices.IndexFunc(c.view.Members, func(m demes.MemberView) bool { return m.Device == device.String() })
			if at < 0 {
				return demes.Problem(demes.CodeUnknownMember, "There is no such member", "Look at the list.")
			}
			if m := c.view.Members[at]; m.Online && !slices.Contains(c.view.CanContinue, demes.Peer{Device: m.Device, Name: m.Name}) {
				return demes.Problem(demes.CodeBadInput, m.Name+" is online", "Name who is gone.")
			}
		}
		c.view.Mode, c.view.Host, c.view.CanContinue = demes.ModeSettled, f.me(), nil
		c.view.WaitingFor, c.view.WaitingText = nil, ""
		return nil
	})
}
