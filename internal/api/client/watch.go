package client

import (
	"context"
	"time"
)

// watchInterval is how often Watch renews its lease, which outlasts two intervals.
const watchInterval = 10 * time.Second

// Watch tells the node that a person looks at a chat, until ctx ends.
func (c *Client) Watch(ctx context.Context, chat string) {
	for ctx.Err() == nil {
		_ = c.Call(ctx, "POST", Path("chats", chat, "watch"), nil, nil) // the next renewal is the retry
		select {
		case <-ctx.Done():
		case <-time.After(watchInterval):
		}
	}
}
