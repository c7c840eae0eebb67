package replicate

import (
	"testing"
	"time"
)

// TestAFastMemberIsAskedForMoreAtATime has links of some speeds, which deliver chunks evenly.
func TestAFastMemberIsAskedForMoreAtATime(t *testing.T) {
	for _, c := range []struct {
		link  string
		every time.Duration // a chunk comes
		want  int
	}{
		{"1 Gbit/s", 2 * time.Millisecond, mostAhead},
		{"100 Mbit/s", 21 * time.Millisecond, 24},
		{"10 Mbit/s", 210 * time.Millisecond, leastAhead},
		{"1 Mbit/s", 2100 * time.Millisecond, leastAhead},
	} {
		now := time.Time{}
		window := ahead{chunks: leastAhead, since: now}
		for range 200 {
			now = now.Add(c.every)
			window.note(now)
		}
		if window.chunks != c.want {
			t.Errorf("%s: %d chunks are asked for ahead, want %d", c.link, window.chunks, c.want)
		}
	}
}
