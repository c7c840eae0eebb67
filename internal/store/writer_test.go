package store_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/store/redo"
	"github.com/demes-chat/demes/internal/storekey"
)

// patient makes changes wait in the redo log until something else moves them.
var patient = store.WithMaxWait(time.Hour)

func TestWhatWaitsReachesTheDatabaseInTime(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, dir)
		commit(t, s, &journal.Batch{Chat: chatID}) // begins the log
		for range 2 {
			commit(t, s, &journal.Batch{Chat: chatID, Relaxed: true, Put: []journal.Put{{Key: storekey.StoredChat("a"), Data: []byte("b")}}})
			if !s.Waits() {
				t.Error("a relaxed batch does not wait: this test cannot fail")
			}
			time.Sleep(store.MaxWait)
			synctest.Wait()
			if s.Waits() {
				t.Errorf("after %v, a relaxed batch still waits", store.MaxWait)
			}
		}
		s.Close()
	})
}

// TestACommitCostsOneWriteAndOneSync guards what a message costs: only the redo log is
// written, and it alone is synced.
func TestACommitCostsOneWriteAndOneSync(t *testing.T) {
	disk := faulty()
	disk.reset(0, nil, false)
	s := openStore(t, t.TempDir(), append(disk.options(), patient)...)
	events := newEvents(1, 50)
	contents, secrets := newSaid(events)
	commit(t, s, &journal.Batch{Chat: chatID}) // begins the log
	before := disk.count()
	for i, e := range newEntries(events) {
		commit(t, s, &journal.Batch{Chat: chatID, Settled: []journal.Entry{e}, Contents: contents[i : i+1], Secrets: secrets[i : i+1]})
		if _, err := s.Messages(chatID, 0, 0, 1); err != nil { // reading costs none
			t.Fatal(err)
		}
	}
	if got, want := disk.count()-before, 2*len(events); got != want {
		t.Errorf("%d commits took %d writes and syncs, want %d", len(events), got, want)
	}
}

// waiting returns a crashed profile. The database has the first step, which began the
// redo log, and the log has the others.
func waiting(t *testing.T, steps uint64) (dir string) {
	t.Helper()
	dir = t.TempDir()
	s := openStore(t, dir, patient)
	for n := range steps {
		commit(t, s, stepBatches(n+1)...)
	}
	return copyProfile(t, dir)
}

func TestADamagedRedoLogIsReported(t *testing.T) {
	const steps = 4
	for name, test := range map[string]struct {
		spoil   func(log []byte) []byte
		damaged bool
		want    uint64
	}{
		"whole":               {func(log []byte) []byte { return log }, false, steps},
		"first step flipped":  {func(log []byte) []byte { log[100] ^= 1; return log }, true, 1},
		"last step cut short": {func(log []byte) []byte { log[len(bytes.TrimRight(log, "\x00"))-1] = 0; return log }, false, steps - 1},
		"truncated":           {func(log []byte) []byte { return log[:5000] }, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := waiting(t, steps)
			path := filepath.Join(dir, "demes.redo")
			log, err := os.ReadFile(path)
			if err == nil {
				err = os.WriteFile(path, test.spoil(log), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			if test.damaged {
				wantProblem(t, failToOpen(t, dir), demes.CodeProfileDamaged, "delete demes.redo")
				if err := os.Remove(path); err != nil { // as it says
					t.Fatal(err)
				}
				_ = os.Remove(filepath.Join(dir, "demes.db-shm"))
			}
			if n, err := lastStep(openStore(t, dir)); n != test.want || err != nil {
				t.Errorf("the store stands at step %d, %v, want %d", n, err, test.want)
			}
		})
	}
}

// TestErasedIsNotInTheRedoLog looks for what was deleted with every key that the profile
// had or has.
func TestErasedIsNotInTheRedoLog(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir, patient)
	commit(t, s, &journal.Batch{Chat: chatID}) // begins the log
	key, err := s.Value(storekey.StoredProfile("redo"))
	if err != nil {
		t.Fatal(err)
	}
	word := canary("plain", 1)
	commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{{Event: canaryEvent(1), Plain: word}}})
	look := func() (inLog, keyLeft bool) {
		file, err := redo.OpenFile(filepath.Join(copyProfile(t, dir), "demes.redo"))
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		database, log := deciphered(t, dir)
		now, err := s.Value(storekey.StoredProfile("redo"))
		if err != nil {
			t.Fatal(err)
		}
		records, err := redo.Open(file, now)
		if err == nil {
			err = records.Replay(func(r []byte) error { inLog = inLog || bytes.Contains(r, word); return nil })
		}
		if err != nil {
			t.Fatal(err)
		}
		return inLog, bytes.Contains(database, key) || bytes.Contains(log, key)
	}
	commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(1)}})
	if inLog, keyLeft := look(); !inLog || !keyLeft {
		t.Fatalf("before Erase, the word is found: %v, and the key: %v: this test looks at the wrong bytes", inLog, keyLeft)
	}
	if err := s.Erase(); err != nil {
		t.Fatal(err)
	}
	if inLog, keyLeft := look(); inLog || keyLeft {
		t.Errorf("after Erase, the word is found: %v, and the key: %v", inLog, keyLeft)
	}
}

// TestATransferThatFailedHidesNothing lets one change of a transfer to the database fail.
// The disk keeps it all the same, with the key of a run that never began.
func TestATransferThatFailedHidesNothing(t *testing.T) {
	longtest.OrRace(t)
	disk := faulty()
	for failAt := 1; ; failAt++ {
		disk.reset(0, nil, false)
		dir := t.TempDir()
		s := openStore(t, dir, append(disk.options(), patient)...)
		put := func(n byte) {
			commit(t, s, &journal.Batch{Chat: chatID, Put: []journal.Put{{Key: storekey.StoredChat("n"), Data: []byte{n}}}})
		}
		put(1)
		put(2)
		disk.arm(failAt, false)
		failed := s.Settle()
		if failed == nil {
			return // every change was tried
		}
		put(3)
		saved, err := openStore(t, disk.cutPower(t, dir, nil)).Load(chatID)
		if err != nil || !bytes.Equal(saved.Values[storekey.StoredChat("n")], []byte{3}) {
			t.Fatalf("change %d of a transfer fails (%v): after a power cut, the value is %v, %v, want 3", failAt, failed, saved.Values[storekey.StoredChat("n")], err)
		}
	}
}

func TestAPanicTakesTheBatchBack(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	put := func(name string, events ...*demes.Event) *journal.Batch {
		return &journal.Batch{Chat: chatID, Put: []journal.Put{{Key: storekey.StoredChat(name), Data: []byte("x")}}, Events: events}
	}
	commit(t, s, put("a"))
	func() {
		defer func() {
			if recover() == nil {
				t.Error("an event that is nil was stored")
			}
		}()
		_ = s.Commit([]*journal.Batch{put("b", nil)})
	}()
	commit(t, s, put("c"))
	for range 2 {
		saved, err := s.Load(chatID)
		if err != nil || len(saved.Values) != 2 || saved.Values[storekey.StoredChat("b")] != nil {
			t.Fatalf("got the values %q, %v, want a and c", saved.Values, err)
		}
		s.Close()
		s = openStore(t, dir)
	}
}

// TestVirtualTimeGoesOnWhileAReaderWaitsForTheWriter fails by hanging.
func TestVirtualTimeGoesOnWhileAReaderWaitsForTheWriter(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s, began, wrote := openStore(t, dir), time.Now(), make(chan error, 1)
		go func() { wrote <- s.SleepInWrite(time.Millisecond) }()
		synctest.Wait()
		if _, err := s.Value(storekey.StoredProfile("a")); err != nil || <-wrote != nil || time.Since(began) < time.Millisecond {
			t.Errorf("the read ended after %v: %v", time.Since(began), err)
		}
	})
}
