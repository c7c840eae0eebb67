package view

import (
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueSeen names the profile value that holds the times when other devices were last online.
var valueSeen = storekey.NewProfile("last seen", storekey.OfDevice, storekey.KeptOnRestore)

const (
	// seenSaveInterval is how often the times are persisted, in milliseconds, which bounds what a crash loses.
	seenSaveInterval = 5 * 60_000
	// maxSeen limits the devices remembered; the most recently seen are retained.
	maxSeen = 10_000
)

// lastSeen remembers when each other device was last online. One record serves all chats
// that the device is in.
type lastSeen struct {
	store Store
	log   *slog.Logger

	mu      sync.Mutex        // guards what follows
	at      map[string]int64  // Unix ms, by device
	online  map[string]bool   // as of the last view
	unseen  map[string]uint64 // each account's highest privacy toggle across all chats; odd means do not record
	savedAt int64             // Mono ms
}

// openLastSeen loads the persisted last-seen times of other devices.
func openLastSeen(store Store, log *slog.Logger, now demes.Now) (*lastSeen, error) {
	s := &lastSeen{store: store, log: log, at: map[string]int64{}, online: map[string]bool{}, unseen: map[string]uint64{}, savedAt: now.Mono}
	return s, readValue(store, log, valueSeen, &s.at)
}

// observe records the current time as the last-seen time of the chat's online members. For each offline member in
// v, it fills in the LastSeen field. It also persists the times periodically.
func (s *lastSeen) observe(now demes.Now, c *chat.Chat, v *demes.ChatView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range v.Members {
		m := &v.Members[i]
		if m.Device == v.Me {
			continue
		}
		if s.hidesLastSeen(c, m) {
			s.forget(m.Device)
			hideElectionTimes(now, v.HostChanges, m.Device)
			continue
		}
		if m.Online || s.online[m.Device] { // online, or just disconnected
			s.at[m.Device] = now.Wall
		}
		if m.Online {
			s.online[m.Device] = true
			continue
		}
		delete(s.online, m.Device)
		m.LastSeen = timeOf(s.at[m.Device])
	}
	if now.Mono-s.savedAt >= seenSaveInterval {
		s.savedAt = now.Mono
		s.save()
	}
}

// electionNewsAge is how long an election keeps its time in any case, so that a UI can announce it.
const electionNewsAge = time.Minute

// hideElectionTimes removes the times at which a device took or lost the host's role, except at the chat's start.
func hideElectionTimes(now demes.Now, changes []demes.HostChangeView, device string) {
	for i := range changes {
		change := &changes[i]
		isInvolved := change.Host.Device == device || change.Previous != nil && change.Previous.Device == device
		if !isInvolved || change.Cause == demes.CauseStarted {
			continue
		}
		change.TimeHidden = true
		if time.UnixMilli(now.Wall).Sub(change.At) > electionNewsAge {
			change.At, change.AfterPosition = time.Time{}, 0
		}
	}
}

// hidesLastSeen reports whether the member's account has opted out of last-seen times. s.mu must be held.
func (s *lastSeen) hidesLastSeen(c *chat.Chat, m *demes.MemberView) bool {
	d, _ := demes.ParseDeviceID(m.Device) // the chat wrote it
	if number := c.Reads().UnseenOf(d); number > s.unseen[m.Account] && !c.Roster().IsMine(d) {
		s.unseen[m.Account] = number
	}
	return s.unseen[m.Account]%2 == 1
}

// forget deletes a device's last-seen time from memory and the store. s.mu must be held.
func (s *lastSeen) forget(device string) {
	delete(s.online, device)
	if _, noted := s.at[device]; noted {
		delete(s.at, device)
		s.save()
	}
}

// of returns the time at which a device was last online; nil if never.
func (s *lastSeen) of(device demes.DeviceID) *time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return timeOf(s.at[device.String()])
}

// timeOf converts Unix milliseconds to a UTC time. It returns nil for 0, which means never.
func timeOf(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	at := time.UnixMilli(ms).UTC()
	return &at
}

// save persists the last-seen times, evicting the oldest beyond maxSeen. Errors are logged. s.mu must be held.
func (s *lastSeen) save() {
	if extra := len(s.at) - maxSeen; extra > 0 {
		oldest := make([]string, 0, len(s.at))
		for device := range s.at {
			oldest = append(oldest, device)
		}
		slices.SortFunc(oldest, func(a, b string) int { return int(s.at[a] - s.at[b]) })
		for _, device := range oldest[:extra] {
			delete(s.at, device)
		}
	}
	raw, err := json.Marshal(s.at)
	if err == nil {
		err = s.store.SetValue(valueSeen, raw)
	}
	if err != nil {
		s.log.Warn("when others were online cannot be stored", "err", err)
	}
}

// close persists the last-seen times. Devices that are online count as seen now.
func (s *lastSeen) close(now demes.Now) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for device := range s.online {
		s.at[device] = now.Wall
	}
	s.save()
}
