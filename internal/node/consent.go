package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// profile.Consent stores the blocked accounts and the chat requests (chats that the user was added to and has not
// accepted), and the chats consult it (spec/members.md#consent). This file has the API calls.

// Blocked lists the people whom the user has blocked.
func (cs *chats) Blocked(context.Context) []demes.BlockedView { return cs.consent.Blocked() }

// SetBlocked blocks or unblocks an account, with all its devices.
func (n *Node) SetBlocked(ctx context.Context, account demes.AccountID, blocked bool) error {
	if err := n.consent.SetBlocked(account, n.lastNameOf(account.String()), blocked, n.now()); err != nil {
		return err
	}
	n.refreshAllChats(ctx)
	n.joins.PublishOffers(account)
	n.waking.Notify() // a blocked person's offer must not wake this browser
	return nil
}

// lastNameOf returns an account's display name from any chat, including chats that the user is no longer in. It
// returns "" if the account is in none.
func (cs *chats) lastNameOf(account string) string {
	name := cs.nameOf(account)
	for _, r := range cs.runners() {
		members := r.feed.Last().Members
		if at := slices.IndexFunc(members, func(m demes.MemberView) bool { return m.Account == account }); at >= 0 && name == "" {
			name = members[at].Name
		}
	}
	return name
}

// checkUnblocked returns a user-facing error if the account is blocked.
func (cs *chats) checkUnblocked(account demes.AccountID) error {
	if !cs.consent.IsBlocked(account) {
		return nil
	}
	return demes.Problem(demes.CodeNotAllowed, "You have blocked this person", "Unblock them first: in the list of members, or with demes member unblock.")
}

// AcceptChat records that the user agrees to be in a chat to which somebody else added them. Until then, that chat
// suppresses notifications, read receipts and typing indicators, and connects to no stranger.
func (cs *chats) AcceptChat(ctx context.Context, id demes.ChatID) error {
	if _, err := cs.find(id); err != nil {
		return err
	}
	if err := cs.consent.Accept(id); err != nil {
		return err
	}
	if err := cs.mutate(ctx, id, func(c *chat.Chat, _ demes.Now) error { c.Roster().Accept(); return nil }); err != nil {
		return err
	}
	cs.publishMembers(ctx, id)
	return nil
}

// acceptByManaging accepts a chat if it is a request, because the user invites to it or continues it. That needs
// connections to its members.
func (cs *chats) acceptByManaging(ctx context.Context, id demes.ChatID) error {
	if !cs.consent.IsRequest(id) {
		return nil
	}
	return cs.AcceptChat(ctx, id)
}

// sharesAcceptedChat reports whether an account is a member of an active chat that the user has agreed to be in.
func (cs *chats) sharesAcceptedChat(account string) bool {
	return slices.ContainsFunc(withoutDeleted(cs.listed()), func(r *runner) bool {
		v := r.feed.Last()
		isAccepted := v.Phase == demes.PhaseLive && v.Request == nil && !cs.consent.IsRequest(r.id)
		return isAccepted && slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Account == account && !m.Keeper })
	})
}

// mayBringChats reports whether a person may have this device join further chats, which connects it to them. They must
// not be known only as a member of somebody else's request.
func (cs *chats) mayBringChats(account demes.AccountID) bool {
	return slices.ContainsFunc(cs.runners(), func(r *runner) bool {
		in, by := r.members.Load(), cs.consent.RequestedBy(r.id)
		isMember := in != nil && len(in.people[account]) > 0
		isKnown := by == nil || by.Account == account.String() || account == cs.me.Account
		return isMember && isKnown
	})
}

// isFromStranger reports whether a chat is a request by somebody with whom the user shares no accepted chat.
func (cs *chats) isFromStranger(id demes.ChatID) bool {
	by := cs.consent.RequestedBy(id)
	return by != nil && !cs.sharesAcceptedChat(by.Account)
}

// Join starts joining a chat, and returns an id for tracking the attempt. It uses the invite link if one is given.
// Otherwise it asks the node at the given address for admission.
func (n *Node) Join(ctx context.Context, link, address, name string) (string, error) {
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
		n.refreshAllChats(ctx)
	}
	return join, nil
}

// acceptByWriting treats writing in a chat as accepting it. If the user was added by somebody else and now has an
// outgoing message, it records that the user agrees to be in the chat.
func (r *runner) acceptByWriting() {
	isContent := func(item journal.OutboxItem) bool { return item.Kind.HasContent() }
	if slices.ContainsFunc(r.chat.Outbox().Unsigned(), isContent) {
		r.acceptImplicitly()
	}
}

// acceptImplicitly accepts the chat if it is a request, because the user takes part in it.
func (r *runner) acceptImplicitly() {
	_, reopened := r.chat.Roster().NeedsConsent()
	if !r.consent.IsRequest(r.id) && !reopened {
		return
	}
	r.chat.Roster().Accept()
	if err := r.consent.Accept(r.id); err != nil {
		r.log.Warn("a chat stays a request", "chat", r.id.Short(), "err", err)
	}
	r.feed.ShowMembers(r.chat)
}

// refreshAllChats refreshes every chat in the UI, as needed after a change of the blocked accounts or of the
// privacy or notification settings. It also lets each chat send any withheld read receipt.
func (cs *chats) refreshAllChats(ctx context.Context) {
	for _, r := range cs.runners() {
		cs.publishMembers(ctx, r.id)
	}
}

// recordChatRequest records that the given account is adding the user to a chat, so that the chat awaits the
// user's acceptance. It does nothing if the account is the user's own, or if this device already has the chat or
// is joining it.
func (a *announcer) recordChatRequest(id demes.ChatID, by demes.AccountID, joins *joins) error {
	cs := a.chats
	if by == cs.me.Account || cs.runner(id) != nil || joins.IsJoining(id) {
		return nil
	}
	person := demes.PersonView{Account: by.String(), Name: cmp.Or(cs.nameOf(by.String()), by.String()[:8])}
	if err := cs.consent.Request(id, person, cs.now()); err != nil {
		return fmt.Errorf("note a request: %w", err)
	}
	return nil
}

// forgetRequest deletes the record of who added the user to a chat, once that chat is deleted.
func (s *services) forgetRequest(id demes.ChatID) {
	if err := s.consent.Forget(id); err != nil {
		s.log.Warn("who added the user to a deleted chat is stored until the next start", "chat", id.Short(), "err", err)
	}
}

// chatLookup lets package profile check whether a chat exists or was deleted. It implements profile.Chats.
type chatLookup struct{ *chats }

func (l chatLookup) Has(id demes.ChatID) bool       { return l.lookup(id) != nil }
func (l chatLookup) IsDeleted(id demes.ChatID) bool { return l.isDeleted(id) }
