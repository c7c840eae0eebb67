package server

import (
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	healthPath = "/demes/health"
	// The rate limit of one address.
	healthRequestInterval, healthBurst = time.Second, 30
	// stalledAfter is the age of the last measurement at which the server counts as hung.
	stalledAfter = 5 * maxMeasureInterval
	// pushFailureLife is how long a failed push counts, since no later one may replace it.
	pushFailureLife = 24 * time.Hour
)

// serveHealth answers a monitor from the last measurement, and asks for a new one.
func (s *Server) serveHealth(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if !s.healthLimits.allow(r.RemoteAddr, healthRequestInterval, healthBurst) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, http.StatusText(http.StatusTooManyRequests), http.StatusTooManyRequests)
		return
	}
	faults := s.measured.Load().currentFaults()
	timing.Wake(s.measureSoon)
	if len(faults) > 0 {
		http.Error(w, "failing: "+strings.Join(faults, ", "), http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, "ok\n") // the client has left
}

// currentFaults returns the faults, unless the measurement is missing or too old to be trusted.
func (m *measurement) currentFaults() []string {
	if time.Since(m.at) > stalledAfter {
		return []string{"node"}
	}
	return m.faults
}

// faults returns the names of the doctor's checks that fail so badly that somebody has to act. It leaves out the way
// to this server: a monitor's request tests that, and a home router may hide it from the server itself.
func (s *Server) faults(m *measurement, storage demes.StorageView, pushes []demes.PushServiceView) []string {
	free, err := blob.FreeSpace(s.dir)
	lacksCertificate := s.certificates != nil && s.certificates.current.Load() == nil
	isFull := func(chat demes.ChatStorageView) bool { return chat.Room == demes.RoomFull }
	fails := map[string]bool{
		"database": m.hasFailedWrite(),
		"disk":     err == nil && free < blob.LowSpace,
		"files":    storage.Room == demes.RoomFull || slices.ContainsFunc(storage.Chats(), isFull),
		"mailbox":  slices.ContainsFunc(s.currentPools(), s.relay.IsOverQuota),
		"push":     slices.ContainsFunc(pushes, failsForAll),
		"tls":      lacksCertificate || m.certificateEnds != 0,
	}
	maps.DeleteFunc(fails, func(_ string, isFailing bool) bool { return !isFailing })
	return slices.Sorted(maps.Keys(fails))
}

// failsForAll reports whether a push service has lately failed, and works for no browser.
func failsForAll(service demes.PushServiceView) bool {
	return service.Working == 0 && service.Failure != nil && time.Since(service.Failure.At) < pushFailureLife
}
