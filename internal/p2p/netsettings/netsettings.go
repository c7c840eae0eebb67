// Package netsettings is the stored form of the user's choice whether to ask the router and the DHT.
package netsettings

import (
	"encoding/json"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// Key holds a demes.NetworkChange as JSON. A restore merges the two choices with Stricter.
var Key = storekey.NewProfile("network settings", storekey.Setting, storekey.KeptOnRestore)

// Stricter merges two JSON-encoded network settings, enabling the DHT and port mapping only if both allow
// them. Unparsable input allows neither.
func Stricter(a, b []byte) []byte {
	dht, port := true, true
	for _, raw := range [][]byte{a, b} {
		var chosen demes.NetworkChange
		readable := len(raw) == 0 || json.Unmarshal(raw, &chosen) == nil
		allowsDHT := chosen.DHT == nil || *chosen.DHT
		allowsPortMapping := chosen.PortMapping == nil || *chosen.PortMapping
		dht = dht && readable && allowsDHT
		port = port && readable && allowsPortMapping
	}
	raw, _ := json.Marshal(demes.NetworkChange{DHT: &dht, PortMapping: &port}) // never fails
	return raw
}
