package servers

import (
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueKeeper marks the profile of a keeper. Otherwise the node would become a member,
// with keys, if it was once started without the flag.
var valueKeeper = storekey.NewProfile("keeper", storekey.OfDevice, storekey.KeptOnRestore)

var errServerNeedsKeeper = demes.Problem(demes.CodeNotAllowed, "This profile is a member, and cannot be a server",
	"Give the server a profile of its own: demes serve --profile server --web NAME")

// Role is the initial role of a new profile. The zero Role is a member with its user's name.
type Role struct {
	Name   string
	Keeper bool
}

// InitRole sets up a new profile as a member or a storage-only peer, and returns its initial display name. For an
// existing profile it does nothing and returns "". The storage-only flag is persisted before the account, so that
// a crash in between cannot create a member.
func InitRole(store journal.Store, role Role) (name string, err error) {
	if err := profile.CheckRestore(store); err != nil || role == (Role{}) {
		return "", err
	}
	switch err = profile.CheckEmpty(store); {
	case errors.Is(err, &demes.Error{Code: demes.CodeProfileExists}):
		return "", nil
	case err == nil && role.Keeper:
		err = store.SetValue(valueKeeper, []byte{1})
	}
	return role.Name, err
}

// OpenKeeper reports whether a profile is a keeper: a peer that stores chats but cannot read them. If wanted is true, it
// first turns the profile into a keeper, which fails if the profile is a member of any chat.
func OpenKeeper(store journal.Store, wanted, isServer bool) (bool, error) {
	marked, err := store.Value(valueKeeper)
	isMember := err == nil && len(marked) == 0 && !wanted
	if isMember && isServer {
		return false, errServerNeedsKeeper
	}
	if err != nil || len(marked) > 0 || !wanted {
		return len(marked) > 0, err
	}
	hasChats, err := runner.HasStoredChats(store)
	if err != nil {
		return false, err
	}
	if hasChats {
		return false, demes.Problem(demes.CodeNotAllowed, "This profile has chats already, as a member", "Give the server a profile of its own: demes run --keeper --profile keeper")
	}
	return true, store.SetValue(valueKeeper, []byte{1})
}
