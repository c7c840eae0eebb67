// Package sample reads and writes the sample data of releases, in testdata/releases.
//
// A sample is a scene that real nodes of a release have played: their data folders, and what that
// release showed of them. The tests of this package open every sample with today's program.
//
// A sample is a tar archive, compressed with Zstandard. Encrypted databases would not compress,
// so they are in it without their cipher. Read puts it back, and checks that each file has the
// very bytes that the release wrote.
package sample

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
	"lukechampine.com/adiantum"
)

// Passphrase opens whatever has a passphrase in a sample.
const Passphrase = "five ducks on a pond"

// Startup is how long a node runs before what it shows is recorded or compared. Until it has planned its posts, a file
// counts as not posted.
const Startup = 3 * time.Second

// Sample is a scene that a release has played.
type Sample struct {
	Time     time.Time // when it ended. Tests set their clock to this, so that nothing has expired
	Profiles []*Profile
	Chats    map[string]string // ids, by the title that each began with

	Invite      string            `json:",omitempty"` // open, with the history
	Words       []string          `json:",omitempty"` // of the first profile's account
	AccountFile []byte            `json:",omitempty"` // of the same account
	Backup      []byte            `json:",omitempty"` // of the first profile, with its history
	Exports     map[string][]byte `json:",omitempty"` // of a chat, by format
	Sent        map[string][]byte `json:",omitempty"` // what the files in chats hold, by their name
	Server      *Server           `json:",omitempty"` // of the profile "Server"
}

// Server says how a group's own server was started and reached.
type Server struct {
	Origin, ACMEDirectory string
	Root                  []byte // of its certificate, as PEM
	Current, Outdated     string // the URLs of the group's mailbox, after and before a removal
}

// Profile is a data folder, and what the release showed when it ran on a copy of it, alone.
type Profile struct {
	Name          string
	Killed        bool
	HasPassphrase bool
	Key           []byte // of the database

	Account  json.RawMessage            // GET /account
	Chats    json.RawMessage            // the list of GET /chats
	Messages map[string]json.RawMessage // the list of GET /chats/{chat}/messages, by chat

	Joins     json.RawMessage            `json:",omitempty"` // the list of GET /joins
	Scheduled map[string]json.RawMessage `json:",omitempty"` // the list of GET /chats/{chat}/scheduled, by chat
	Imports   map[string]json.RawMessage `json:",omitempty"` // the list of GET /chats/{chat}/imports, by chat
	Imported  map[string]json.RawMessage `json:",omitempty"` // the messages of each import, by its id
	Past      map[string]json.RawMessage `json:",omitempty"` // the list of GET /chats/{chat}/past, by chat

	Sums  map[string][]byte // SHA-256 of each file
	Files map[string][]byte `json:"-"` // by path in the folder, with slashes
}

// Profile returns the profile with a name; nil if there is none.
func (s *Sample) Profile(name string) *Profile {
	for _, p := range s.Profiles {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// Unpack writes the profile's files into a folder.
func (p *Profile) Unpack(dir string) error {
	for name, data := range p.Files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, data, 0o600)); err != nil {
			return err
		}
	}
	return nil
}

// ReadFolder returns the files in and below a folder.
func ReadFolder(dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	err := filepath.WalkDir(dir, func(name string, entry os.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			inside, _ := filepath.Rel(dir, name) // it is below dir
			files[filepath.ToSlash(inside)], err = os.ReadFile(name)
		}
		return err
	})
	return files, err
}

// Suffix ends the name of a sample's file.
const Suffix = ".tar.zst"

// MLSFile is the file beside a release's samples with what its package mls has saved.
const MLSFile = "mls.json.zst"

// indexFile is the file of the archive that has the Sample.
const indexFile = "sample.json"

// Write saves the sample as a file.
func (s *Sample) Write(file string) error {
	files := map[string][]byte{}
	for _, p := range s.Profiles {
		p.Sums = map[string][]byte{}
		for name, data := range p.Files {
			sum := sha256.Sum256(data)
			p.Sums[name], files[path.Join(p.Name, name)] = sum[:], p.recode(name, data, false)
		}
	}
	index, err := json.MarshalIndent(s, "", " ")
	if err != nil {
		return err
	}
	files[indexFile] = index
	var archive bytes.Buffer
	out := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := out.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(files[name]))}); err != nil {
			return err
		}
		if _, err := out.Write(files[name]); err != nil {
			return err
		}
	}
	if err := out.Close(); err != nil {
		return err
	}
	return WritePacked(file, archive.Bytes())
}

// WritePacked writes a compressed file. Its window is large, because profiles share most of their bytes.
func WritePacked(file string, data []byte) error {
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(64<<20))
	if err != nil {
		return err
	}
	return os.WriteFile(file, packer.EncodeAll(data, nil), 0o644)
}

// ReadPacked reads a file that WritePacked wrote.
func ReadPacked(file string) ([]byte, error) {
	packed, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer unpacker.Close()
	return unpacker.DecodeAll(packed, nil)
}

// Read loads a sample.
func Read(file string) (*Sample, error) {
	files, err := readArchive(file)
	s := &Sample{}
	if err == nil {
		err = json.Unmarshal(files[indexFile], s)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	for _, p := range s.Profiles {
		p.Files = map[string][]byte{}
		for name, want := range p.Sums {
			p.Files[name] = p.recode(name, files[path.Join(p.Name, name)], true)
			if sum := sha256.Sum256(p.Files[name]); !bytes.Equal(sum[:], want) {
				return nil, fmt.Errorf("read %s: %s of %s is not what the release wrote", file, name, p.Name)
			}
		}
	}
	return s, nil
}

func readArchive(file string) (map[string][]byte, error) {
	archive, err := ReadPacked(file)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for in := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err == nil {
			files[header.Name], err = io.ReadAll(in)
		}
		if err != nil {
			return nil, err
		}
	}
}

// blockSize is how many bytes of a database are encrypted together.
const blockSize = 4096

// recode encrypts or decrypts the database and its write-ahead log, as the store does. Other files
// stay as they are.
func (p *Profile) recode(name string, data []byte, encrypt bool) []byte {
	if strings.TrimSuffix(name, "-wal") != "demes.db" {
		return data
	}
	cipher := adiantum.New(p.Key)
	change := cipher.Decrypt
	if encrypt {
		change = cipher.Encrypt
	}
	data = bytes.Clone(data)
	for at := 0; at+blockSize <= len(data); at += blockSize {
		copy(data[at:], change(data[at:at+blockSize], binary.LittleEndian.AppendUint64(nil, uint64(at))))
	}
	return data
}
