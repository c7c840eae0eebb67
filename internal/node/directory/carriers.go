package directory

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/node/runner"
)

// MailReaders returns the devices that can get a dispatch through a chat's mailbox, with their accounts.
func (d *Directory) MailReaders(r *runner.Runner) map[demes.DeviceID]demes.AccountID {
	s := r.Summary()
	if !s.IsLive() || len(d.cfg.RelaysOf(r.ID)) == 0 {
		return nil
	}
	readers := map[demes.DeviceID]demes.AccountID{}
	for m := range s.People {
		if !m.IsLeaving {
			readers[m.Device] = m.Account
		}
	}
	return readers
}

// CarriersTo maps each device of an account to a "carrier": a shared chat whose relay servers can hold data for
// the device while it is offline. If several chats qualify, it picks the oldest: a later one may be a request that
// the person has not accepted, which wakes nobody. A new device has joined its chats in any order, so the log decides.
func (d *Directory) CarriersTo(account demes.AccountID) map[demes.DeviceID]demes.ChatID {
	carriers := map[demes.DeviceID]demes.ChatID{}
	carriersSince := map[demes.DeviceID]int64{}
	for _, r := range d.cfg.Chats.All() {
		for device, owner := range d.MailReaders(r) {
			if owner != account {
				continue
			}
			sinceMs := r.Summary().SinceMs
			if oldest, isKnown := carriersSince[device]; !isKnown || sinceMs < oldest {
				carriers[device], carriersSince[device] = r.ID, sinceMs
			}
		}
	}
	return carriers
}

// InMailbox runs the callback on a chat's goroutine, with the queue of its dispatches. A failure is only logged.
func (d *Directory) InMailbox(ctx context.Context, id demes.ChatID, do func(*dispatch.Queue)) {
	err := d.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		do(c.At(now).Mailbox().Dispatches())
		return nil
	})
	if err != nil {
		d.cfg.Log.Debug("a mailbox call failed", "chat", id.Short(), "err", err)
	}
}
