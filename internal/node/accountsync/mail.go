package accountsync

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Each letter is fetched by every member, so a change waits for one that is posted anyway. Closing the node ends the wait.
const (
	// Delay is the MailDelay of a part that is not urgent. Every part waits as long for a linked peer to confirm it.
	Delay      = 30 * time.Second
	startDelay = 3 * time.Second // the last process may have ended while the part waited
	draftDelay = 10 * time.Minute

	// mailTTL is how long a mailed part stays useful. Nothing confirms it, so it is as long as the relays hold one copy.
	mailTTL = 14 * 24 * time.Hour
	// urgentTTL replaces it for a part without a MailDelay, which is worth a second copy.
	urgentTTL = 2 * mailTTL
)

// Mailbox is the mailbox of a chat that both devices are in. Two values are equal only if they have the same queue.
type Mailbox interface {
	// Update runs change on the chat's goroutine.
	Update(ctx context.Context, change func(*dispatch.Queue)) error
}

// mailing is what a mailbox was last told of a part.
type mailing struct {
	mailbox       Mailbox
	version, core demes.Hash
	steps         int
	isDelivered   bool
}

// mail queues a part that has changed, or records that the peer has it.
func (s *Syncer) mail(ctx context.Context, to demes.DeviceID, part Part, isLinked bool) {
	p := s.peer(to)
	last, wasMailed := p.mailed[part.Name]
	next := mailing{part.Mailbox, part.Version, part.Core, part.Steps, p.has[part.Name] == part.Version}
	isNeedless := part.Mailbox == nil || part.IsEmpty && !wasMailed
	if isNeedless || next == last {
		return
	}
	change := func(q *dispatch.Queue) { q.MarkDelivered(to, part.Name, part.Version) }
	if !next.isDelivered {
		change = queuing(ctx, to, part, delayOf(part, last, isLinked))
	} else if wasMailed && last.version != part.Version {
		change = func(q *dispatch.Queue) {
			q.Withdraw(to, part.Name) // the queued version is outdated
			q.MarkDelivered(to, part.Name, part.Version)
		}
	}
	if err := part.Mailbox.Update(ctx, change); err != nil {
		s.cfg.Log.Debug("a part of the account is not mailed yet", "to", to.Short(), "err", err)
		return
	}
	p.mailed[part.Name] = next
}

func delayOf(part Part, last mailing, isLinked bool) time.Duration {
	switch {
	case part.hasOnlyNewDraft(last.version, last.core):
		return draftDelay
	case isLinked:
		return Delay
	case last == mailing{}:
		return min(part.MailDelay, startDelay)
	}
	return part.MailDelay
}

// queuing returns the change that queues a part, or withdraws an empty one.
func queuing(ctx context.Context, to demes.DeviceID, part Part, delay time.Duration) func(*dispatch.Queue) {
	document, steps := part.Encode(ctx)
	if part.IsEmpty || len(document) == 0 {
		return func(q *dispatch.Queue) { q.Withdraw(to, part.Name) }
	}
	sync := &wire.AccountSync{Parts: []*wire.AccountSync_Part{{Name: part.Name, Version: part.Version[:], Document: document}}}
	d := dispatch.Dispatch{
		To: to, Topic: part.Name, Version: part.Version, Frame: &wire.Frame{Kind: &wire.Frame_AccountSync{AccountSync: sync}},
		Delay: delay.Milliseconds(), TTL: mailTTL.Milliseconds(), Steps: steps,
	}
	if part.MailDelay == 0 {
		d.TTL = urgentTTL.Milliseconds()
	}
	return func(q *dispatch.Queue) { q.Send(d) }
}

// HandleMailed merges a frame from a letter. It is idempotent, and the caller retries it after a storage error.
func (s *Syncer) HandleMailed(ctx context.Context, from demes.DeviceID, frame *wire.AccountSync) error {
	if !s.lock(ctx) {
		return ctx.Err()
	}
	defer s.unlock()
	if !slices.Contains(s.cfg.Node.Others(), from) {
		return nil
	}
	p := s.peer(from)
	for _, part := range frame.GetParts() {
		if err := s.merge(ctx, from, part.GetDocument()); journal.IsStorageError(err) {
			return err
		}
		if !s.cfg.Node.IsLinked(from) { // a link has named a later version
			p.has[part.GetName()] = wire.HashOf(part.GetVersion())
		}
	}
	return nil
}
