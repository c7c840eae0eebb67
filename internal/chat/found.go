package chat

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Create creates a new chat that has not started yet, with this device as its founder and Raft leader.
func Create(cfg session.Config, now demes.Now, title, name string, nonce [16]byte, addresses []string) (*Chat, error) {
	if title != "" && !wire.ValidTitle(title) || !wire.ValidName(name) {
		return nil, demes.ProblemOf(demes.CodeBadInput, "The title or the name cannot be used",
			demes.Wordsf("A title has at most %d characters and a name 1 to %d, on one line.", demes.MaxTitle, demes.MaxName))
	}
	self := demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey))
	if cfg.Suite == 0 {
		cfg.Suite = mls.XWing
	}
	c := newChat(cfg, now, ledger.New(demes.ChatID{}))
	info, err := c.keys.CreateGroup(cfg.Suite, nonce[:])
	if err != nil {
		return nil, fmt.Errorf("found chat: %w", err)
	}
	payload := wire.Marshal(&wire.Found{
		Format: ledger.Format, Title: title, Suite: uint32(cfg.Suite), Cert: cfg.Cert, Name: name, Nonce: nonce[:], Mls: info, Addresses: addresses,
	})
	return applyFound(c, now, wire.Seal(cfg.Key, wire.Draft{
		ID: demes.EventID{Device: self, Seq: 1}, Kind: demes.KindFound, Lamport: 1, SentAt: now.Wall, Payload: payload,
	}))
}

// applyFound begins a chat's log with its first event.
func applyFound(c *Chat, now demes.Now, e *demes.Event) (*Chat, error) {
	c.owner.SetID(e.Chat)
	c.status.MarkChecked()
	c.facts.State().Council = []demes.DeviceID{e.ID.Device}
	c.out.Batch().Events = append(c.out.Batch().Events, e)
	if out := c.apply(ledger.Entry{LogMs: now.Wall, Event: e}); out != ledger.Consumed {
		return nil, demes.Problem(demes.CodeInternal, "The chat could not be founded", "Try another title.")
	}
	c.owner.SetFound(wire.PutEvent(e))
	c.changes.Begin()
	c.contents.SkipHealingIfShort()
	c.snapshots.SaveState(true)
	c.voting.EnterLine(nil, true)
	c.out.MakeStrict()
	return c, nil
}
