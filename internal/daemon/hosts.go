package daemon

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// hostState is who hosts a chat and by which election, or whom it waits for. It is zero during an election.
type hostState struct{ host, election, awaited string }

func hostStateOf(chat demes.ChatView) hostState {
	switch {
	case chat.Host != nil:
		election, _ := chat.Election()
		return hostState{host: chat.Host.Device, election: election.ID}
	case chat.AwaitsQuorum():
		return hostState{awaited: chat.WaitingText}
	}
	return hostState{}
}

// reportHosts calls report with each chat of several devices that has elected a host, or lacks the members for that.
// It returns when the context ends.
func reportHosts(ctx context.Context, node chatSource, report func(demes.ChatView)) {
	changed := watch(ctx, node, "hello", "reset", "host", "members", "mode")
	reported := map[string]hostState{} // by chat
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
		timing.Sleep(ctx, countInterval) // the cause of a change settles just after the new host is known
		chats, _ := node.Chats(ctx)      // after a failure, the next event retries
		for _, chat := range chats {
			if now := hostStateOf(chat); now != (hostState{}) && len(chat.Members) > 1 && reported[chat.ID] != now {
				reported[chat.ID] = now
				report(chat)
			}
		}
	}
}
