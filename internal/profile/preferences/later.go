package preferences

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

const (
	// MaxScheduled bounds the messages that the user schedules in a chat.
	MaxScheduled = 25
	// maxLater bounds the scheduled messages of all devices, including those that were sent or cancelled.
	maxLater = 200
)

// Later is a message that is to be sent later. Only one device ever sends it, so it is sent once, whichever
// devices can reach each other.
type Later struct {
	At      Stamp     `json:"at"`
	Over    bool      `json:"over,omitempty"`   // it was sent or cancelled, which is final. Nothing else is left of it
	Device  string    `json:"device,omitempty"` // that sends it
	SendAt  time.Time `json:"send_at,omitzero"`
	Text    string    `json:"text,omitempty"`
	ReplyTo string    `json:"reply_to,omitempty"`
	// Refused says why it could not be sent. It waits for the user then.
	Refused *demes.ProblemView `json:"refused,omitempty"`
	// Unlogged: it was cancelled while the log was not writable, and still needs its tombstone.
	Unlogged bool `json:"unlogged,omitempty"`
}

// precedence orders two versions of a scheduled message: a sent or cancelled one wins, otherwise the later stamp.
func (l Later) precedence() Stamp {
	if l.Over {
		return l.At + maxStamp
	}
	return l.At
}

// WithLater merges scheduled messages; for each id, the final or else the later version wins. Beyond maxLater, it
// first evicts the oldest that were sent or cancelled.
func (d Preferences) WithLater(more map[string]Later) Preferences {
	if len(more) == 0 {
		return d
	}
	all := make(map[string]Later, len(d.Later)+len(more))
	maps.Copy(all, d.Later)
	for id, l := range more {
		if l.precedence() > all[id].precedence() {
			all[id] = l
		}
	}
	waitsLast := func(id string) Stamp { return all[id].precedence() ^ maxStamp }
	order := slices.SortedFunc(maps.Keys(all), func(a, b string) int { return cmp.Or(cmp.Compare(waitsLast(a), waitsLast(b)), cmp.Compare(a, b)) })
	for _, id := range order[:max(0, len(all)-maxLater)] {
		delete(all, id)
	}
	d.Later = all
	return d
}

// Scheduled returns the ids of the messages that wait, the next first.
func (d Preferences) Scheduled() (ids []string) {
	for id, l := range d.Later {
		if !l.Over {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b string) int {
		return cmp.Or(d.Later[a].SendAt.Compare(d.Later[b].SendAt), cmp.Compare(d.Later[a].At, d.Later[b].At), cmp.Compare(a, b))
	})
	return ids
}

func validScheduled(later map[string]Later) bool {
	for id, l := range later {
		tooLong := len(id) > 64 || len(l.Text) > demes.MaxText || len(l.Device)+len(l.ReplyTo) > 256
		if tooLong || l.At >= maxStamp {
			return false
		}
	}
	return len(later) <= maxLater
}
