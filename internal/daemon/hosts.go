package daemon

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// reportHosts calls report with each chat of several devices that has a new host. It returns when the context ends.
func reportHosts(ctx context.Context, node chatSource, report func(demes.ChatView)) {
	changed := watch(ctx, node, "hello", "reset", "host", "members", "mode")
	hosts := map[string]string{} // the last reported device, by chat
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
		chats, _ := node.Chats(ctx) // after a failure, the next event retries
		for _, chat := range chats {
			if chat.Host != nil && len(chat.Members) > 1 && hosts[chat.ID] != chat.Host.Device {
				hosts[chat.ID] = chat.Host.Device
				report(chat)
			}
		}
		timing.Sleep(ctx, countInterval)
	}
}
