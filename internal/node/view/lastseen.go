package view

import (
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

const (
	// valueSeen is the profile's value with the times when other devices were online.
	valueSeen = "last seen"
	// saveSeen is how often that is written, in milliseconds: a crash loses no more.
	saveSeen = 5 * 60_000
	// maxSeen bounds the devices that are remembered: the latest ones.
	maxSeen = 10_000
)

// lastSeen remembers when each other device was last online. One record serves all chats
// that the device is in.
type lastSeen struct {
	store Store
	log   *slog.Logger

	mu      sync.Mutex        // guards what follows
	at      map[string]int64  // Unix ms, by device
	online  map[string]bool   // as the last view had them
	unseen  map[string]uint64 // by account: the highest of all chats; odd: its person asks not to be noted
	savedAt int64             // Mono ms
}

// openLastSeen loads the record.
func openLastSeen(store Store, log *slog.Logger, now demes.Now) (*lastSeen, error) {
	s := &lastSeen{store: store, log: log, at: map[string]int64{}, online: map[string]bool{}, unseen: map[string]uint64{}, savedAt: now.Mono}
	return s, readValue(store, log, valueSeen, &s.at)
}

// look notes which members of a chat are online, and adds to the view when the others were.
func (s *lastSeen) look(now demes.Now, c *chat.Chat, v *demes.ChatView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range v.Members {
		m := &v.Members[i]
		if m.Device == v.Me {
			continue
		}
		if s.isUnseen(c, m) {
			s.forget(m.Device)
			continue
		}
		if m.Online || s.online[m.Device] { // online, or it has just left
			s.at[m.Device] = now.Wall
		}
		if m.Online {
			s.online[m.Device] = true
			continue
		}
		delete(s.online, m.Device)
		m.LastSeen = timeOf(s.at[m.Device])
	}
	if now.Mono-s.savedAt >= saveSeen {
		s.savedAt = now.Mono
		s.save()
	}
}

// isUnseen reports whether another person asks not to be shown as last seen. s.mu is held.
func (s *lastSeen) isUnseen(c *chat.Chat, m *demes.MemberView) bool {
	d, _ := demes.ParseDeviceID(m.Device) // the chat wrote it
	if number := c.Reads().UnseenOf(d); number > s.unseen[m.Account] && !c.Roster().IsMine(d) {
		s.unseen[m.Account] = number
	}
	return s.unseen[m.Account]%2 == 1
}

// forget drops what was noted of a device. s.mu is held.
func (s *lastSeen) forget(device string) {
	delete(s.online, device)
	if _, noted := s.at[device]; noted {
		delete(s.at, device)
		s.save()
	}
}

// of returns when a device was last online; nil if never.
func (s *lastSeen) of(device demes.DeviceID) *time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return timeOf(s.at[device.String()])
}

// timeOf converts Unix milliseconds, of which 0 means never.
func timeOf(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	at := time.UnixMilli(ms).UTC()
	return &at
}

// save writes the record. s.mu is held.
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

// close saves that whoever is online was so until now.
func (s *lastSeen) close(now demes.Now) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for device := range s.online {
		s.at[device] = now.Wall
	}
	s.save()
}
