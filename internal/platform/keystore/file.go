package keystore

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

// KeyFile keeps the key in the profile's folder, in the file "key" of mode 0600,
// as hexadecimal digits. It protects copies of the database that were made
// without it (a backup of that file alone, a disk sector that went astray), and
// nothing else: whoever can read the folder can read the chats.
type KeyFile struct{}

// Key implements KeySource.
func (KeyFile) Key(dir string, create bool) ([]byte, error) {
	path := filepath.Join(dir, keyFile)
	text, err := atomicfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		if !create {
			return nil, fmt.Errorf("%s: %w", path, ErrNoKey)
		}
		return makeKeyFile(dir)
	}
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, err
	}
	key, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(key) != KeySize {
		return nil, datadir.Damaged(demes.Wordsf("the key file %s does not hold a key", path), nil)
	}
	return key, nil
}

func makeKeyFile(dir string) ([]byte, error) {
	key := randomKey()
	return key, writeKeyFile(dir, key)
}

func writeKeyFile(dir string, key []byte) error {
	return wrap("make key file", datadir.WriteFile(dir, keyFile, []byte(hex.EncodeToString(key)+"\n")))
}

// removeKeyFile removes the key file if it holds this key. One that holds another
// is not touched: nobody knows what it opens.
func removeKeyFile(dir string, key []byte) error {
	held, err := KeyFile{}.Key(dir, false)
	if err != nil || !bytes.Equal(held, key) {
		return nil
	}
	return wrap("remove the key file", datadir.Erase(dir, keyFile))
}
