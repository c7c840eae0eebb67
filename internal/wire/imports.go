package wire

import (
	"bytes"

	"github.com/demes-chat/demes"
)

// IsImport reports whether a stored content is a message that shares an imported chat
// (spec/formats.md#imported-chats).
func IsImport(plain []byte) bool {
	if !bytes.Contains(plain, []byte(demes.ImportType)) { // spares decoding all other messages
		return false
	}
	files := FilesIn(plain)
	return len(files) == 1 && files[0].GetType() == demes.ImportType
}
