package replicate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// A day counts the days since 1970, in UTC.
type day uint32

const (
	dayLength = 24 * time.Hour
	// keptListed is how many files stay listed when a chat has more than maxListed.
	keptListed = maxListed * 9 / 10
)

func dayOf(t time.Time) day { return day(max(1, t.Unix()/int64(dayLength.Seconds()))) }

// end returns the first instant after the day.
func (d day) end() time.Time { return time.Unix((int64(d)+1)*int64(dayLength.Seconds()), 0) }

// sentAt returns the latest time at which a keeper's file can have been sent.
func (f *file) sentAt() time.Time {
	if f.day != 0 && f.day.end().Before(f.since) {
		return f.day.end()
	}
	return f.since
}

// dateFiles looks up the days of a chat's new files in the store. A keeper has them from the members.
func (d *Drive) dateFiles(chat demes.ChatID) {
	if d.Keeper {
		return
	}
	undated := map[*file][]Message{}
	d.mu.Lock()
	for _, f := range d.filesOf(chat) {
		if f.day == 0 {
			undated[f] = slices.Collect(maps.Keys(f.sent))
		}
	}
	d.mu.Unlock()
	for f, messages := range undated {
		newest := d.newestDay(messages)
		d.mu.Lock()
		f.day, d.unsaved[chat] = newest, true
		d.mu.Unlock()
	}
}

// newestDay returns the day of the newest message. One that is not stored yet, or is dated ahead, is of today.
func (d *Drive) newestDay(messages []Message) (newest day) {
	now := time.Now()
	for _, m := range messages {
		newest = max(newest, dayOf(cmp.Or(d.Store.SentAt(m), now)))
	}
	return min(newest, dayOf(now))
}

// retireOldest takes a chat's oldest files out of its lists once those are full, so that a new file is always
// announced. d.mu must be held.
func (d *Drive) retireOldest(chat demes.ChatID) {
	if len(d.byChat[chat]) <= maxListed {
		return
	}
	var listed []*file
	for _, f := range d.filesOf(chat) {
		if !f.isRetired && (f.day != 0 || d.Keeper) {
			listed = append(listed, f)
		}
	}
	if len(listed) <= maxListed {
		return
	}
	slices.SortFunc(listed, func(a, b *file) int { // all devices choose alike
		return cmp.Or(cmp.Compare(b.day, a.day), slices.Compare(a.id[:], b.id[:]))
	})
	for _, f := range listed[keptListed:] {
		f.isRetired = true
	}
}
