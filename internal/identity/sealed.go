package identity

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
)

// A sealed file is
//
//	"DeMes sealed\n"  13 bytes
//	version           1 byte: 1
//	purpose           1 byte: what the content is
//	passes            4 bytes, big endian: argon2id's time
//	memory            4 bytes, big endian: argon2id's memory in KiB
//	lanes             1 byte: argon2id's parallelism
//	salt              16 bytes
//	nonce             12 bytes
//	content           AES-256-GCM under the derived key, with all before it as
//	                  associated data; the tag is its last 16 bytes

// Purpose says what a sealed file holds. One that was made for another purpose
// does not open.
type Purpose byte

// The purposes of sealed files.
const (
	PurposeAccount Purpose = 1 // an account to take elsewhere
	PurposeLock    Purpose = 2 // the key of a profile's database
	PurposeBackup  Purpose = 3 // the key that opens a backup with the history
)

const (
	sealedMagic   = "DeMes sealed\n"
	sealedVersion = 1
	saltSize      = 16
	nonceSize     = 12
	tagSize       = 16
	headerSize    = len(sealedMagic) + 1 + 1 + 4 + 4 + 1 + saltSize + nonceSize

	// MaxSealed bounds a sealed file: an account with a thousand chats has less
	// than a tenth of it.
	MaxSealed = 16 << 20
)

// ErrNewer is the cause of the error when a sealed file has a version that this program does not know.
var ErrNewer = errors.New("unknown version of a sealed file")

// work is how much deriving the key costs: about 0.2 s and 64 MiB, the second
// choice of RFC 9106 §4.
var work = cost{passes: 3, memoryKiB: 64 << 10, lanes: 4}

// cost are the parameters of argon2id.
type cost struct {
	passes    uint32
	memoryKiB uint32
	lanes     uint8
}

// The most that a file may ask for: 256 MiB and some seconds. Whoever sends a
// file chooses its parameters.
const (
	maxPasses = 10
	maxMemory = 256 << 10
	maxLanes  = 16
)

// bounded reports whether reading a file with this cost is harmless.
func (c cost) bounded() bool {
	validPasses := c.passes >= 1 && c.passes <= maxPasses
	validLanes := c.lanes >= 1 && c.lanes <= maxLanes
	validMemory := c.memoryKiB >= 8*uint32(c.lanes) && c.memoryKiB <= maxMemory
	return validPasses && validLanes && validMemory
}

// Seal encrypts content under a passphrase. The caller has decided that the
// passphrase is good enough; random gives salt and nonce.
func Seal(purpose Purpose, passphrase string, content []byte, random io.Reader) ([]byte, error) {
	return seal(purpose, passphrase, content, random, work)
}

func seal(purpose Purpose, passphrase string, content []byte, random io.Reader, c cost) ([]byte, error) {
	if headerSize+len(content)+tagSize > MaxSealed {
		return nil, fmt.Errorf("seal %d bytes: the most is %d", len(content), MaxSealed)
	}
	header := append([]byte(sealedMagic), sealedVersion, byte(purpose))
	header = binary.BigEndian.AppendUint32(header, c.passes)
	header = binary.BigEndian.AppendUint32(header, c.memoryKiB)
	header = append(header, c.lanes)
	fresh := make([]byte, saltSize+nonceSize)
	if _, err := io.ReadFull(random, fresh); err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	header = append(header, fresh...)
	box, err := derive(cleanPassphrase(passphrase), fresh[:saltSize], c)
	if err != nil {
		return nil, err
	}
	return box.Seal(header, fresh[saltSize:], content, header), nil
}

// Open decrypts a sealed file. A wrong passphrase cannot be told from a changed
// file: both are demes.CodeWrongPassphrase.
func Open(purpose Purpose, passphrase string, sealed []byte) ([]byte, error) {
	c, err := readHeader(purpose, sealed)
	if err != nil {
		return nil, err
	}
	header, body := sealed[:headerSize:headerSize], sealed[headerSize:]
	fresh := header[headerSize-saltSize-nonceSize:]
	for _, form := range passphraseForms(passphrase) {
		box, err := derive(form, fresh[:saltSize], c)
		if err != nil {
			return nil, err
		}
		for _, added := range []string{"", "\n", "\r\n"} { // editors end the last line
			if bare, has := bytes.CutSuffix(body, []byte(added)); has {
				if content, err := box.Open(nil, fresh[saltSize:], bare, header); err == nil {
					return content, nil
				}
			}
		}
	}
	if purpose == PurposeLock { // people mistype every day, and never touch this file
		return nil, demes.Problem(demes.CodeWrongPassphrase, "The passphrase is wrong", "Try again. Spaces and the kind of quotes count.")
	}
	return nil, demes.Problem(demes.CodeWrongPassphrase, "The passphrase is wrong", "Try again. Spaces and the kind of quotes count. If you are sure that it is right, the file is damaged.")
}

// readHeader checks everything about a file that can be checked without its key.
func readHeader(purpose Purpose, sealed []byte) (c cost, err error) {
	switch {
	case len(sealed) > MaxSealed:
		return c, badSealed("The file is too large", "This is not a file that DeMes has saved. Choose another one.")
	case len(sealed) >= headerSize+tagSize && isSavedAsText(sealed):
		return c, badSealed("The file was damaged when it was saved as text",
			"An editor, a mail program or a shell has changed its bytes. Use the original file, and send it as an attachment or in a ZIP archive.")
	case len(sealed) < headerSize+tagSize || string(sealed[:len(sealedMagic)]) != sealedMagic:
		return c, badSealed("This is not a file that DeMes has saved, or part of it is missing", "Copy the file again, or choose another one.")
	}
	fields := sealed[len(sealedMagic):]
	if fields[0] != sealedVersion {
		return c, &demes.Error{Code: demes.CodeBadInput, Title: "The file was saved by a newer version of DeMes", Detail: "Update DeMes, then try again.", Cause: ErrNewer}
	}
	if Purpose(fields[1]) != purpose {
		return c, badSealed("This file is for something else", "Choose a file that demes account export has saved.")
	}
	c = cost{binary.BigEndian.Uint32(fields[2:]), binary.BigEndian.Uint32(fields[6:]), fields[10]}
	if !c.bounded() {
		return c, badSealed("The file would take too much memory or time to open", "It is damaged, or made to do harm. Do not use it.")
	}
	return c, nil
}

// isSavedAsText reports whether a file of at least headerSize bytes was sealed, and has then been changed as text.
func isSavedAsText(file []byte) bool {
	if bytes.HasPrefix(file, []byte(sealedMagic)) {
		// Salt, nonce and tag are never UTF-8 by chance. Notepad writes spaces for zeros.
		return utf8.Valid(file) || !bytes.Contains(file[:headerSize], []byte{0})
	}
	name := bytes.TrimSpace([]byte(sealedMagic))
	narrow := bytes.ReplaceAll(file, []byte{0}, nil) // it may be UTF-16
	return bytes.Contains(narrow[:min(len(narrow), headerSize)], name) || bytes.Contains(narrow, base64.StdEncoding.AppendEncode(nil, name))
}

func badSealed(title, detail demes.Words) error {
	return demes.ProblemOf(demes.CodeBadInput, title, detail)
}

// derive makes the cipher of a passphrase. Keyboards write the same letter with an
// accent as one character or as two; both are the same passphrase (NFC).
func derive(passphrase string, salt []byte, c cost) (cipher.AEAD, error) {
	if len(passphrase) > MaxPassphrase {
		return nil, demes.ProblemOf(demes.CodeBadInput, "The passphrase is too long", demes.Wordsf("Use up to %d bytes.", MaxPassphrase))
	}
	block, err := aes.NewCipher(argon2.IDKey(norm.NFC.Bytes([]byte(passphrase)), salt, c.passes, c.memoryKiB, c.lanes, 32))
	if err != nil {
		return nil, fmt.Errorf("derive key: %w", err)
	}
	return cipher.NewGCM(block)
}
