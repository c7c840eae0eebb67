package ops

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// ContinueChat lets a chat that has lost its Raft quorum proceed without the given devices, which are permanently
// lost. An empty list means all unreachable Raft voters.
func (o *ChatOps) ContinueChat(ctx context.Context, id demes.ChatID, without []demes.DeviceID) error {
	if err := o.AcceptByManaging(ctx, id); err != nil {
		return err
	}
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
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
		isLost := slices.ContainsFunc(without, func(d demes.DeviceID) bool { return d.String() == m.Device })
		usesMailbox := m.ByMail || m.Online && !m.NoMailbox
		if !isLost && usesMailbox && !m.Incompatible {
			rest++
		}
	}
	return v.DecidesByMail && 2*rest > voters
}

// JoinThem resolves a split of a chat into two independent groups by moving this device to the other group. Call
// it once the user has confirmed that they trust the other group's members.
func (o *ChatOps) JoinThem(ctx context.Context, id demes.ChatID) error {
	return o.JoinThemAsRead(ctx, id, "")
}

// JoinThemAsRead is like JoinThem, but fails unless the chat still shows the question that the user has read.
func (o *ChatOps) JoinThemAsRead(ctx context.Context, id demes.ChatID, question string) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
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
