package profile

import (
	"encoding/json"

	"github.com/demes-chat/demes"
)

// valueNetwork is where package p2p keeps a demes.NetworkChange, as JSON.
const valueNetwork = "network settings"

// settings are the values in which other packages keep the user's choices. They go with an exported account,
// and so with a backup. A test in package backup asks of each stored value whether it belongs here.
var settings = []string{"file limit", "hide times", "notifications", valueNetwork}

// exportSettings reads them all, also those that were never chosen.
func exportSettings(values Values) (all map[string][]byte, err error) {
	all = map[string][]byte{}
	for _, name := range settings {
		if all[name], err = values.Value(name); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// importSettings stores those that were chosen. The others stay as the profile has them.
func importSettings(values Values, all map[string][]byte) error {
	for _, name := range settings {
		if len(all[name]) == 0 {
			continue
		}
		if err := values.SetValue(name, all[name]); err != nil {
			return err
		}
	}
	return nil
}

// HasSettings reports whether the file says what the user had chosen. Those of older releases do not.
func (e *Exported) HasSettings() bool { return e.content.Settings != nil }

// stricterNetwork returns network settings that allow only what both allow. What cannot be read allows nothing.
func stricterNetwork(a, b []byte) []byte {
	dht, port := true, true
	for _, raw := range [][]byte{a, b} {
		var chosen demes.NetworkChange
		readable := len(raw) == 0 || json.Unmarshal(raw, &chosen) == nil
		dht = dht && readable && (chosen.DHT == nil || *chosen.DHT)
		port = port && readable && (chosen.PortMapping == nil || *chosen.PortMapping)
	}
	raw, _ := json.Marshal(demes.NetworkChange{DHT: &dht, PortMapping: &port}) // never fails
	return raw
}
