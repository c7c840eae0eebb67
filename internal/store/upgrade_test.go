package store_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/store"
)

// stepHashes are the SHA-256 of the schema's steps. Add a line for a new step; never change one.
var stepHashes = []string{
	"141b39a581035100c03cc53b80f8b46aeef7652a110e3293bc5f151fbd07065f",
	"902f58a905717a6da9c3db32c22b3cbeabd7510b4d3e4aa2c739d91f9b11018f",
	"aece32d5a5973911c57d977d37926408540586f3ebfc29b78671d90907c98c40",
	"a6400da6f03aca89c28d13f8f36f96a611591a2d3269d612f40ee769895f8dd3",
	"fd452529cb82833cd12b09803d2203340cac14a5a2eb7a9fc312fa78e74d6908",
	"d9a8e852646a16ebc0b507207f86dfb31917fa8bb6c9a51c2aee911fb8fb4efa",
	"89ebdadd1eb065702cf1d1ed3ffb138cae347fa62aa701d4e62364e64657e41a",
}

func TestStepsOfTheSchemaAreNeverEdited(t *testing.T) {
	if len(stepHashes) != store.Formats {
		t.Fatalf("%d steps have a hash here, and the schema has %d", len(stepHashes), store.Formats)
	}
	for i, want := range stepHashes {
		text, err := store.SchemaStep(i + 1)
		if sum := sha256.Sum256([]byte(text)); err != nil || hex.EncodeToString(sum[:]) != want {
			t.Errorf("schema/%d.sql has the hash %x (%v). Profiles were made with it: add a step instead", i+1, sum, err)
		}
	}
}

// killedProfile returns a profile that a release has left when it was killed.
func killedProfile(t *testing.T, r compat.Release) (*sample.Profile, demes.Now) {
	t.Helper()
	s, err := sample.Read(filepath.Join("..", "..", "testdata", "releases", r.String(), "friends"+sample.Suffix))
	if err != nil {
		t.Fatal(err)
	}
	return s.Profile("Bo"), demes.Now{Mono: 1, Wall: s.Time.UnixMilli()}
}

func unpack(t *testing.T, p *sample.Profile) string {
	t.Helper()
	dir := t.TempDir()
	if err := p.Unpack(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// update does what the first start after an update does: it opens the store and each chat, and stores
// what the chats ask for. It describes what is there, and leaves the store open.
func update(dir string, now demes.Now, opts ...store.Option) (s *store.Store, text string, err error) {
	if s, err = store.Open(dir, append(opts, store.WithLog(slog.New(slog.DiscardHandler)))...); err != nil {
		return nil, "", err
	}
	me, err := profile.Open(s, "", now)
	if err != nil {
		return s, "", err
	}
	ids, err := s.Chats()
	for _, id := range ids {
		saved, err := s.Load(id)
		if err != nil {
			return s, "", err
		}
		c, err := chat.Open(session.Config{Key: me.Key, Cert: me.Cert, Log: s, Rand: rand.Uint64, Salt: func() (salt [16]byte) { return }}, now, saved)
		if err != nil {
			return s, "", err
		}
		_, keys := c.Keys().Authenticator()
		text += fmt.Sprintf("%q: state %s, keys %x, %d not settled\n", c.Metadata().Title().Text, c.Facts().State().Hash(), keys, c.Facts().Pending().Len()+len(c.Outbox().Unsigned()))
		entries, err := s.Settled(id, 1, 1<<30)
		for _, e := range entries {
			text += fmt.Sprintln(e.Index, e.Line, e.Hash)
			if e.Event != nil {
				text += fmt.Sprintf("%x\n", e.Event.Plain)
			}
		}
		out, _ := c.Output()
		if err = errors.Join(err, s.Commit([]*journal.Batch{out.Batch})); err != nil {
			return s, "", err
		}
	}
	return s, text, errors.Join(err, s.Checkpoint())
}

// wantUpdated starts on a folder once more, and compares what is there.
func wantUpdated(t *testing.T, when, dir string, now demes.Now, want string) {
	t.Helper()
	s, got, err := update(dir, now)
	if err != nil || got != want || s.Restored() {
		t.Fatalf("%s: %v\ngot  %.300s\nwant %.300s", when, err, got, want)
	}
	s.Close()
}

// TestInterruptedUpdateLosesNothing lets the disk fail for good at one write, truncation or sync after
// the other. Then the process dies, or the power is cut.
func TestInterruptedUpdateLosesNothing(t *testing.T) {
	longtest.Only(t)
	disk, stride := faulty(), 29
	if long {
		stride = 1
	}
	for _, r := range compat.All() {
		old, now := killedProfile(t, r)
		s, want, err := update(unpack(t, old), now)
		if err != nil {
			t.Fatal(err)
		}
		s.Close()
		failAt := 1
		for fired := true; fired; failAt += stride {
			disk.reset(failAt, syscall.EIO, true)
			dir := unpack(t, old)
			s, _, err := update(dir, now, disk.options()...)
			fired = disk.fired()
			if !fired && err != nil {
				t.Fatal(err)
			}
			cut := disk.cutPower(t, dir, rand.New(rand.NewPCG(anySeed(), uint64(failAt))))
			if _, err := os.Stat(filepath.Join(cut, "demes.redo")); err != nil && old.Files["demes.redo"] != nil { // it was not opened yet
				_ = os.WriteFile(filepath.Join(cut, "demes.redo"), old.Files["demes.redo"], 0o600)
			}
			if s != nil {
				s.Close() // nothing of that reaches the disk
			}
			wantUpdated(t, fmt.Sprintf("%s, killed at change %d", r, failAt), dir, now, want)
			wantUpdated(t, fmt.Sprintf("%s, power cut at change %d", r, failAt), cut, now, want)
		}
		t.Logf("the update from %s has fewer than %d changes", r, failAt)
	}
}

// firstReleaseProfile makes a profile of format 1 with a chat of so many entries in generation 1.
func firstReleaseProfile(t testing.TB, entries int) string {
	dir := t.TempDir()
	s, err := store.Open(dir)
	for from := uint64(1); from <= uint64(entries) && err == nil; from += 1000 {
		b := &journal.Batch{Chat: chatID, Relaxed: true}
		for index := from; index < from+1000; index++ {
			b.Settled = append(b.Settled, journal.Entry{Index: index, Line: 1, Record: []byte("record")})
		}
		err = s.Commit([]*journal.Batch{b})
	}
	if err != nil || errors.Join(s.Settle(), s.ExecWriter("PRAGMA user_version = 1"), s.Close()) != nil {
		t.Fatal("make a profile of format 1:", err)
	}
	return dir
}

func TestLongMigrationShowsProgress(t *testing.T) {
	longtest.OrRace(t)
	const entries = store.UpgradeTell + store.UpgradeTell/4
	var said bytes.Buffer
	s := openStore(t, firstReleaseProfile(t, entries), store.WithLog(slog.New(slog.NewTextHandler(&said, nil))))
	if text := said.String(); !strings.Contains(text, "done=0%") || !strings.Contains(text, "done=80%") {
		t.Errorf("the migration said %q, want its progress", text)
	}
	all, err := s.Settled(chatID, 1, 1<<30)
	if err != nil || len(all) != entries {
		t.Fatalf("%d entries are left (%v), want %d", len(all), err, entries)
	}
	for _, e := range all {
		if e.Line != 0 || string(e.Record) != "record" {
			t.Fatalf("entry %d is in line %d and says %q", e.Index, e.Line, e.Record)
		}
	}
}

func TestMissingRedoLogIsNoticed(t *testing.T) {
	longtest.OrRace(t)
	old, _ := killedProfile(t, compat.Last())
	dir := unpack(t, old)
	if err := os.Remove(filepath.Join(dir, "demes.redo")); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the first try must not hide it from the second
		wantProblem(t, failToOpen(t, dir), demes.CodeProfileDamaged, "demes.redo")
	}
	if err := os.Remove(filepath.Join(dir, "demes.db-shm")); err != nil {
		t.Fatal(err)
	}
	openStore(t, dir)
}

func TestNewerKeyFileAsksForAnUpdate(t *testing.T) {
	dir, key := t.TempDir(), store.WithKey(keystore.Passphrase{Text: sample.Passphrase})
	openStore(t, dir, key).Close()
	path := filepath.Join(dir, "key.locked")
	sealed, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sealed[len("DeMes sealed\n")]++
	if err := os.WriteFile(path, sealed, 0o600); err != nil {
		t.Fatal(err)
	}
	wantProblem(t, failToOpen(t, dir, key), demes.CodeProfileNewer, "Update DeMes")
}
