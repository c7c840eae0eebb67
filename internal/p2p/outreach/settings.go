package outreach

import (
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/netsettings"
	"github.com/demes-chat/demes/internal/storekey"
)

// Values persists small named values across restarts.
type Values interface {
	// Value returns the stored value, or nil if there is none.
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// NoValues is a Values that persists nothing.
type NoValues struct{}

func (NoValues) Value(storekey.Profile) ([]byte, error)  { return nil, nil }
func (NoValues) SetValue(storekey.Profile, []byte) error { return nil }

// Settings holds whether the DHT and port mapping are enabled: the user's choice, unless a flag disables them.
type Settings struct {
	values              Values
	dhtFixed, portFixed bool

	mu        sync.Mutex // serializes Change
	dht, port atomic.Bool
}

// OpenSettings loads the user's DHT and port mapping settings; both default to enabled. If the stored value is
// unreadable, both are disabled, since the user may have opted out.
func OpenSettings(values Values, hasDHT, mayMapPorts bool) *Settings {
	s := &Settings{values: values, dhtFixed: !hasDHT, portFixed: !mayMapPorts}
	var chosen demes.NetworkChange
	raw, err := s.values.Value(netsettings.Key)
	if err == nil && (raw == nil || json.Unmarshal(raw, &chosen) == nil) {
		s.dht.Store(chosen.DHT == nil || *chosen.DHT)
		s.port.Store(chosen.PortMapping == nil || *chosen.PortMapping)
	}
	return s
}

// Get returns whether the DHT and port mapping are enabled. That is the user's choice, unless a command-line flag
// disables the feature.
func (s *Settings) Get() demes.NetworkSettings {
	return demes.NetworkSettings{
		DHT: s.dht.Load() && !s.dhtFixed, DHTFixed: s.dhtFixed,
		PortMapping: s.port.Load() && !s.portFixed, PortMappingFixed: s.portFixed,
	}
}

// Change persists and applies the DHT and port mapping settings that are non-nil in c. It refuses to enable a
// feature that a command-line flag has disabled.
func (s *Settings) Change(c demes.NetworkChange) error {
	switch {
	case s.dhtFixed && c.DHT != nil && *c.DHT:
		return demes.Problem(demes.CodeNotAllowed, "This node was started without the BitTorrent network",
			"Nothing was changed. Start it without --no-dht and --loopback.")
	case s.portFixed && c.PortMapping != nil && *c.PortMapping:
		return demes.Problem(demes.CodeNotAllowed, "This node was started without port mapping",
			"Nothing was changed. Start it without --no-port-mapping, --public and --loopback.")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.DHT == nil {
		c.DHT = new(s.dht.Load())
	}
	if c.PortMapping == nil {
		c.PortMapping = new(s.port.Load())
	}
	raw, _ := json.Marshal(c) // never fails
	if err := s.values.SetValue(netsettings.Key, raw); err != nil {
		return fmt.Errorf("keep network settings: %w", err)
	}
	s.dht.Store(*c.DHT)
	s.port.Store(*c.PortMapping)
	return nil
}
