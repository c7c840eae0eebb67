package replicate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// A stamp is a Unix time in seconds, rounded up.
type stamp uint32

// keptListed is how many files stay listed when a chat has more than maxListed.
const keptListed = maxListed * 9 / 10

func stampOf(t time.Time) stamp { return stamp(max(0, t.Unix()) + 1) }

// sentAt returns the latest time at which a keeper's file can have been sent.
func (f *file) sentAt() time.Time {
	if named := time.Unix(int64(f.stamp), 0); f.stamp != 0 && named.Before(f.since) {
		return named
	}
	return f.since
}

// dateFiles looks up the times of a chat's new files in the store. A keeper has them from the members.
func (d *Drive) dateFiles(chat demes.ChatID) {
	if d.Keeper {
		return
	}
	undated := map[*file][]Message{}
	d.mu.Lock()
	for _, f := range d.filesOf(chat) {
		if f.stamp == 0 {
			undated[f] = slices.Collect(maps.Keys(f.sent))
		}
	}
	d.mu.Unlock()
	for f, messages := range undated {
		newest := d.newestStamp(messages)
		d.mu.Lock()
		f.stamp, d.unsaved[chat] = newest, true
		d.mu.Unlock()
	}
}

// newestStamp returns the time of the newest message. One that is not stored yet, or is dated ahead, is of now.
func (d *Drive) newestStamp(messages []Message) (newest stamp) {
	now := time.Now()
	for _, m := range messages {
		newest = max(newest, stampOf(cmp.Or(d.Store.SentAt(m), now)))
	}
	return min(newest, stampOf(now))
}

// retireOldest takes a chat's oldest files out of its lists once those are full, so that a new file is always
// announced. d.mu must be held.
func (d *Drive) retireOldest(chat demes.ChatID) {
	if len(d.byChat[chat]) <= maxListed {
		return
	}
	var listed []*file
	for _, f := range d.filesOf(chat) {
		if !f.isRetired && (f.stamp != 0 || d.Keeper) {
			listed = append(listed, f)
		}
	}
	if len(listed) <= maxListed {
		return
	}
	slices.SortFunc(listed, func(a, b *file) int { // all devices choose alike
		return cmp.Or(cmp.Compare(b.stamp, a.stamp), slices.Compare(a.id[:], b.id[:]))
	})
	for _, f := range listed[keptListed:] {
		f.isRetired = true
	}
}
