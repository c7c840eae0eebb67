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
		{"1 Gbit/s", 2 * time.Millisecond, maxPipelined},
		{"100 Mbit/s", 21 * time.Millisecond, 24},
		{"10 Mbit/s", 210 * time.Millisecond, minPipelined},
		{"1 Mbit/s", 2100 * time.Millisecond, minPipelined},
	} {
		now := time.Time{}
		window := requestWindow{chunks: minPipelined, since: now}
		for range 200 {
			now = now.Add(c.every)
			window.recordChunk(now)
		}
		if window.chunks != c.want {
			t.Errorf("%s: %d chunks are asked for ahead, want %d", c.link, window.chunks, c.want)
		}
	}
}
