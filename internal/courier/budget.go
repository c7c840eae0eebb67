package courier

import (
	"cmp"
	"encoding/json"
	"math"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// DailyFileBytes is how many bytes of new files a device posts in one day (UTC), in all its chats together. It covers
// two albums of ten photos, the largest file, and some voice messages. Repetitions get what new files have left of it so
// far, and take nothing from later ones.
const DailyFileBytes = 8 << 20

// FileLimits lets tests lower the limits on files in letters. Sizes are in bytes, and zero means the default.
type FileLimits struct {
	MaxFile int64 // at most demes.MaxMailedInParts
	Daily   int64 // in place of DailyFileBytes; it must hold one part
}

func (l FileLimits) maxFile() int64 { return cmp.Or(l.MaxFile, demes.MaxMailedInParts) }
func (l FileLimits) daily() int64   { return cmp.Or(l.Daily, DailyFileBytes) }

// valueBudget is the key under which the profile stores today's usage of DailyFileBytes.
var valueBudget = storekey.NewProfile("mailed file bytes", storekey.OfDevice, storekey.KeptOnRestore)

const day = 24 * time.Hour

// budget enforces DailyFileBytes across restarts. It is safe for concurrent use.
type budget struct {
	store Store
	limit int64
	mu    sync.Mutex
	usage struct {
		Day      time.Time
		Bytes    int64
		Repeated int64 `json:",omitempty"` // not included in Bytes
	}
}

// loadBudget returns the budget with its persisted usage. If that cannot be read, the day begins anew.
func loadBudget(store Store, limit int64) *budget {
	b := &budget{store: store, limit: limit}
	if raw, err := store.Value(valueBudget); err == nil {
		_ = json.Unmarshal(raw, &b.usage) // there is none before the first file
	}
	return b
}

// left returns how many bytes may still be posted today.
func (b *budget) left(isRepetition bool) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rollOver()
	if isRepetition {
		return b.limit - b.usage.Bytes - b.usage.Repeated
	}
	return b.limit - b.usage.Bytes
}

// rollOver resets the usage if it is that of another day. b.mu must be held.
func (b *budget) rollOver() {
	if today := time.Now().Truncate(day); !today.Equal(b.usage.Day) {
		b.usage.Day, b.usage.Bytes, b.usage.Repeated = today, 0, 0
	}
}

// spend charges size bytes to today, and persists that. It returns false if they exceed the budget, or if the
// charge cannot be persisted.
func (b *budget) spend(size int64, isRepetition bool) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rollOver()
	charged := b.usage
	total := charged.Bytes + size
	if isRepetition {
		total += charged.Repeated
		charged.Repeated += size
	} else {
		charged.Bytes += size
	}
	raw, _ := json.Marshal(charged) // never fails
	if total > b.limit || b.store.SetValue(valueBudget, raw) != nil {
		return false
	}
	b.usage = charged
	return true
}

// chatBudget is the budget as it applies to one chat. Its own server has a quota instead.
type chatBudget struct{ *Courier }

func (b chatBudget) Left(isRepetition bool) int64 {
	if b.snapshot().hasNoBudget {
		return math.MaxInt64
	}
	return b.ms.budget.left(isRepetition)
}

func (b chatBudget) Spend(size int64, isRepetition bool) bool {
	return b.snapshot().hasNoBudget || b.ms.budget.spend(size, isRepetition)
}
