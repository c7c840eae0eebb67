package mailbox

import (
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

// RelayTime returns the latest time that the chats' relays tell, or the zero time if none does.
func (ms *Mailboxes) RelayTime() (latest time.Time) {
	for _, co := range ms.runningCouriers() {
		if at := co.relayTime(); at.After(latest) {
			latest = at
		}
	}
	return latest
}

func (co *Courier) relayTime() time.Time {
	box := co.newest.Load()
	if box == nil {
		return time.Time{}
	}
	return box.Time()
}

// discardFuture forgets the file letters that this device has posted while its date was ahead. Their readers have
// ignored them, and would ignore all higher numbers too.
func (m *fileMail) discardFuture() {
	latest := time.Now().Add(day).UnixMilli()
	if m.stored.Last <= latest {
		return
	}
	m.stored.Last, m.lastOwn = 0, 0
	for _, r := range m.stored.Files {
		if max(r.lastPrompt(), r.Confirmed, r.Asked, r.ReceiptAt) > latest {
			r.forgetLetters()
			r.Confirmed = 0
		}
	}
}

func wallNow() timing.Wall { return timing.Wall(time.Now().UnixMilli()) }
