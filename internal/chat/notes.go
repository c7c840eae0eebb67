package chat

import (
	"bytes"

	"github.com/demes-chat/demes"
)

// NotesNonce returns the MLS group ID for a new notes-to-self chat. It embeds a hash of the account in the given
// random bytes, so that the account's devices can recognize the chat (spec/members.md#notes-to-self).
func NotesNonce(random [16]byte, account demes.AccountID) [16]byte {
	// Keep the first half of the random bytes, and replace the rest with a hash.
	mark := demes.Sum([]byte("demes notes v1"), account[:], random[:8])
	copy(random[8:], mark[:])
	return random
}

// IsNotes reports whether this is the user's notes-to-self chat, and no other person is or was in it.
func (c *Chat) IsNotes() bool {
	f := c.facts.State()
	if f.Group == nil || len(f.Group.ID()) != 16 {
		return false
	}
	if marked := NotesNonce([16]byte(f.Group.ID()), c.roster.PersonOf(c.facts.Self())); !bytes.Equal(marked[:], f.Group.ID()) {
		return false
	}
	for d := range f.Members {
		if !c.roster.IsMine(d) {
			return false
		}
	}
	return len(formerPeople(c)) == 0
}
