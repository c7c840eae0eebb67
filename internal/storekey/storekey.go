// Package storekey declares the keys of small stored values, each with what happens to its value.
//
// The package that owns a value declares its key once, in a package-level variable. The store takes only keys.
// Backups, restores and rejoins follow the declarations, and have no lists of their own.
//
//	declared by       written with           deleted
//	NewChat           the chat's turn        with the chat
//	NewPerChat        Store.SetValue         with the chat
//	NewProfile        Store.SetValue         by its owner
//
// A name is part of the storage format: never change or reuse one. A stored name that nobody declares is of
// another release. It stays on the disk, and enters no backup.
package storekey

import (
	"fmt"
	"slices"
	"strings"
)

// Backup says which files have a copy of a value. Restoring such a file writes the value back.
type Backup uint8

const (
	// NotInBackup is for secrets, and for what makes sense only on the device that wrote it.
	NotInBackup Backup = 1 << iota
	// InBackup copies the value into backups.
	InBackup
	// InExport copies a value of the profile into the exported account, which every backup contains. It is for the
	// user's settings. The oldest of them are InBackup too, where old backups have them.
	InExport
	// SavedByOwner says that the owner's own code puts the data into exports or backups, in another form.
	SavedByOwner
)

// declaration is that of one name, or of all names with a prefix.
type declaration struct {
	name      string
	isPrefix  bool
	isPerChat bool
	backup    Backup
	rejoin    Rejoin
	restore   Restore
}

func (d declaration) covers(name string) bool {
	return name == d.name || d.isPrefix && strings.HasPrefix(name, d.name)
}

// registry has the declarations for one table of the store. It changes only while packages are initialized.
type registry []declaration

var chatKeys, profileKeys registry

// add panics if a name would have two declarations.
func (r *registry) add(d declaration) {
	for _, other := range *r {
		if other.covers(d.name) || d.covers(other.name) {
			panic(fmt.Sprintf("storekey: %q overlaps with %q", d.name, other.name))
		}
	}
	*r = append(*r, d)
}

// find returns the declaration of a name, or zero.
func (r *registry) find(name string) declaration {
	for _, d := range *r {
		if d.covers(name) {
			return d
		}
	}
	return declaration{}
}

// Declarations describes all declarations of the program, one on each line, sorted.
func Declarations() string {
	var lines []string
	for table, keys := range map[string]registry{"chat": chatKeys, "profile": profileKeys} {
		for _, d := range keys {
			lines = append(lines, table+" "+d.describe()+"\n")
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func (d declaration) describe() string {
	var words []string
	for word, applies := range map[string]bool{
		"Prefix": d.isPrefix && !d.isPerChat, "PerChat": d.isPerChat,
		"NotInBackup": d.backup&NotInBackup != 0, "InBackup": d.backup&InBackup != 0,
		"InExport": d.backup&InExport != 0, "SavedByOwner": d.backup&SavedByOwner != 0,
		"KeptOnRejoin": d.rejoin == KeptOnRejoin, "DeletedOnRejoin": d.rejoin == DeletedOnRejoin,
		"KeptOnRestore": d.restore == KeptOnRestore, "DeletedOnRestore": d.restore == DeletedOnRestore,
	} {
		if applies {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return fmt.Sprintf("%q %s", d.name, strings.Join(words, " "))
}
