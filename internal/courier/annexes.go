package courier

import (
	"context"

	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
)

// postFunc posts a letter through a box, with some priority.
type postFunc func(box *nostr.Box, ctx context.Context, secret nostr.Secret, letter []byte) error

// routinely posts with the priority of nostr.Box.PostRoutine.
func routinely(yielding context.Context) postFunc {
	return func(box *nostr.Box, ctx context.Context, secret nostr.Secret, letter []byte) error {
		_, err := box.PostRoutine(ctx, yielding, secret, letter)
		return err
	}
}

// postInTurn posts letters under secrets that this device does not read. It stops at the first that fails.
func (ms *Mailboxes) postInTurn(ctx context.Context, relays, spares []string, letters []mailbox.Annex, post postFunc) error {
	if len(letters) == 0 {
		return nil
	}
	var secrets []nostr.Secret
	for _, l := range letters {
		secrets = append(secrets, nostr.Secret(l.Secret))
	}
	box := ms.client.OpenForPosting(ms.permitted(relays), secrets, ms.permitted(spares)...)
	defer box.Close()
	for _, l := range letters {
		if err := post(box, ctx, nostr.Secret(l.Secret), l.Raw); err != nil {
			return err
		}
	}
	return nil
}
