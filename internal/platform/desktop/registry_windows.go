package desktop

import (
	"errors"

	"golang.org/x/sys/windows/registry"
)

// readString returns a value of the registry, or "".
func readString(root registry.Key, path, name string) string {
	key, err := registry.OpenKey(root, path, registry.QUERY_VALUE)
	if err != nil {
		return ""
	}
	defer key.Close()
	value, kind, _ := key.GetStringValue(name)
	if kind == registry.EXPAND_SZ {
		value, _ = registry.ExpandString(value)
	}
	return value
}

// writeString sets a value of this user.
func writeString(path, name, value string) error {
	key, _, err := registry.CreateKey(registry.CURRENT_USER, path, registry.SET_VALUE)
	if err != nil {
		return err
	}
	return errors.Join(key.SetStringValue(name, value), key.Close())
}

// deleteValue deletes a value of this user, if it is there.
func deleteValue(path, name string) error {
	key, err := registry.OpenKey(registry.CURRENT_USER, path, registry.SET_VALUE)
	if err == nil {
		defer key.Close()
		err = key.DeleteValue(name)
	}
	if errors.Is(err, registry.ErrNotExist) {
		return nil
	}
	return err
}
