package courier

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// ownMarks locate this device's newest letters in a box: of the chat, and of a file. While the relays have them, nothing
// counts as lost. A mark with the number 0 is unused.
type ownMarks struct{ Core, File nostr.Mark }

// watch has a box look for them at each recheck. A later letter of the chat stands for a file letter too.
func (own ownMarks) watch(b *nostr.Box) {
	var marks []nostr.Mark
	if own.Core.Number > 0 {
		marks = append(marks, own.Core)
	}
	if own.File.Number > own.Core.Number {
		marks = append(marks, own.File)
	}
	b.Watch(marks...)
}

// recordOwn updates a box's marks from a batch, and tells the planner and the chat which own letters the relays have.
func (co *Courier) recordOwn(ctx context.Context, b *openBox, batch nostr.Batch) bool {
	var newest int64
	for _, l := range slices.Backward(batch.Letters) {
		number := wire.NumberOfOwn(l.Body, co.id, co.ms.self())
		newest = max(newest, number)
		if number <= b.own.Core.Number {
			continue
		}
		if _, err := wire.OpenFileLetter(l.Body, co.id); err == nil {
			if number > b.own.File.Number {
				b.own.File = l.Mark(number)
			}
		} else if body, _, err := wire.OpenLetter(l.Body, co.id); err == nil && body.GetSlip() == nil {
			b.own.Core = l.Mark(number)
		}
	}
	b.own.watch(b.mail)
	if co.files != nil {
		co.files.planner.FoundOwn(timing.Wall(slices.Max(append(batch.Found, newest))))
	}
	number := b.own.Core.Number
	return !slices.Contains(batch.Found, number) || co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().CatchUp().FoundOwn(uint64(number)) })
}

// resume continues the watch of the box that b replaces, which may be nil, or else that of the last run.
func (b *openBox) resume(was *openBox) {
	if was != nil {
		b.own = was.own
	} else {
		_ = json.Unmarshal(b.Own, &b.own) // an earlier release has stored none, and a cursor before those letters
	}
	b.own.watch(b.mail)
	if was == nil || !was.caughtUp {
		b.mail.Recheck()
	}
}

// recheck queries the relays for this device's last letters, so that the chat can detect whether they are lost.
func (co *Courier) recheck(ctx context.Context, b *openBox) {
	b.mail.Recheck()
	if co.files != nil {
		co.files.planner.Recheck()
	}
	co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().CatchUp().Recheck() })
}

// reportPositions tells the chat how far its boxes are read, if letters have come since it last did, and the effects of
// the file letters among them are stored.
func (co *Courier) reportPositions(ctx context.Context) {
	if !co.hasMoved || !co.reported.read || co.files != nil && (co.files.at().AwaitsMessages() || !co.saveFiles()) {
		return
	}
	positions := map[uint64]mailbox.Position{}
	for _, b := range co.boxes {
		var own []byte
		b.mail.WithMarks(func() { own, _ = json.Marshal(b.own) }) // never fails
		positions[b.ID] = mailbox.Position{Cursor: b.Cursor, Own: own}
	}
	if co.invites != nil && co.reported.requests {
		positions[mailbox.InvitesID] = mailbox.Position{Cursor: co.invites.Cursor}
	}
	version := co.reported.version
	co.hasMoved = !co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().Boxes().SetPositions(version, positions) })
}

// readReportInterval is how far a position advances before the server is told again, in seconds.
const readReportInterval = 3600

// reportToServer tells the chat's own server how far its mail is read and persisted here, so that it can make room. An
// inherited mailbox has no pass, and is told nothing. Only the chat's goroutine calls it.
func (co *Courier) reportToServer(boxes *mailbox.Boxes, relays []string) {
	for _, url := range relays {
		until, box := boxes.ReadUntil(url), co.newest.Load()
		isDue := until >= co.reportedUntil+readReportInterval && box != nil
		if isDue && url != wire.WithoutPass(url) && box.ReportRead(url, co.ms.self(), until) {
			co.reportedUntil = until
		}
	}
}
