package wire

import (
	"errors"

	"github.com/demes-chat/demes"
)

// ErrFirstRelease means that a chat is still as the first release left it. Nobody can enter it until
// its members have updated (docs/compatibility.md).
var ErrFirstRelease = errors.New("the chat is still that of the first release")

// IsFirstWelcome reports whether an encoded JoinAnswer is a welcome by the first release. Its Base
// has the found event in the field that is now the tree's.
func IsFirstWelcome(answer []byte) bool {
	const answerBase, baseFound = 4, 4
	found := &Event{}
	if Unmarshal(MessageIn(MessageIn(answer, answerBase), baseFound), found) != nil {
		return false
	}
	e, err := ReadEvent(found)
	return err == nil && e.Kind == demes.KindFound
}
