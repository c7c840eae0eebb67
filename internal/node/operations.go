package node

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/wire"
)

// typingInterval is the minimum time between two typing indicators.
const typingInterval = 2 * time.Second

// mutate runs the callback on the given chat's goroutine, and waits until its changes are persisted.
func (cs *chats) mutate(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error) error {
	return cs.change(ctx, id, func(_ *runner, c *chat.Chat, now demes.Now) error { return do(c, now) })
}

// mutateAsMember runs the callback on the given chat's goroutine, and waits until its changes are persisted. It
// returns a user-facing error if this device is not a member.
func (cs *chats) mutateAsMember(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error) error {
	return cs.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if err := checkMember(c); err != nil {
			return err
		}
		return do(c, now)
	})
}

// checkMember returns a user-facing error if this device is not a member of the chat.
func checkMember(c *chat.Chat) error {
	if why := c.Facts().FatalError(); why != nil && why.Code == demes.CodeRestored {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	if c.Facts().Phase() == demes.PhaseLeft || c.Facts().Phase() == demes.PhaseRemoved {
		return demes.Problem(demes.CodeWrongPhase, "You are not in this chat any more", "Ask a member for a new invite.")
	}
	return nil
}

// Chats returns the state of every chat as shown in the UI, oldest chat first.
func (cs *chats) Chats(ctx context.Context) ([]demes.ChatView, error) {
	out := []demes.ChatView{}
	for _, r := range cs.runners() {
		if v, err := cs.Chat(ctx, r.id); err == nil {
			out = append(out, v)
		} else if !isUnknownChat(err) {
			return nil, err
		}
	}
	return out, nil
}

// Chat returns a chat's state as shown in the UI. For a chat that has stopped, it returns the last known state.
func (cs *chats) Chat(ctx context.Context, id demes.ChatID) (demes.ChatView, error) {
	return withRunner(cs, id, func(r *runner) (demes.ChatView, error) {
		v, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (demes.ChatView, error) { return r.feed.Build(c), nil })
		var coded *demes.Error
		if last := r.feed.Last(); errors.As(err, &coded) && coded.Code != demes.CodeShuttingDown && last.ID != "" {
			return last, nil
		}
		return v, err
	})
}

// FoundChat creates a chat with this device as founder and Raft leader. The chat stays in its lobby (waiting room)
// phase until StartChat.
func (cs *chats) FoundChat(ctx context.Context, title string) (demes.ChatView, error) {
	v, err := cs.found(ctx, title, randomNonce())
	if err != nil {
		return v, err
	}
	return cs.withDefaultWebApp(ctx, v)
}

// withDefaultWebApp gives a new chat this device's address of the browser app, if it has one.
func (cs *chats) withDefaultWebApp(ctx context.Context, v demes.ChatView) (demes.ChatView, error) {
	if cs.WebApp() == "" {
		return v, nil
	}
	id, _ := demes.ParseChatID(v.ID) // the node wrote it
	return cs.applyDefaultWebApp(ctx, id)
}

func randomNonce() (nonce [16]byte) {
	_, _ = rand.Read(nonce[:]) // never fails
	return nonce
}

// found creates and persists a chat in its lobby (waiting room) phase, and returns its state for the UI. nonce
// makes the chat's id unique.
func (cs *chats) found(ctx context.Context, title string, nonce [16]byte) (demes.ChatView, error) {
	c, err := cs.create(title, nonce)
	if err != nil {
		return demes.ChatView{}, err
	}
	r, err := cs.startNew(ctx, c)
	if err != nil {
		return demes.ChatView{}, err
	}
	return cs.Chat(ctx, r.id)
}

// create returns a new chat, which is not persisted yet.
func (cs *chats) create(title string, nonce [16]byte) (*chat.Chat, error) {
	if err := cs.checkCanAdd(); err != nil {
		return nil, err
	}
	if cs.keeper {
		return nil, demes.Problem(demes.CodeNotAllowed, "A server cannot create chats", "Create the chat on your own computer, and invite the server.")
	}
	return chat.Create(cs.chatConfig(), cs.now(), title, cs.me.Name(), nonce, cs.addresses())
}

// FoundLive creates a chat and starts it at once, skipping the waiting room. The founder can write immediately,
// and others can join at any time.
func (cs *chats) FoundLive(ctx context.Context, title string) (demes.ChatView, error) {
	v, err := cs.FoundChat(ctx, title)
	if err != nil {
		return v, err
	}
	return cs.startAlone(ctx, v)
}

// startAlone ends the lobby (waiting room) phase of a newly created chat, and waits until the user can write in
// it.
func (cs *chats) startAlone(ctx context.Context, v demes.ChatView) (demes.ChatView, error) {
	id, err := demes.ParseChatID(v.ID)
	if err == nil {
		err = cs.StartChat(ctx, id)
	}
	if err != nil {
		return v, err
	}
	for {
		r, err := cs.find(id)
		if err != nil {
			return v, err
		}
		changed := r.watchMembers()
		if v, err = cs.Chat(ctx, id); err != nil || v.Phase != demes.PhaseLobby {
			return v, err
		}
		select {
		case <-changed:
		case <-r.done:
		case <-ctx.Done():
			return v, ctx.Err()
		}
	}
}

// StartChat ends a chat's lobby (waiting room) phase, so that members can write.
func (cs *chats) StartChat(ctx context.Context, id demes.ChatID) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Hosting().Start() })
}

// DecideKnock admits or rejects a device that has asked to join a chat without an invite.
func (cs *chats) DecideKnock(ctx context.Context, id demes.ChatID, device demes.DeviceID, admit bool) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.Decide(now, device, admit) })
}

// Handover transfers a chat's Raft leadership to the given member. If none is given, the preferred successor takes
// over.
func (cs *chats) Handover(ctx context.Context, id demes.ChatID, to *demes.DeviceID) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Hosting().Handover(to) })
}

// ContinueChat lets a chat that has lost its Raft quorum proceed without the given devices, which are permanently
// lost. An empty list means all unreachable Raft voters.
func (cs *chats) ContinueChat(ctx context.Context, id demes.ChatID, without []demes.DeviceID) error {
	if err := cs.acceptByManaging(ctx, id); err != nil {
		return err
	}
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		v := c.View()
		switch name := stillAwaited(v, without); {
		case name == "":
			return c.At(now).Recovery().Continue(without)
		case restDecidesByMail(v, without):
			return demes.Problem(demes.CodeBadInput, "The chat can go on as it is",
				"Enough members use the mailbox to let people join and to remove them. To take a member out, remove it.")
		default:
			return demes.ProblemOf(demes.CodeBadInput, demes.Wordsf("The chat waits for %s too", name),
				"Name only the devices that are gone for good. If one is only offline, try again when it is online.")
		}
	})
}

// restDecidesByMail reports whether the voters other than the given devices are a quorum that can decide by mail.
func restDecidesByMail(v demes.ChatView, without []demes.DeviceID) bool {
	voters, rest := 0, 0
	for _, m := range v.Members {
		if !m.Council {
			continue
		}
		voters++
		device, _ := demes.ParseDeviceID(m.Device) // the view has formatted it
		isLost := slices.Contains(without, device)
		usesMailbox := m.ByMail || m.Online && !m.NoMailbox
		if !isLost && usesMailbox && !m.Incompatible {
			rest++
		}
	}
	return v.DecidesByMail && 2*rest > voters
}

// JoinThem resolves a split of a chat into two independent groups by moving this device to the other group. Call
// it once the user has confirmed that they trust the other group's members.
func (cs *chats) JoinThem(ctx context.Context, id demes.ChatID) error {
	return cs.JoinThemAsRead(ctx, id, "")
}

// JoinThemAsRead is like JoinThem, but fails unless the chat still shows the question that the user has read.
func (cs *chats) JoinThemAsRead(ctx context.Context, id demes.ChatID, question string) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if err := c.At(now).Recovery().CheckQuestion(question); err != nil {
			return err
		}
		return c.Recovery().JoinThem()
	})
}

// stillAwaited returns the name of an unresponsive Raft leader or voter that a stalled chat would still wait for
// after dropping the given devices. It returns "" if there is none, or if no devices are given.
func stillAwaited(v demes.ChatView, without []demes.DeviceID) string {
	listed := map[string]bool{}
	for _, d := range without {
		listed[d.String()] = true
	}
	hostIsFailing := v.Host != nil && len(v.CanContinue) > 0
	if len(without) > 0 && hostIsFailing && !listed[v.Host.Device] {
		return v.Host.Name
	}
	if len(without) == 0 || v.Host != nil {
		return ""
	}
	for _, m := range v.Members {
		if m.Council && !m.Online && !listed[m.Device] {
			return m.Name
		}
	}
	return ""
}

// RemoveMember removes a person from the chat: the given device, and all other devices of its account.
func (cs *chats) RemoveMember(ctx context.Context, id demes.ChatID, device demes.DeviceID) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.Remove(now, device) })
}

// LeaveChat removes the user from a chat, with all their devices. If this device is still rejoining the chat, it
// cancels the rejoin.
func (n *Node) LeaveChat(ctx context.Context, id demes.ChatID) error {
	if returning, _ := n.returns.Has(id); returning { // a stored rejoin would resume at the next start
		if err := n.returns.Remove(id.String()); err != nil {
			return err
		}
	}
	if n.joins.CancelReturn(id) && n.runner(id) == nil {
		return nil
	}
	return n.mutate(ctx, id, (*chat.Chat).Leave)
}

// MarkRead persists the position up to which the user has read a chat.
func (cs *chats) MarkRead(ctx context.Context, id demes.ChatID, position uint64) error {
	return cs.MarkReadThrough(ctx, id, position, nil)
}

// MarkReadThrough marks a chat's messages as read up to the given log position or the given message, whichever is
// later. The message is optional; it lets the caller include uncommitted messages, which have no position yet.
func (cs *chats) MarkReadThrough(ctx context.Context, id demes.ChatID, position uint64, message *demes.EventID) error {
	_, err := withRunner(cs, id, func(r *runner) (demes.DeskView, error) { return r.markRead(ctx, position, message) })
	return err
}

// markRead marks the chat's messages as read up to position, and up to message if that is not nil. If anything was
// newly read, it clears the user's "mark as unread" flag. It returns the user's preferences for the chat.
func (r *runner) markRead(ctx context.Context, position uint64, message *demes.EventID) (demes.DeskView, error) {
	readOn := false
	return submitToRunner(ctx, r, func(c *chat.Chat, now demes.Now) error {
		own := c.At(now).Outbox()
		read, ahead := own.ReadMarks().Read(), own.ReadMarks().ReadAheadVersion()
		if message != nil {
			v, err := r.messages.Lookup(c, *message)
			switch {
			case err != nil:
				return err
			case v.Position != nil:
				own.ReadMarks().MarkRead(*v.Position)
			case v.State == demes.StatePending || v.State == demes.StateSent:
				own.ReadMarks().MarkReadThrough(*message)
			}
		}
		own.ReadMarks().MarkRead(position)
		readOn = own.ReadMarks().Read() > read || own.ReadMarks().ReadAheadVersion() > ahead
		return nil
	}, func(c *chat.Chat) (demes.DeskView, error) {
		desk := r.feed.Build(c).Desk // building the view notifies other UI clients
		if readOn && desk.MarkedUnread {
			return r.feed.ChangePrefs(c, demes.DeskChange{MarkedUnread: new(false)})
		}
		return desk, nil
	})
}

// SetDesk changes the user's preferences for a chat, such as its draft and notifications, and returns the result.
func (cs *chats) SetDesk(ctx context.Context, id demes.ChatID, change demes.DeskChange) (demes.DeskView, error) {
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (demes.DeskView, error) { return r.feed.ChangePrefs(c, change) })
}

// Typing sends a rate-limited typing indicator to a chat's online members. It is not persisted, and may be lost.
func (cs *chats) Typing(ctx context.Context, id demes.ChatID) error {
	_, err := readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (bool, error) {
		now := cs.now()
		isThrottled := r.typedAt != 0 && now.Mono < r.typedAt+typingInterval.Milliseconds()
		if c.Facts().Phase() != demes.PhaseLive || c.Roster().IsSilent() || isThrottled {
			return false, nil
		}
		r.typedAt = now.Mono
		frame := wire.Marshal(&wire.Frame{
			Chat: r.id[:], Line: c.Facts().State().Head.Line, Kind: &wire.Frame_Typing{Typing: &wire.Typing{}},
		})
		for d := range r.contacts.links.Connected() {
			if !c.Roster().IsOut(d) {
				cs.transport.Send(d, frame)
			}
		}
		multihop.SendHint(c, &wire.Hint{}, cs.sendLossy)
		return true, nil
	})
	return err
}

// Retitle changes a chat's title.
func (cs *chats) Retitle(ctx context.Context, id demes.ChatID, title string) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Metadata().Retitle(title) })
}

// SetSettings updates a chat's settings from the non-nil fields of change.
func (cs *chats) SetSettings(ctx context.Context, id demes.ChatID, change demes.SettingsChange) error {
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if change.History != nil {
			err := c.At(now).Metadata().SetHistory(*change.History)
			if err != nil || change == (demes.SettingsChange{History: change.History}) {
				return err
			}
		}
		if change.AdminsPost != nil {
			err := c.At(now).Metadata().SetAdminsPost(*change.AdminsPost)
			if err != nil || change == (demes.SettingsChange{AdminsPost: change.AdminsPost, History: change.History}) {
				return err
			}
		}
		return changeLogSettings(c.At(now), change)
	})
}

// changeLogSettings applies the fields of change that are part of the chat's state.
func changeLogSettings(c *chat.Chat, change demes.SettingsChange) error {
	before := c.Outbox().NextSettings()
	settings := before
	if change.AdminsInvite != nil {
		settings.AdminsInvite = *change.AdminsInvite
	}
	if change.Copies != nil {
		settings.Copies = *change.Copies
	}
	if change.DisappearAfterS == nil {
		return c.Outbox().SetSettings(settings)
	}
	changesMore := settings != before
	settings.DisappearAfterS = *change.DisappearAfterS
	if changesMore {
		return c.Outbox().SetSettings(settings)
	}
	return c.Metadata().SetTimer(settings.DisappearAfterS)
}

// SetRole sets an account's role in a chat, which determines what its devices may do.
func (cs *chats) SetRole(ctx context.Context, id demes.ChatID, account demes.AccountID, role demes.Role) error {
	err := cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Outbox().SetRole(account, role) })
	if err != nil {
		return err
	}
	// The change may take days to settle, and answers the question about a second admin already.
	if _, err := cs.SetDesk(ctx, id, demes.DeskChange{AdminAsked: new(true)}); err != nil {
		cs.log.Warn("the question about a second admin stays open", "chat", id.Short(), "err", err)
	}
	return nil
}
