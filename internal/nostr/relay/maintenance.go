package relay

import (
	"fmt"
	"maps"
)

// DeleteChat deletes all that the relay stores of a chat. Its paths must be closed.
func (r *Relay) DeleteChat(chat string) error {
	s := r.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.db.Exec(readSchema); err != nil {
		return fmt.Errorf("delete a chat: %w", err)
	}
	for _, table := range []string{"positions", "covered", "notes"} { // the notes last, since they show what is left to do
		if err := s.each(`DELETE FROM `+table+` WHERE chat = ?`, nil, chat); err != nil {
			return fmt.Errorf("delete a chat's %s: %w", table, err)
		}
	}
	maps.DeleteFunc(s.used, func(pool Pool, _ int64) bool { return pool.Chat == chat })
	return s.db.Exec(`PRAGMA wal_checkpoint(TRUNCATE)`)
}

// CopyTo writes a consistent copy of the database into a new file. Other calls wait meanwhile.
func (r *Relay) CopyTo(file string) error {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	if err := r.store.each(`VACUUM INTO ?`, nil, file); err != nil {
		return fmt.Errorf("copy the notes: %w", err)
	}
	return nil
}
