package chat

import (
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/recovery"
)

// Outbox returns the part that takes what the user does.
func (c *Chat) Outbox() *outbox.Outbox { return c.outbox }

// Keys returns the part that has the secrets.
func (c *Chat) Keys() *keys.Keys { return c.keys }

// Contents returns the part that knows what messages say.
func (c *Chat) Contents() *contents.Contents { return c.contents }

// Changes returns the part that has the lines between the messages.
func (c *Chat) Changes() *changes.Changes { return c.changes }

// Membership returns the part that lets devices in and takes them out.
func (c *Chat) Membership() *membership.Membership { return c.membership }

// Hosting returns the part that does the host's work.
func (c *Chat) Hosting() *hosting.Hosting { return c.hosting }

// Recovery returns the part that brings members together again.
func (c *Chat) Recovery() *recovery.Recovery { return c.recovery }

// DeletedAt returns when the user deleted the chat, in Unix ms; 0: it is not deleted.
func (c *Chat) DeletedAt() int64 { return c.deletedAt }
