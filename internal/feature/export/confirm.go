package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// confirmTimeout is how long members have to sign a range of a chat. Reading 100,000 entries takes a second or
// two.
const confirmTimeout = 10 * time.Second

// A member may settle the last entries slightly later than this device, and cannot sign them until then, so failed
// requests are retried.
const (
	maxConfirmAttempts = 5
	confirmRetryDelay  = 200 * time.Millisecond
)

// sign adds the signatures of this device and of the online members to the transcript m. It also records in m
// which members did not sign.
func (ex *Exports) sign(ctx context.Context, id demes.ChatID, m *transcript.Transcript) error {
	if err := ex.collectSignatures(ctx, id, m); err != nil {
		return err
	}
	absent, err := view.Query(ctx, ex.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) ([]transcript.Absent, error) { return nonSigners(c, m), nil })
	for _, who := range absent {
		m.AddUnsigned(who.Name, who.Why)
	}
	return err
}

// nonSigners returns the members who have not signed the transcript m on any of their devices, sorted by name. Each
// comes with a reason, such as being offline.
func nonSigners(c *chat.Chat, m *transcript.Transcript) (out []transcript.Absent) {
	people := map[demes.AccountID]transcript.Absent{}
	for d, member := range c.Facts().State().Members {
		why := cmp.Or(people[member.Account].Why, transcript.Offline)
		switch {
		case c.Roster().IsOut(d) || slices.ContainsFunc(m.Signers, func(s transcript.Signer) bool { return s.Account == member.Account.String() }):
			continue
		case c.Facts().State().MayReadFrom(d) > max(m.After.Index, 1):
			why = transcript.CameLater
		case c.Hosts().Online(d):
			why = transcript.NoAnswer
		}
		people[member.Account] = transcript.Absent{Name: c.Roster().Name(d), Why: why}
	}
	return slices.SortedFunc(maps.Values(people), func(a, b transcript.Absent) int { return cmp.Compare(a.Name, b.Name) })
}

// collectSignatures signs the transcript m and concurrently requests signatures from all connected members. A
// member's failure is only logged.
func (ex *Exports) collectSignatures(ctx context.Context, id demes.ChatID, m *transcript.Transcript) error {
	part := m.Part()
	mine, err := ex.Confirm(id, part)
	if err == nil {
		err = m.Sign(mine)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	var all sync.WaitGroup
	peers := ex.cfg.Signers(id)
	answers := make(chan *wire.Confirmation, len(peers))
	for _, device := range peers {
		all.Go(func() {
			answer, err := ex.requestConfirmation(ctx, id, device, part)
			if err != nil {
				ex.cfg.Log.Info("a member did not sign an export", "member", device.Short(), "err", err)
				return
			}
			answers <- answer
		})
	}
	all.Wait()
	close(answers)
	for answer := range answers {
		if err := m.Sign(answer); err != nil {
			ex.cfg.Log.Warn("a member signed another part of the chat", "err", err)
		}
	}
	return nil
}

// requestConfirmation asks another device to sign a range of the chat's log, for an exported transcript. It
// retries on error, and rejects a response that names a different device.
func (ex *Exports) requestConfirmation(ctx context.Context, id demes.ChatID, device demes.DeviceID, part *wire.ConfirmAsk) (answer *wire.Confirmation, err error) {
	for try := range maxConfirmAttempts {
		if try > 0 {
			select {
			case <-time.After(confirmRetryDelay):
			case <-ctx.Done():
				return nil, err
			}
		}
		answer, err = ex.cfg.RequestSignature(ctx, id, device, part)
		if err == nil && wire.Device(answer.GetDevice()) != device {
			return nil, errors.New("it is signed by somebody else")
		}
		if err == nil {
			return answer, nil
		}
	}
	return nil, err
}

// Confirm returns this device's signature over the requested range of a chat's log, for an exported transcript. It
// fails unless this device has committed the same entries.
func (ex *Exports) Confirm(id demes.ChatID, ask *wire.ConfirmAsk) (*wire.Confirmation, error) {
	ex.confirming.Lock() // only one range is in memory at a time
	defer ex.confirming.Unlock()
	after, last := wire.GetHead(ask.GetAfter()), wire.GetHead(ask.GetLast())
	if last.Index < after.Index || last.Index-after.Index > transcript.MaxEntries {
		return nil, fmt.Errorf("a part from %d to %d: %w", after.Index, last.Index, wire.ErrInvalid)
	}
	body := &wire.ConfirmationBody{Chat: id[:], After: ask.GetAfter(), Last: ask.GetLast(), SignedAtMs: ex.cfg.Now().Wall}
	var effects demes.Hash
	reached := demes.Head{Line: after.Line} // the start of the log
	first := max(after.Index, 1)
	if ex.beginsAfter(id, after) {
		first, reached = after.Index+1, after
	}
	for next := first; next <= last.Index; next = reached.Index + 1 {
		entries, err := ex.cfg.Store.Settled(id, next, wire.MaxBatch)
		if err != nil {
			return nil, err
		}
		if len(entries) == 0 || entries[0].Index != next {
			return nil, errors.New("this device does not hold that part of the chat")
		}
		for _, e := range entries[:min(uint64(len(entries)), last.Index-next+1)] {
			reached = demes.Head{Line: e.Line, Index: e.Index, Hash: e.Hash}
			if e.Position != 0 {
				body.Position = e.Position
			}
			if e.Index == after.Index && reached != after {
				return nil, errors.New("this device has another entry there")
			}
			if e.Index > after.Index {
				effects = transcript.NextEffect(effects, e.Void)
			}
		}
	}
	if reached != last {
		return nil, errors.New("this device has another entry there")
	}
	body.Effects = effects[:]
	if ex.hasSameChanges(id, ask) {
		body.Changes = ask.GetChanges()
	}
	return wire.SealConfirmation(ex.cfg.Key, body), nil
}

// beginsAfter reports whether this device's copy of the chat's log starts directly after the given entry. If so,
// the device knows that entry's hash even though it does not store the entry.
func (ex *Exports) beginsAfter(id demes.ChatID, head demes.Head) bool {
	ctx, cancel := context.WithTimeout(context.Background(), confirmTimeout)
	defer cancel()
	base, err := view.Query(ctx, ex.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) (demes.Head, error) { return c.Facts().Log().Base(), nil })
	return err == nil && base == head
}

// hasSameChanges reports whether this device and an exporting device agree on the membership and settings changes
// in a range of the log. part is the exporter's request for a signature, with the range and a hash of the changes.
func (ex *Exports) hasSameChanges(id demes.ChatID, part *wire.ConfirmAsk) bool {
	ctx, cancel := context.WithTimeout(context.Background(), confirmTimeout)
	defer cancel()
	own, err := view.Query(ctx, ex.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) (all []demes.ChangeView, _ error) {
		for _, changes := range c.Changes().Between(part.GetAfter().GetIndex(), part.GetLast().GetIndex()) {
			all = append(all, transcript.Exported(changes)...)
		}
		return all, nil
	})
	// The hashes may differ if this device cannot decrypt a new chat title yet.
	return err == nil && slices.Equal(transcript.HashChanges(own), part.GetChanges())
}
