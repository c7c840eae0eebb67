package profile

import "github.com/demes-chat/demes/internal/storekey"

// exportSettings loads all user settings for an account export, including empty entries for those never set.
func exportSettings(values Values) (all map[storekey.Profile][]byte, err error) {
	all = map[storekey.Profile][]byte{}
	for _, key := range storekey.AllCopied(storekey.InExport) {
		if all[key], err = values.Value(key); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// importSettings stores the non-empty user settings of an account export, and leaves the others unchanged.
func importSettings(values Values, all map[storekey.Profile][]byte) error {
	for _, key := range storekey.AllCopied(storekey.InExport) {
		if len(all[key]) == 0 {
			continue
		}
		if err := values.SetValue(key, all[key]); err != nil {
			return err
		}
	}
	return nil
}

// HasSettings reports whether the export includes the user's settings. Exports from older releases do not.
func (e *Exported) HasSettings() bool { return e.content.Settings != nil }
