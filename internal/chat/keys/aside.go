package keys

import (
	"fmt"

	"github.com/demes-chat/demes/mls"
)

// A device that is out has the keys until its removal takes effect, and again when lines merge. Contents cannot wait
// for that, because the commit may have to follow them in this device's log. So they are encrypted for a throwaway
// group that nobody else is in, and the members request the plaintext (spec/members.md#who-is-out). The same applies
// to contents that are queued before the commit that restarts the keys.

// sealingGroup returns the MLS group with which to encrypt (seal) a new message. That is the chat's group, unless
// its keys are lost or known to a device that is out.
func (k *Keys) sealingGroup() (*mls.Group, error) {
	if k.group != nil && !k.roster.OutHasKeys() {
		return k.group, nil
	}
	// Use a throwaway group that nobody else is in. The other members cannot decrypt the message, so they request its
	// plaintext.
	if k.throwaway == nil {
		aside, err := k.newGroup(k.facts.State().Suite, k.facts.State().Group.ID())
		if err != nil {
			return nil, fmt.Errorf("make keys for nobody: %w", err)
		}
		k.throwaway = aside
	}
	return k.throwaway, nil
}
