package outreach

import (
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
)

// valueSettings is the profile's value with what the user has chosen: a demes.NetworkChange as JSON.
const valueSettings = "network settings"

// Values keeps small values from one start to the next.
type Values interface {
	// Value returns nil for a name that has none.
	Value(name string) ([]byte, error)
	SetValue(name string, data []byte) error
}

// NoValues keeps nothing.
type NoValues struct{}

func (NoValues) Value(string) ([]byte, error)  { return nil, nil }
func (NoValues) SetValue(string, []byte) error { return nil }

// Settings says whom the node may ask: what the user has chosen, unless a flag rules it out.
type Settings struct {
	values              Values
	dhtFixed, portFixed bool

	mu        sync.Mutex // one change at a time
	dht, port atomic.Bool
}

// OpenSettings reads the user's choice. If that cannot be read it may have been a no, and
// nobody is asked.
func OpenSettings(values Values, hasDHT, mayMapPorts bool) *Settings {
	s := &Settings{values: values, dhtFixed: !hasDHT, portFixed: !mayMapPorts}
	var chosen demes.NetworkChange
	raw, err := s.values.Value(valueSettings)
	if err == nil && (raw == nil || json.Unmarshal(raw, &chosen) == nil) {
		s.dht.Store(chosen.DHT == nil || *chosen.DHT)
		s.port.Store(chosen.PortMapping == nil || *chosen.PortMapping)
	}
	return s
}

// Get returns what holds now.
func (s *Settings) Get() demes.NetworkSettings {
	return demes.NetworkSettings{
		DHT: s.dht.Load() && !s.dhtFixed, DHTFixed: s.dhtFixed,
		PortMapping: s.port.Load() && !s.portFixed, PortMappingFixed: s.portFixed,
	}
}

// Change keeps the user's choice.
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
	if err := s.values.SetValue(valueSettings, raw); err != nil {
		return fmt.Errorf("keep network settings: %w", err)
	}
	s.dht.Store(*c.DHT)
	s.port.Store(*c.PortMapping)
	return nil
}
