package node

import (
	"context"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/wire"
)

// lowDiskSpace is the free space, in bytes, below which a chat is cleared before it is deleted. Clearing works in
// small steps and frees the files; deleting needs space for all of the chat's text at once.
const lowDiskSpace = 64 << 20

// DeleteChat leaves a chat and deletes it from this device. The messages and files are erased by the time
// DeleteChat returns. The rest of the chat's state is purged once the other members have learned that this device
// left (spec/members.md#deleting-a-chat).
func (n *Node) DeleteChat(ctx context.Context, id demes.ChatID) error {
	if space, err := n.Storage(ctx); err == nil && space.Free < lowDiskSpace {
		_ = n.ClearHistory(ctx, id) // if this fails, so does what follows, or it was not needed
	}
	returning := n.joins.CancelReturn(id)
	if n.chats.Runner(id) != nil { // before the lock, for which a join may wait
		n.joins.Forget(id)
	}
	if err := n.chats.Delete(ctx, id, returning); err != nil {
		return err
	}
	err := errors.Join(n.offers.Forget(id), n.ForgetImports(id))
	n.chats.EraseNow()
	return err
}

// deleteProfileData deletes what the profile stores about a deleted chat.
func (n *Node) deleteProfileData(id demes.ChatID) {
	if err := n.consent.Forget(id); err != nil {
		n.log.Warn("who added the user to a deleted chat is stored until the next start", "chat", id.Short(), "err", err)
	}
	if err := n.serverRequests.Forget(id); err != nil {
		n.log.Warn("a deleted chat's request to a server is still stored", "chat", id.Short(), "err", err)
	}
	if err := n.serverChecker.Forget(id); err != nil {
		n.log.Warn("a deleted chat's tickets are still stored", "chat", id.Short(), "err", err)
	}
	if err := n.mail.Forget(id); err != nil {
		n.log.Warn("which files of a deleted chat were mailed is still stored", "chat", id.Short(), "err", err)
	}
	if err := n.ForgetImports(id); err != nil {
		n.log.Warn("the imports of a deleted chat are still stored", "chat", id.Short(), "err", err)
	}
}

// LeaveChat removes the user from a chat, with all their devices. If this device is still rejoining the chat, it
// cancels the rejoin.
func (n *Node) LeaveChat(ctx context.Context, id demes.ChatID) error {
	if returning, _ := n.returns.Has(id); returning { // a stored rejoin would resume at the next start
		if err := n.returns.Remove(id.String()); err != nil {
			return err
		}
	}
	if n.joins.CancelReturn(id) && n.chats.Runner(id) == nil {
		return nil
	}
	return n.chats.Mutate(ctx, id, (*chat.Chat).Leave)
}

// Join starts joining a chat, and returns an id for tracking the attempt. It uses the invite link if one is given.
// Otherwise it asks the node at the given address for admission.
func (n *Node) Join(ctx context.Context, link, address, name string) (string, error) {
	if err := n.AdmitLink(link); err != nil {
		return "", err
	}
	join, err := n.joins.Join(ctx, link, address, name)
	if err != nil {
		return "", err
	}
	// If somebody has already added the user to the chat, using the link counts as agreeing to be in it.
	read, err := wire.GetLink(link)
	if id := demes.ChatID(wire.HashOf(read.GetChat())); err == nil && n.consent.IsRequest(id) {
		if err := n.consent.Accept(id); err != nil {
			n.log.Warn("a chat stays a request", "chat", id.Short(), "err", err)
		}
		n.chats.RefreshAll(ctx)
	}
	return join, nil
}

// Returns lists the chats that this device is waiting to rejoin, for example after an account import. It omits
// chats restored from a backup, since they already appear in the chat list.
func (n *Node) Returns(ctx context.Context) []demes.JoinView {
	isRestored := map[string]bool{}
	for _, r := range n.chats.All() {
		isRestored[r.ID.String()] = r.Summary().IsRestored
	}
	return slices.DeleteFunc(n.joins.Returns(ctx), func(join demes.JoinView) bool { return isRestored[join.Chat] })
}

// ServerRequests returns the component that adds servers to this member's chats.
func (n *Node) ServerRequests() *servers.Requests { return n.serverRequests }

// IsKeeper reports whether this node stores its chats without their keys.
func (n *Node) IsKeeper() bool { return n.keeper }
