package wire

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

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
	if Unmarshal(bytesIn(bytesIn(answer, answerBase), baseFound), found) != nil {
		return false
	}
	e, err := ReadEvent(found)
	return err == nil && e.Kind == demes.KindFound
}

// bytesIn returns the first value of a field of an encoded message; nil if there is none.
func bytesIn(raw []byte, field protowire.Number) []byte {
	for {
		number, kind, size := protowire.ConsumeField(raw)
		if size < 0 {
			return nil
		}
		if number == field && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(raw)
			value, _ := protowire.ConsumeBytes(raw[tag:])
			return value
		}
		raw = raw[size:]
	}
}
