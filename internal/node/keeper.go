package node

import (
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueKeeper marks the profile of a keeper. Otherwise the node would become a member,
// with keys, if it was once started without the flag.
var valueKeeper = storekey.NewProfile("keeper", storekey.OfDevice, storekey.KeptOnRestore)

// maxKeeperChats limits the chats of a keeper that is no server. At each chat's storage limit, that is 4 GiB.
const maxKeeperChats = 32

// Role is the initial role of a new profile. The zero Role is a member with its user's name.
type Role struct {
	Name   string
	Keeper bool
}

// initRole sets up a new profile as a member or a storage-only peer, and returns its initial display name. For an
// existing profile it does nothing and returns "". The storage-only flag is persisted before the account, so that
// a crash in between cannot create a member.
func (n *Node) initRole(role Role) (name string, err error) {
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

// openKeeper reports whether this profile is a keeper: a peer that stores chats but cannot read them. If wanted is
// true, it first turns the profile into a keeper, which fails if the profile is a member of any chat.
func (n *Node) openKeeper(wanted bool) (bool, error) {
	marked, err := n.store.Value(valueKeeper)
	isMember := err == nil && len(marked) == 0 && !wanted
	if isMember && n.server != nil {
		return false, errServerNeedsKeeper
	}
	if err != nil || len(marked) > 0 || !wanted {
		return len(marked) > 0, err
	}
	if len(n.runners()) > 0 {
		return false, demes.Problem(demes.CodeNotAllowed, "This profile has chats already, as a member", "Give the server a profile of its own: demes run --keeper --profile keeper")
	}
	return true, n.store.SetValue(valueKeeper, []byte{1})
}

// IsKeeper reports whether this node stores its chats without their keys.
func (n *Node) IsKeeper() bool { return n.keeper }
