package mailbox

import (
	"context"
	"slices"

	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// lastLetters are this device's newest letters in a box. While the relays have them, nothing counts as lost.
type lastLetters struct {
	core, file numberedLetter
}

type numberedLetter struct {
	nostr.Letter
	number int64 // 0: there is none
}

// toWatch returns the letters to look for. A later letter of the core stands for a file letter too.
func (l lastLetters) toWatch() (letters []nostr.Letter) {
	if l.core.number > 0 {
		letters = append(letters, l.core.Letter)
	}
	if l.file.number > l.core.number {
		letters = append(letters, l.file.Letter)
	}
	return letters
}

// watchOwn updates a box's last letters from a batch.
func (co *Courier) watchOwn(b *openBox, batch []nostr.Letter) {
	for _, l := range slices.Backward(batch) {
		number := wire.NumberOfOwn(l.Body, co.id, co.ms.self())
		if co.files != nil {
			co.files.planner.FoundOwn(timing.Wall(number))
		}
		if number <= b.last.core.number {
			continue
		}
		if _, err := wire.OpenFileLetter(l.Body, co.id); err == nil {
			if number > b.last.file.number {
				b.last.file = numberedLetter{l, number}
			}
		} else if body, _, err := wire.OpenLetter(l.Body, co.id); err == nil && body.GetSlip() == nil {
			b.last.core = numberedLetter{l, number}
		}
	}
	b.mail.Watch(b.last.toWatch()...)
}

// inherit continues the watch of the box that b replaces, and any recheck that it has not finished.
func (b *openBox) inherit(was *openBox) {
	b.last = was.last
	b.mail.Watch(b.last.toWatch()...)
	if !was.caughtUp {
		b.mail.Recheck()
	}
}

// recheck queries the relays for this device's last letters, so that the chat can detect whether they are lost.
func (co *Courier) recheck(ctx context.Context, b *openBox) {
	b.mail.Recheck()
	if co.files != nil {
		co.files.planner.Recheck()
	}
	co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().Recheck() })
}
