package node

import (
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/profile"
)

const (
	// valueKeeper marks the profile of a keeper. Otherwise the node would become a member,
	// with keys, if it was once started without the flag.
	valueKeeper = "keeper"
	// maxKept bounds the chats of a keeper. With what a chat may store, that is 4 GiB.
	maxKept = 32
)

// Role is what a new profile becomes. The zero Role is a member with its user's name.
type Role struct {
	Name   string
	Keeper bool
}

// takeRole gives a new profile its role, and returns its name. Any other profile stays what it
// is. The mark is stored before the account, so that a crash between the two leaves no member.
func (n *Node) takeRole(role Role) (name string, err error) {
	if err := profile.CheckRestore(n.store); err != nil || role == (Role{}) {
		return "", err
	}
	switch err = profile.CheckEmpty(n.store); {
	case errors.Is(err, &demes.Error{Code: demes.CodeProfileExists}):
		return "", nil
	case err == nil && role.Keeper:
		err = n.store.SetValue(valueKeeper, []byte{1})
	}
	return role.Name, err
}

// openKeeper reports whether this profile is a keeper's. wanted makes a new profile one.
func (n *Node) openKeeper(wanted bool) (bool, error) {
	marked, err := n.store.Value(valueKeeper)
	if err != nil || len(marked) > 0 || !wanted {
		return len(marked) > 0, err
	}
	if len(n.runners()) > 0 {
		return false, demes.Problem(demes.CodeNotAllowed, "This profile has chats already, as a member", "Give the keeper a profile of its own: demes run --keeper --profile keeper")
	}
	return true, n.store.SetValue(valueKeeper, []byte{1})
}
