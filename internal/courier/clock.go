package courier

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

func wallNow() timing.Wall { return timing.Wall(time.Now().UnixMilli()) }
