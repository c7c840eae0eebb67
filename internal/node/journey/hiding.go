package journey

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/storekey"
)

// valueHidden names the profile value that is non-empty while the device hides its trace times.
var valueHidden = storekey.NewProfile("hide times", storekey.Setting, storekey.KeptOnRestore)

const (
	// maxSpans limits the hiding periods that are remembered. Beyond it, the oldest two are merged.
	maxSpans = 16
	forever  = time.Duration(math.MaxInt64)
)

// Values is a profile's key-value store.
type Values interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// Hiding is the privacy setting that withholds this device's trace times from other members. Steps recorded while
// it was on stay hidden. It is safe for concurrent use.
type Hiding struct {
	values Values
	clock  *Clock

	mu    sync.Mutex
	spans []span // periods with hiding on since startup, oldest first
}

type span struct{ from, until time.Duration }

// OpenHiding loads the privacy setting that withholds this device's message timings from other members. If loading
// fails, it returns the setting turned on, along with the error.
func OpenHiding(values Values, clock *Clock) (*Hiding, error) {
	h := &Hiding{values: values, clock: clock}
	stored, err := values.Value(valueHidden)
	if err != nil || len(stored) > 0 {
		h.spans = []span{{0, forever}}
	}
	return h, err
}

// IsOn reports whether this device currently withholds its message timings from other members.
func (h *Hiding) IsOn() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.isOn()
}

func (h *Hiding) isOn() bool { return len(h.spans) > 0 && h.spans[len(h.spans)-1].until == forever }

// Set persists whether this device withholds its message timings from other members.
func (h *Hiding) Set(on bool) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var stored []byte
	if on {
		stored = []byte{1}
	}
	if err := h.values.SetValue(valueHidden, stored); err != nil {
		return fmt.Errorf("store whether times are hidden: %w", err)
	}
	switch {
	case on == h.isOn():
	case !on:
		h.spans[len(h.spans)-1].until = h.clock.Now()
	default:
		h.spans = append(h.spans, span{h.clock.Now(), forever})
		if len(h.spans) > maxSpans {
			h.spans[1].from = h.spans[0].from
			h.spans = h.spans[1:]
		}
	}
	return nil
}

// Withholds reports whether steps, this device's timing records for a message, must be hidden from other members.
// That is the case if the privacy setting is on now, or was on at the time of any record.
func (h *Hiding) Withholds(steps []Step) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.isOn() || slices.ContainsFunc(steps, func(step Step) bool {
		return slices.ContainsFunc(h.spans, func(s span) bool { return s.from <= step.At && step.At <= s.until })
	})
}
