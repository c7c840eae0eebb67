package session

import (
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// Store returns the stored log. The first error in reading it ends the chat, whatever the reader makes
// of it: see Output.Err. So a part may go on as if there were nothing, and none of that gets out.
func (fs *Facts) Store() journal.Log { return fs.store }

// Err returns the first error in reading the store.
func (fs *Facts) Err() error { return fs.store.err }

// checkedLog remembers the first error of a log.
type checkedLog struct {
	log journal.Log
	err error
}

// ErrStore marks an error in reading the store.
var ErrStore = errors.New("read the store")

func (l *checkedLog) check(err error) error {
	if err != nil && l.err == nil {
		l.err = fmt.Errorf("%w: %w", ErrStore, err)
	}
	return err
}

func (l *checkedLog) Settled(chat demes.ChatID, from uint64, maxBytes int) ([]journal.Entry, error) {
	entries, err := l.log.Settled(chat, from, maxBytes)
	return entries, l.check(err)
}

func (l *checkedLog) From(chat demes.ChatID, from uint64, limit int) ([]journal.Entry, error) {
	entries, err := l.log.From(chat, from, limit)
	return entries, l.check(err)
}

func (l *checkedLog) Event(chat demes.ChatID, event demes.EventID) (journal.Entry, bool, error) {
	entry, ok, err := l.log.Event(chat, event)
	return entry, ok, l.check(err)
}

func (l *checkedLog) Expiring(chat demes.ChatID, untilMs int64, limit int) ([]demes.EventID, int64, error) {
	ids, next, err := l.log.Expiring(chat, untilMs, limit)
	return ids, next, l.check(err)
}

func (l *checkedLog) Amends(chat demes.ChatID, targets []demes.EventID) ([]journal.Entry, error) {
	entries, err := l.log.Amends(chat, targets)
	return entries, l.check(err)
}
