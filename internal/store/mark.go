package store

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"

	"github.com/demes-chat/demes/internal/platform/atomicfile"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/storekey"
)

// The mark is a random token, renewed at every start, that detects a restored or copied database. It is stored in
// a file beside the database, and the database stores its hash: a database that was restored without the file, or
// copied to another folder, does not recognize the mark that it finds. The database is updated first, and also
// retains the hash of the mark that is still in the file, because the program may stop between the two writes.

// Names of profile values.
var (
	// hash of the mark, then of the one before it
	markValue = storekey.NewProfile("mark", storekey.OfDevice, storekey.KeptOnRestore)
	// set to a new random id each time the database is found restored
	RestoredValue = storekey.NewProfile("restored", storekey.OfDevice, storekey.KeptOnRestore)
)

// copyIDSize is the size of the id in RestoredValue, in bytes.
const copyIDSize = 8

// detectRestore reports whether the database was restored from a backup or copied. It compares a random token in a
// file beside the database with the hash stored in the database, and then renews both. A restore detected at an
// earlier start is reported too.
func (p *profile) detectRestore(c *conn) (restored bool, err error) {
	there, err := atomicfile.Read(p.file(markFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read mark: %w", err)
	}
	known, err := c.profileValue(markValue)
	if err != nil && !errors.Is(err, errDamaged) {
		return false, fmt.Errorf("read mark: %w", err)
	}
	next := []byte(hex.EncodeToString(randomBytes(sha256.Size)) + "\n")
	if !p.initialized && known == nil && err == nil {
		// First start. The file is written first: a mark that no database knows yet is ignored, so an interruption cannot
		// look like a restore.
		if err := p.writeMark(next); err != nil {
			return false, err
		}
		return false, wrap("note mark", c.storeMark(next, next, false))
	}
	if err := c.storeMark(next, there, !isKnownMark(known, there)); err != nil {
		return false, fmt.Errorf("note mark: %w", err)
	}
	if err := p.writeMark(next); err != nil {
		return false, err
	}
	noted, err := c.profileValue(RestoredValue)
	if errors.Is(err, errDamaged) {
		return true, nil
	}
	if len(noted) == copyIDSize { // earlier releases stored one byte
		p.copyID = hex.EncodeToString(noted)
	}
	return len(noted) > 0, err
}

// writeMark writes a random token to a file beside the database. The next start checks the token against the
// database, to detect a restored or copied database.
func (p *profile) writeMark(mark []byte) error {
	return wrap("write mark", datadir.WriteFile(p.dir, markFile, mark))
}

// isKnownMark reports whether the database recognizes mark, the random token that detects a restore from backup.
// known holds the concatenated SHA-256 hashes of the valid tokens. An empty mark never matches.
func isKnownMark(known, mark []byte) bool {
	hash := sha256.Sum256(mark)
	for len(known) >= len(hash) {
		if bytes.Equal(known[:len(hash)], hash[:]) {
			return len(mark) > 0
		}
		known = known[len(hash):]
	}
	return false
}

// storeMark saves the hashes of the old and new marks in the database. A mark is a random token, kept in a
// separate file, that lets the next start detect a database restored from backup. If restored is true, storeMark
// also records that such a restore was detected.
func (c *conn) storeMark(newToken, oldToken []byte, restored bool) error {
	// At the next start, the token file beside the database must hold one of these tokens. oldToken is in that file
	// now, and newToken is about to replace it.
	current, previous := sha256.Sum256(newToken), sha256.Sum256(oldToken)
	return c.transact("BEGIN IMMEDIATE", func() error {
		if restored {
			// Each detected restore gets a new random id.
			if err := c.setProfileValue(RestoredValue, randomBytes(copyIDSize)); err != nil {
				return err
			}
		}
		return c.setProfileValue(markValue, append(current[:], previous[:]...))
	})
}

func randomBytes(size int) []byte {
	out := make([]byte, size)
	rand.Read(out) // never fails: it crashes the program instead
	return out
}
