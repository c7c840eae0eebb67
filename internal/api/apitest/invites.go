package apitest

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
)

// InviteID implements api.Node.
func (f *Node) InviteID(link string) string { return demes.Sum([]byte(link)).String() }

// Invites implements api.Node.
func (f *Node) Invites(_ context.Context, id demes.ChatID) (open []demes.OpenInviteView, err error) {
	err = f.onChat(id, func(c *room) error {
		open = slices.Clone(c.invites)
		return nil
	})
	return open, err
}

// CancelInvite implements api.Node.
func (f *Node) CancelInvite(_ context.Context, id demes.ChatID, invite string) error {
	return f.onChat(id, func(c *room) error {
		at := slices.IndexFunc(c.invites, func(i demes.OpenInviteView) bool { return i.ID == invite })
		if at < 0 {
			return demes.Problem(demes.CodeUnknownInvite, "There is no such open link", "Look at the list.")
		}
		c.invites = slices.Delete(c.invites, at, at+1)
		return nil
	})
}
