package portmap

import (
	"net/netip"
	"sync"
	"time"
)

var pcpGroups = groups{netip.MustParseAddrPort("224.0.0.1:5350"), netip.MustParseAddrPort("[ff02::1]:5350")}

// epoch follows the seconds that a PCP or NAT-PMP router counts. It starts anew when it loses
// its mappings or its address.
type epoch struct {
	mu      sync.Mutex
	seconds int64
	at      time.Time // when the router said so; zero: it has not
	resets  int
}

// see takes the count from an answer, and compares it with this computer's clock (RFC 6887, 8.5).
func (e *epoch) see(seconds uint32, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	ours, theirs := int64(now.Sub(e.at)/time.Second), int64(seconds)-e.seconds
	if !e.at.IsZero() && (theirs < -1 || ours+2 < theirs-theirs/16 || theirs+2 < ours-ours/16) {
		e.resets++
	}
	e.seconds, e.at = int64(seconds), now
}

// count says how often the router has started anew, or announced something.
func (e *epoch) count() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.resets
}

// listen hears the announcements of a restart or a new address (RFC 6886, 3.2.1; RFC 6887,
// 14.1.3). Each counts as a reset, because the seconds miss one that closely follows another.
func (e *epoch) listen(r route, heard func()) (stop func()) {
	return r.hear(pcpGroups, func(packet []byte) {
		if len(packet) >= 2 && packet[1] == answerBit {
			e.mu.Lock()
			e.resets++
			e.mu.Unlock()
			heard()
		}
	})
}
