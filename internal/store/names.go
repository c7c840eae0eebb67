package store

import "github.com/demes-chat/demes/internal/storekey"

// ValueNames returns the sorted keys of the profile's key-value table.
func (s *Store) ValueNames() (names []storekey.Profile, err error) {
	err = s.read("list profile values", func(c *conn) error {
		return c.each(sqlProfileNames, func(r row) error {
			names = append(names, storekey.StoredProfile(r.ColumnText(0)))
			return nil
		})
	})
	return names, err
}

const sqlProfileNames = `SELECT name FROM profile ORDER BY name`
