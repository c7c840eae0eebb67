package profile

import (
	"encoding/json"

	"github.com/demes-chat/demes/internal/storekey"
)

// LoadJSON decodes a value. If there is none, it leaves into as it is.
func LoadJSON(values Values, name storekey.Profile, into any) error {
	raw, err := values.Value(name)
	if err != nil || len(raw) == 0 {
		return err
	}
	return json.Unmarshal(raw, into)
}

// SaveJSON encodes a value, and persists it.
func SaveJSON(values Values, name storekey.Profile, value any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return values.SetValue(name, raw)
}
