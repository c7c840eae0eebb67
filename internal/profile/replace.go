package profile

import (
	"encoding/json"
	"fmt"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/netsettings"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueReplace names the write-ahead record, in JSON, of an account that is replacing the profile's current one.
// After a crash, the next start completes the replacement.
var valueReplace = storekey.NewProfile("replace", storekey.OfDevice, storekey.KeptOnRestore)

// Draft is an in-memory set of profile values, used to stage an account before it is installed. It implements
// Values.
type Draft map[storekey.Profile][]byte

// Value returns the staged value with the given name, or nil. It never fails.
func (d Draft) Value(name storekey.Profile) ([]byte, error) { return d[name], nil }

// SetValue stages a value under the given name. It never fails.
func (d Draft) SetValue(name storekey.Profile, data []byte) error {
	d[name] = data
	return nil
}

// Replace schedules the profile's account to be replaced at the next start, by persisting the new account in a
// write-ahead record. The caller must ensure that the old account was never used.
func Replace(values Values, by Draft) error {
	next := Draft{}
	maps.Copy(next, by)
	for _, name := range storekey.AllDeletedOnRestore() {
		next[name] = by[name]
	}
	if here, err := values.Value(netsettings.Key); err != nil {
		return err
	} else if len(here) > 0 {
		next[netsettings.Key] = netsettings.Stricter(here, by[netsettings.Key])
	}
	raw, err := json.Marshal(next)
	if err != nil {
		return err
	}
	return values.SetValue(valueReplace, raw)
}

// install writes an account into an empty profile. fill supplies the account's key-value pairs. It is crash-safe:
// once the first write has succeeded, a restart completes the rest.
func install(values Values, fill func(Draft) error) error {
	if draft, isDraft := values.(Draft); isDraft {
		return fill(draft)
	}
	draft := Draft{}
	if err := fill(draft); err != nil {
		return err
	}
	if err := Replace(values, draft); err != nil {
		return err
	}
	return redo(values, valueReplace)
}

// redo replays the named write-ahead record, if it exists, and then deletes it. The record is a JSON map of the
// key-value pairs to store.
func redo(values Values, record storekey.Profile) error {
	raw, err := values.Value(record)
	if err != nil || len(raw) == 0 {
		return err
	}
	next := Draft{}
	if err := json.Unmarshal(raw, &next); err != nil {
		return fmt.Errorf("read the record %q: %w", record, err)
	}
	for name, data := range next {
		if err := values.SetValue(name, data); err != nil {
			return err
		}
	}
	return values.SetValue(record, nil)
}

// valueRestoreBegun names the flag that is set from the start of a restore until it succeeds or fails.
var valueRestoreBegun = storekey.NewProfile("restore begun", storekey.OfDevice, storekey.DeletedOnRestore)

// BeginRestore persists a flag that a backup is being restored, so that an interruption can be detected. Replace
// or EndRestore clears it.
func BeginRestore(values Values) error { return values.SetValue(valueRestoreBegun, []byte{1}) }

// EndRestore clears the restore-in-progress flag, so that the user is not warned of an interrupted restore.
func EndRestore(values Values) error { return values.SetValue(valueRestoreBegun, nil) }

// CheckRestore returns a user-facing error if restoring a backup was interrupted before the account was installed.
// Without this check, opening the profile would create a new account.
func CheckRestore(values Values) error {
	begun, err := values.Value(valueRestoreBegun)
	if err != nil || len(begun) == 0 || CheckEmpty(values) != nil {
		return err
	}
	return demes.Problem(demes.CodeWrongPhase, "Restoring your backup was cut short",
		"Repeat demes account import with the same profile. To start with a new account instead, delete the data folder of this profile.")
}
