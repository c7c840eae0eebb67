package node

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/prepared"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// forEachMember runs the callback for every member of every chat that this device is in, so a device can be
// visited more than once. It skips revoked devices and storage-only peers.
func (cs *chats) forEachMember(do func(m demes.MemberView)) {
	for _, r := range cs.runners() {
		v := r.feed.Last()
		if v.Phase != demes.PhaseLobby && v.Phase != demes.PhaseLive {
			continue
		}
		for _, m := range v.Members {
			if !m.Keeper && !m.Revoked {
				do(m)
			}
		}
	}
}

// devicesOf returns an account's devices that share a chat with this device.
func (cs *chats) devicesOf(account demes.AccountID) (out []demes.DeviceID) {
	for d := range cs.sharedDevices(account) {
		if !slices.Contains(out, d.id) {
			out = append(out, d.id)
		}
	}
	return out
}

// onlineDevicesOf returns an account's devices that share a chat with this device and are connected.
func (cs *chats) onlineDevicesOf(account demes.AccountID) []demes.DeviceID {
	return slices.DeleteFunc(cs.devicesOf(account), func(d demes.DeviceID) bool { return !cs.links.IsUp(d) })
}

// nameOf returns an account's display name in the chats that this device shares with it, or "" if there are none.
func (cs *chats) nameOf(account string) (name string) {
	cs.forEachMember(func(m demes.MemberView) {
		if m.Account == account {
			name = m.Name
		}
	})
	return name
}

// Message starts a conversation: it creates a chat and invites people whom the user knows from other chats. With
// an empty title, the chat is named after its members, and an existing untitled chat with the same people is
// reused. It fails while this device is still joining a private chat that the only person has offered.
func (n *Node) Message(ctx context.Context, title string, people []demes.AccountID) (demes.ChatView, error) {
	return n.StartWith(ctx, title, people, true)
}

// StartWith is Message. Without withServer, a new chat does not get the user's home server.
func (n *Node) StartWith(ctx context.Context, title string, people []demes.AccountID, withServer bool) (demes.ChatView, error) {
	if title == "" && len(people) == 1 {
		if err := n.awaitOfferedChat(ctx, people[0]); err != nil {
			return demes.ChatView{}, err
		}
	}
	return n.openChatWith(ctx, title, people, withServer)
}

const (
	// offeredChatTimeout is how long Message waits to be let into a chat whose founder is connected.
	offeredChatTimeout = 5 * time.Second
	offeredChatPoll    = 50 * time.Millisecond
)

// awaitOfferedChat returns a user-facing error if the only private chat with an account is one that this device is
// still joining. While the account is connected, it first waits for that join.
func (n *Node) awaitOfferedChat(ctx context.Context, with demes.AccountID) error {
	n.announcer.acceptMailedOffers(context.WithoutCancel(ctx)) // one may have been read a moment ago
	ctx, cancel := context.WithTimeout(ctx, offeredChatTimeout)
	defer cancel()
	isTheirs := func(j demes.JoinView) bool { return j.PrivateWith.Account == with.String() }
	for slices.ContainsFunc(n.OfferedChats(), isTheirs) && n.untitledChatWith([]demes.AccountID{with}) == nil {
		if len(n.onlineDevicesOf(with)) == 0 || !timing.Sleep(ctx, offeredChatPoll) {
			return demes.Problem(demes.CodeWrongPhase, "This person has already begun a chat with you",
				"It is in your list of chats. You can write there after they have opened DeMes again.")
		}
	}
	return nil
}

// openChatWith returns the untitled chat with these people if title is empty and there is one, and otherwise founds a
// chat and invites them.
func (cs *chats) openChatWith(ctx context.Context, title string, people []demes.AccountID, withServer bool) (demes.ChatView, error) {
	if title == "" {
		if r := cs.untitledChatWith(people); r != nil {
			return cs.Chat(ctx, r.id)
		}
	}
	if err := cs.checkCanInviteAll(people); err != nil {
		return demes.ChatView{}, err
	}
	return cs.foundByPlan(ctx, &founding{Title: title, People: people, WithServer: withServer})
}

// untitledChatWith returns the untitled chat of the user and exactly these people, or nil if there is none. If they
// have begun several at once, it returns the one whose id is first as text, so that all of them go on in the same.
func (cs *chats) untitledChatWith(people []demes.AccountID) *runner {
	byID := func(a, b *runner) int { return strings.Compare(a.id.String(), b.id.String()) }
	for _, r := range slices.SortedFunc(slices.Values(cs.runners()), byID) {
		v := r.feed.Last()
		if !v.Untitled || v.Phase != demes.PhaseLive {
			continue
		}
		there := map[string]bool{}
		for _, m := range v.Members {
			if !m.Keeper {
				there[m.Account] = true
			}
		}
		for _, p := range v.Invited {
			there[p.Account] = true
		}
		missing := func(p demes.AccountID) bool { return !there[p.String()] }
		if len(there) == len(people)+1 && !slices.ContainsFunc(people, missing) {
			return r
		}
	}
	return nil
}

// checkCanInviteAll returns a user-facing error unless all these people could join a new chat without an invite link.
func (cs *chats) checkCanInviteAll(people []demes.AccountID) error {
	for _, account := range people {
		if err := cs.checkCanInviteDirectly(account); err != nil {
			return err
		}
		if cs.usesOnlyBrowsers(account) && len(cs.carriersTo(account)) == 0 {
			return errNeedsMailbox
		}
	}
	return nil
}

// checkCanInviteDirectly returns a user-facing error unless the user may add an account to a chat without an
// invite link. The account must belong to another person, share a chat with the user, and not be blocked.
func (cs *chats) checkCanInviteDirectly(account demes.AccountID) error {
	if account != cs.me.Account && cs.nameOf(account.String()) != "" {
		return cs.checkUnblocked(account)
	}
	return demes.Problem(demes.CodeUnknownMember, "You share no chat with this person", "Send them an invite link instead.")
}

// AddPeople invites people whom the user knows from other chats. They join as soon as they are online. They read
// from now on, or everything if the chat's history is on.
func (cs *chats) AddPeople(ctx context.Context, id demes.ChatID, people []demes.AccountID) error {
	if err := cs.acceptByManaging(ctx, id); err != nil {
		return err
	}
	return cs.addPeople(ctx, id, people, 0, nil)
}

// addPeople is AddPeople for a chat that some guests have asked to join in advance.
func (cs *chats) addPeople(ctx context.Context, id demes.ChatID, people []demes.AccountID, addedAt uint64, guests map[string]prepared.Guest) error {
	if _, err := cs.find(id); err != nil {
		return err
	}
	state, err := offerer{cs}.State(ctx, id)
	if err != nil {
		return err
	}
	for _, account := range people {
		if err := cs.checkCanInviteDirectly(account); err != nil {
			return err
		}
		if state.People[account] == invites.Entered || slices.Contains(cs.offers.ProgressOf(id).Prepared, account.String()) {
			continue
		}
		if err := cs.ensureMailboxFor(ctx, id, account); err != nil {
			return err
		}
		person := demes.PersonView{Account: account.String(), Name: cs.nameOf(account.String())}
		named := invites.Guest{Account: account, Name: person.Name, Devices: max(len(cs.devicesOf(account)), 1), AddedAt: addedAt}
		if guest, hasAsked := guests[account.String()]; hasAsked {
			err = cs.invitePrepared(ctx, id, person, named, guest)
		} else {
			err = cs.offers.Add(ctx, id, named)
		}
		if err != nil {
			return err
		}
	}
	cs.rounds.request()
	cs.publishMembers(ctx, id)
	return nil
}
