package store_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
)

// canary returns bytes that stand nowhere else, and the same for the same
// number: a word that a search finds in whole, and a third of them overlong so
// that pages of their own are used.
func canary(kind string, n uint64) []byte {
	size := 32
	if n%3 == 0 {
		size = 6000
	}
	return bytes.Repeat(fmt.Appendf(nil, "<%s canary %08d>", kind, n), size/16)
}

// canaries is how many records of each kind these tests write: enough for trees
// of several levels.
const canaries = 400

// device returns one of many authors: contents are written all over their tree,
// as those of a busy chat are, and its pages split.
func device(n uint64) demes.DeviceID { return demes.DeviceID(demes.Sum([]byte{byte(n % 23)})) }

func canaryEvent(n uint64) demes.EventID { return demes.EventID{Device: device(n), Seq: n} }

// leak is a word to be searched for. Of a secret it is the record as it stands in
// the database: who has the key opens it.
type leak struct {
	what string
	word []byte
}

// writeCanaries writes secrets and contents in a random order, deletes and
// overwrites most of them in another, and returns words that must be gone and
// words that must be there.
func writeCanaries(t *testing.T, s *store.Store, dir string, random *rand.Rand) (gone, kept []leak) {
	t.Helper()
	for _, n := range random.Perm(canaries) {
		n := uint64(n)
		expires := int64(n % 2 * 1000)
		commit(t, s, &journal.Batch{
			Chat:     chatID,
			Contents: []journal.Content{{Event: canaryEvent(n), Plain: canary("plain", n), ExpiresMs: expires}},
			Secrets:  []journal.SecretChange{{Space: fmt.Sprint("space ", n%3), Put: []journal.Value{{Name: fmt.Sprint(random.Uint64(), n), Data: canary("key", n)}}}},
		})
	}
	settle(t, s)
	before := sealedSecrets(t, dir)
	saved, err := s.Load(chatID)
	if err != nil {
		t.Fatal(err)
	}
	for space, values := range saved.Secrets {
		for i, v := range values {
			sealed := leak{"a sealed key", before[space+"/"+v.Name][:24]}
			change := journal.SecretChange{Space: space}
			switch i % 5 {
			case 0:
				kept = append(kept, sealed)
				continue
			case 1, 2:
				change.Put = []journal.Value{{Name: v.Name, Data: canary("newer", uint64(i))}}
			default:
				change.Delete = []string{v.Name}
			}
			gone = append(gone, sealed)
			commit(t, s, &journal.Batch{Chat: chatID, Secrets: []journal.SecretChange{change}})
		}
	}
	for _, n := range random.Perm(canaries) {
		n := uint64(n)
		word := leak{"a plaintext", canary("plain", n)[:24]}
		switch n % 5 {
		case 0:
			kept = append(kept, word)
			continue
		case 1:
			commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{{Event: canaryEvent(n), Plain: canary("newer", n)}}})
		default:
			commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(n)}})
		}
		gone = append(gone, word)
	}
	return gone, kept
}

// settle moves what waits in the redo log into the database, as the store does a moment
// later.
func settle(t *testing.T, s *store.Store) {
	t.Helper()
	if err := s.Settle(); err != nil {
		t.Fatal(err)
	}
}

// sealedSecrets reads the records that hold keys as they stand in the database,
// by space and name.
func sealedSecrets(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	out := map[string][]byte{}
	db := rawDatabase(t, dir)
	defer db.Close()
	rows, _, err := db.Prepare(`SELECT space || '/' || name, data FROM secret`)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for rows.Step() {
		out[rows.ColumnText(0)] = rows.ColumnBlob(1, nil)
	}
	return out
}

// deciphered returns every block of the database and of its write-ahead log, in
// use or not, in plaintext, as they stand on disk.
func deciphered(t *testing.T, dir string) (database, log []byte) {
	t.Helper()
	copied := copyProfile(t, dir)
	log = decipherLog(t, copied)
	if err := os.Remove(filepath.Join(copied, "demes.db-wal")); err != nil {
		t.Fatal(err)
	}
	return plaintext(t, copied), log
}

// decipherLog reads the write-ahead log as if it were a database: both are
// enciphered alike.
func decipherLog(t *testing.T, dir string) []byte {
	t.Helper()
	as := t.TempDir()
	for from, to := range map[string]string{"demes.db-wal": "demes.db", "key": "key"} {
		data, err := os.ReadFile(filepath.Join(dir, from))
		if err == nil {
			err = os.WriteFile(filepath.Join(as, to), data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return plaintext(t, as)
}

// trace says where deleted words are found, in a store that was left open as a
// crash would leave it.
func trace(t *testing.T, seed uint64, erase bool, spoil func(*store.Store) error, opts ...store.Option) (found []string) {
	t.Helper()
	dir := t.TempDir()
	s := openStore(t, dir, opts...)
	if err := spoil(s); err != nil {
		t.Fatal(err)
	}
	gone, kept := writeCanaries(t, s, dir, rand.New(rand.NewPCG(seed, 0)))
	if erase {
		if err := s.Erase(); err != nil {
			t.Fatal(err)
		}
	}
	database, log := deciphered(t, dir)
	if key := []byte("<key canary"); bytes.Contains(database, key) || bytes.Contains(log, key) {
		t.Errorf("seed %d: a key is sealed only once", seed)
	}
	for _, w := range kept {
		if !bytes.Contains(database, w.word) && !bytes.Contains(log, w.word) {
			t.Fatalf("seed %d: %s that was kept is nowhere: this test looks at the wrong bytes", seed, w.what)
		}
	}
	for _, w := range gone {
		if bytes.Contains(database, w.word) {
			found = append(found, w.what+" in the database")
		}
		if bytes.Contains(log, w.word) {
			found = append(found, w.what+" in the log")
		}
	}
	if hasUnscrubbedPage(database) {
		found = append(found, "stale bytes in a page's unallocated space")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return found
}

// hasUnscrubbedPage reports whether a leaf page has anything but zeros between its cell pointers and its cells.
func hasUnscrubbedPage(database []byte) bool {
	const pageSize, headerSize, indexLeaf, tableLeaf = 4096, 8, 10, 13
	for page := range slices.Chunk(database, pageSize) {
		if page[0] != indexLeaf && page[0] != tableLeaf {
			continue
		}
		cells, firstCell := binary.BigEndian.Uint16(page[3:]), binary.BigEndian.Uint16(page[5:])
		if len(bytes.Trim(page[headerSize+2*cells:firstCell], "\x00")) > 0 {
			return true
		}
	}
	return false
}

func nothing(*store.Store) error { return nil }

// TestErasedIsNowhere looks at every block with the key, as an attacker who has
// all of the profile would.
func TestErasedIsNowhere(t *testing.T) {
	longtest.Only(t)
	t.Parallel() // it waits for the disk
	for seed := range uint64(trials(10)) {
		if found := trace(t, seed, true, nothing); len(found) > 0 {
			t.Errorf("seed %d: %d deleted words are still there: %.9q", seed, len(found), found)
		}
	}
}

// TestErasingIsNeeded plants the bugs that the test above is there to find.
func TestErasingIsNeeded(t *testing.T) {
	longtest.Only(t)
	t.Parallel() // it waits for the disk
	store.RegisterUnscrubbedVFS("unscrubbed")
	for name, test := range map[string]struct {
		erase bool
		spoil func(*store.Store) error
		opts  []store.Option
	}{
		"nobody calls Erase": {false, nothing, nil},
		"secure_delete is off": {true, func(s *store.Store) error {
			return s.ExecWriter("PRAGMA secure_delete = OFF")
		}, nil},
		"pages are not scrubbed": {true, nothing, []store.Option{store.WithVFS("unscrubbed")}},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(10) {
				if found := trace(t, seed, test.erase, test.spoil, test.opts...); len(found) > 0 {
					t.Logf("seed %d: %d deleted words were found", seed, len(found))
					return
				}
			}
			t.Error("nothing was found: the search cannot fail")
		})
	}
}

func TestEraseEmptiesTheLogOnlyWhenSomethingIsToGo(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	put := func(names ...string) []journal.SecretChange {
		change := journal.SecretChange{Space: "mls"}
		for _, name := range names {
			change.Put = append(change.Put, journal.Value{Name: name, Data: []byte("key")})
		}
		return []journal.SecretChange{change}
	}
	said := func(seq uint64, text string) []journal.Content {
		return []journal.Content{{Event: canaryEvent(seq), Plain: []byte(text)}}
	}
	for i, step := range []struct {
		name   string
		batch  *journal.Batch
		erases bool
	}{
		{"opened", &journal.Batch{}, true}, // what an earlier run may have left
		{"events alone", &journal.Batch{Events: newEvents(1, 3)}, false},
		{"first secrets", &journal.Batch{Secrets: put("a", "b")}, true}, // the store does not look whether they replace others
		{"first contents", &journal.Batch{Contents: said(1, "one")}, false},
		{"the same content", &journal.Batch{Contents: said(1, "one")}, false},
		{"another content", &journal.Batch{Contents: said(1, "two")}, true},
		{"nothing to forget", &journal.Batch{Forget: []demes.EventID{canaryEvent(9)}}, false},
		{"a forgotten content", &journal.Batch{Forget: []demes.EventID{canaryEvent(1)}}, true},
		{"an unsent text", &journal.Batch{Outbox: []journal.OutboxItem{{Seq: 1, Kind: demes.KindMessage, Payload: []byte("one")}}}, false},
		{"a marker in its place", &journal.Batch{Outbox: []journal.OutboxItem{{Seq: 1, Kind: demes.KindMessage, Payload: []byte{2}}}}, true},
		{"a secret's next value", &journal.Batch{Secrets: put("a")}, true},
		{"no such secret", &journal.Batch{Secrets: []journal.SecretChange{{Space: "mls", Delete: []string{"c"}}}}, true},
		{"a deleted secret", &journal.Batch{Secrets: []journal.SecretChange{{Space: "mls", Delete: []string{"a"}}}}, true},
		{"an empty space", &journal.Batch{Secrets: []journal.SecretChange{{Space: "other", Reset: true}}}, false},
		{"a reset space", &journal.Batch{Secrets: []journal.SecretChange{{Space: "mls", Reset: true}}}, true},
	} {
		step.batch.Chat = chatID
		step.batch.Put = []journal.Put{{Key: storekey.StoredChat("step"), Data: []byte{byte(i + 1)}}} // each writes something
		commit(t, s, step.batch)
		settle(t, s)
		if err := s.Erase(); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(filepath.Join(dir, "demes.db-wal"))
		if err != nil {
			t.Fatal(err)
		}
		if erased := info.Size() == 0; erased != step.erases {
			t.Errorf("%s: the log was emptied: %v, want %v", step.name, erased, step.erases)
		}
	}
}

func TestEraseFailsUnderAnotherConnectionsReadAndTriesAgain(t *testing.T) {
	longtest.OrRace(t)
	dir := t.TempDir()
	s := openStore(t, dir)
	forget := &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(1)}}
	commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{{Event: canaryEvent(1), Plain: []byte("x")}}})
	reader := rawDatabase(t, dir)
	if err := reader.Exec(`BEGIN; SELECT * FROM content`); err != nil {
		t.Fatal(err)
	}
	commit(t, s, forget)
	if err := s.Erase(); err == nil {
		t.Error("erased while a reader still sees what was deleted")
	}
	commit(t, s, &journal.Batch{Chat: chatID, Events: newEvents(1, 1)}) // it goes on
	if err := reader.Exec(`COMMIT`); err != nil {
		t.Fatal(err)
	}
	if err := s.Erase(); err != nil {
		t.Errorf("erase after the reader has gone: %v", err)
	}
	if info, err := os.Stat(filepath.Join(dir, "demes.db-wal")); err != nil || info.Size() != 0 {
		t.Errorf("the log holds %d bytes, %v, want none", info.Size(), err)
	}
}

// Virtual time stops while a goroutine waits for a sync.Mutex, and callers hold theirs during Erase.
func TestEraseGoesOnAfterAReadWithoutTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, t.TempDir())
		commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{{Event: canaryEvent(1), Plain: []byte("x")}}})
		if err := s.Settle(); err != nil {
			t.Fatal(err)
		}
		endRead := s.BeginRead()
		commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(1)}})
		if err := s.Erase(); err == nil {
			t.Error("erased while a reader still sees what was deleted")
		}

		erased := make(chan error, 1)
		go func() { erased <- s.Erase() }()
		synctest.Wait()
		endRead()
		synctest.Wait()
		if len(erased) == 0 {
			t.Error("Erase still waits although the read has ended")
		}
		if err := <-erased; err != nil {
			t.Error(err)
		}
	})
}

// TestNoWordOfAnyoneOnDisk looks without the key, at every file of the profile
// and for files elsewhere.
func TestNoWordOfAnyoneOnDisk(t *testing.T) {
	longtest.Only(t)
	elsewhere := t.TempDir()
	for _, name := range []string{"TMPDIR", "TMP", "TEMP", "SQLITE_TMPDIR"} {
		t.Setenv(name, elsewhere)
	}
	dir := filepath.Join(elsewhere, "profile")
	s := openStore(t, dir)
	gone, kept := writeCanaries(t, s, dir, rand.New(rand.NewPCG(1, 1)))
	words := append(gone, kept...)
	for _, kind := range []string{"plain", "key", "newer"} {
		words = append(words, leak{"any " + kind, []byte("<" + kind + " canary")})
	}
	look := func(state string) {
		files := 0
		err := filepath.WalkDir(elsewhere, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			if filepath.Dir(path) != dir {
				t.Errorf("%s: there is a file outside of the profile: %s", state, path)
			}
			files++
			data, err := os.ReadFile(path)
			for _, w := range words {
				if bytes.Contains(data, w.word) {
					t.Fatalf("%s: %s can be read in %s without the key", state, w.what, entry.Name())
				}
			}
			return err
		})
		if err != nil || files < 5 {
			t.Fatalf("%s: looked at %d files, %v: this test looks at the wrong place", state, files, err)
		}
	}
	look("open")
	s.Close()
	look("closed")
}
