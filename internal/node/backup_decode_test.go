package node_test

import (
	"archive/tar"
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"regexp"
	"slices"
	"testing"

	"filippo.io/age"

	"github.com/demes-chat/demes/internal/identity"
)

// passphraseIdentity opens a backup's header without package backup.
type passphraseIdentity string

func (p passphraseIdentity) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	sealed := slices.IndexFunc(stanzas, func(s *age.Stanza) bool { return s.Type == "demes-passphrase" })
	if sealed < 0 {
		return nil, age.ErrIncorrectIdentity
	}
	text, err := identity.Open(identity.PurposeBackup, string(p), stanzas[sealed].Body)
	if err != nil {
		return nil, err
	}
	key, err := age.ParseHybridIdentity(string(text))
	if err != nil {
		return nil, err
	}
	return key.Unwrap(stanzas)
}

// decodeBackup returns all names and bytes in a backup, and what they say if they are base64.
func decodeBackup(file []byte, text string) ([]byte, error) {
	plain, err := age.Decrypt(bytes.NewReader(file), passphraseIdentity(text))
	if err != nil {
		return nil, err
	}
	var all []byte
	for archive := tar.NewReader(plain); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		raw, err := io.ReadAll(archive)
		if err != nil {
			return nil, err
		}
		all = append(append(all, header.Name...), withDecoded(raw)...)
	}
}

var inBase64 = regexp.MustCompile(`"([A-Za-z0-9+/=]{8,})"`)

func withDecoded(raw []byte) []byte {
	all := bytes.Clone(raw)
	for _, match := range inBase64.FindAllSubmatch(raw, -1) {
		if inner, err := base64.StdEncoding.DecodeString(string(match[1])); err == nil {
			all = append(all, withDecoded(inner)...)
		}
	}
	return all
}

// backupFileKey returns the key under which a backup is encrypted.
func backupFileKey(t *testing.T, file []byte, text string) []byte {
	header, err := age.ExtractHeader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	key, err := age.DecryptHeader(header, passphraseIdentity(text))
	if err != nil {
		t.Fatal(err)
	}
	return key
}
