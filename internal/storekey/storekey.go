// Package storekey is the table of what a profile stores: whose each value is, and what happens to it.
//
// The package that owns a value declares its key once, in a package-level variable. The store takes only keys.
// Backups, moves, further devices, the account file and rejoins follow the declarations, and have no lists of their own.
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

// Owner says whose a value is, and so where it travels.
type Owner uint8

const (
	// OfDevice is for secrets, and for what makes sense only on the device that wrote it. It never leaves that.
	OfDevice Owner = iota + 1
	// OfChat travels with its chat, in a backup or a move.
	OfChat
	// OfAccount is in the account's document (profile.Document), on which a person's devices agree.
	OfAccount
	// Setting is in the account's document too. A new device starts with it, and then changes it only for itself.
	Setting
)

func (o Owner) String() string {
	return [...]string{OfDevice: "OfDevice", OfChat: "OfChat", OfAccount: "OfAccount", Setting: "Setting"}[o]
}

// declaration is that of one name, or of all names with a prefix.
type declaration struct {
	name      string
	isPrefix  bool
	isPerChat bool
	owner     Owner
	rejoin    Rejoin
	restore   Restore
}

func (d declaration) covers(name string) bool {
	return name == d.name || d.isPrefix && strings.HasPrefix(name, d.name)
}

// registry has the declarations for one table of the store. It changes only while packages are initialized.
type registry []declaration

var chatKeys, profileKeys registry

// add panics if a name would have no owner, or two declarations.
func (r *registry) add(d declaration) {
	if d.owner == 0 {
		panic(fmt.Sprintf("storekey: %q has no owner", d.name))
	}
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
	for name, owner := range Tables {
		lines = append(lines, fmt.Sprintf("table %q %s\n", name, owner))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func (d declaration) describe() string {
	var words []string
	for word, applies := range map[string]bool{
		"Prefix": d.isPrefix && !d.isPerChat, "PerChat": d.isPerChat,
		"KeptOnRejoin": d.rejoin == KeptOnRejoin, "DeletedOnRejoin": d.rejoin == DeletedOnRejoin,
		"KeptOnRestore": d.restore == KeptOnRestore, "DeletedOnRestore": d.restore == DeletedOnRestore,
	} {
		if applies {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return fmt.Sprintf("%q %s %s", d.name, d.owner, strings.Join(words, " "))
}
