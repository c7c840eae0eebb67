package join

import (
	"bytes"
	"encoding/json"

	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/mls"
)

// otherKeys returns the key package secrets of this device's other requests to the same chat. Members answer the
// newest request, but may have added the device with the key package of an earlier one.
func (j *join) otherKeys() (all []*mls.KeyPackageSecrets) {
	cfg, chat := j.joins.cfg, j.chat.String()
	if cfg.Restored || j.keys == nil { // a keeper has none
		return nil
	}
	// They are read from the store, because only a join's own goroutine may use its fields.
	names := []storekey.Profile{returnKeysPrefix.Of(j.chat)}
	for _, other := range j.joins.list(func(other *join) bool { return other.state().Chat == chat }) {
		names = append(names, valuePrefix.With(other.id))
	}
	for _, name := range names {
		var stored returnKeys // a join's record has the same two fields
		raw, err := cfg.Store.Value(name)
		if err != nil || json.Unmarshal(raw, &stored) != nil {
			continue // without the right secrets, the device enters by an external commit
		}
		if stored.Device != cfg.Profile.Device.String() || bytes.Equal(stored.Keys, j.secrets) {
			continue
		}
		if keys, err := mls.ParseKeyPackageSecrets(stored.Keys); err == nil {
			all = append(all, keys)
		}
	}
	return all
}
