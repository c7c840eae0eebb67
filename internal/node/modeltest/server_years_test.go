package modeltest

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

const (
	year = 365 * day
	// A year brings several times these bytes of files, and of mail.
	yearsFileBytes, yearsPoolBytes = 12 * filmSize, 3 << 20
	photoSize                      = 200_000
)

// yearsWorld is a family whose phones are never open together, with a server that has little space.
type yearsWorld struct {
	*family
	unopened map[*resident][]film
	backAt   map[*resident]time.Time // from a holiday
	unhealed []*resident             // those who have not opened DeMes since the restore
	sent     int64                   // bytes of files
}

// serverSize is what a server takes at one time, in bytes.
type serverSize struct{ disk, memory int64 }

// No test runs beside this one, which measures the heap.
func TestAServerLooksAfterItselfForThreeYears(t *testing.T) {
	longtest.Only(t)
	first, last := seedRange(t, 0)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newYearsWorld(t, seed).run() })
		})
	}
}

func newYearsWorld(t *testing.T, seed uint64) *yearsWorld {
	setup := mailSetup{hasServer: true, linksBrowsers: true, bySetupLink: true, browser: "Ben1 Ana1 Cy1"}
	w := newHabitWorld(t, seed, setup, daily, daily, daily)
	w.hasNoFiles, w.server.poolBytes = false, yearsPoolBytes
	w.pass(time.Hour)
	w.must(w.server.SetStorage(ctx, yearsFileBytes))
	f := &family{w, w.residents[0], w.residents[1], w.residents[2]}
	return &yearsWorld{family: f, unopened: map[*resident][]film{}, backAt: map[*resident]time.Time{}}
}

func (w *yearsWorld) run() {
	w.live(year / 2)
	first := w.liveAndMeasure(year / 2)
	w.live(time.Duration(w.IntN(170)) * day)
	backup := w.server.snapshot()
	w.live(week)
	w.server.restore(backup)
	w.unhealed = slices.Clone(w.residents)
	second := w.liveAndMeasure(time.Until(w.began.Add(2 * year)))
	third := w.liveAndMeasure(year)
	for range 2 {
		for _, r := range w.residents {
			w.meet(func() { w.catchUp(r) }, r)
		}
	}
	w.requireAllRead()
	w.t.Logf("%d texts and %d MB of files; the server in each year: %+v, %+v, %+v", len(w.texts), w.sent/1e6, first, second, third)
	earlier := serverSize{max(first.disk, second.disk), max(first.memory, second.memory)}
	if third.disk > earlier.disk*11/10 || third.memory > earlier.memory*5/4 {
		w.t.Errorf("the server still grows: from %+v to %+v", earlier, third)
	}
}

// liveAndMeasure measures the server monthly. It returns the peak of its disk, and the mean of its heap, which varies by
// a fifth from one start to the next. The heap grows by a record for each file, until the chat's lists are full.
func (w *yearsWorld) liveAndMeasure(span time.Duration) (result serverSize) {
	var count int64
	for end := time.Now().Add(span); time.Now().Before(end); count++ {
		w.live(min(month, time.Until(end)))
		size := w.measure()
		result = serverSize{max(result.disk, size.disk), result.memory + size.memory}
	}
	result.memory /= count
	return result
}

func (w *yearsWorld) live(span time.Duration) {
	for end := time.Now().Add(span); time.Now().Before(end); {
		w.pass(time.Duration(12+w.IntN(72)) * time.Hour)
		r := w.residents[w.IntN(len(w.residents))]
		if time.Now().After(w.backAt[r]) {
			w.meet(func() { w.useThePhone(r) }, r)
		}
	}
}

// catchUp opens the new files. After a restore, one may wait until everybody has been there.
func (w *yearsWorld) catchUp(r *resident) {
	w.pass(5 * time.Second)
	w.unopened[r] = slices.DeleteFunc(w.unopened[r], func(one film) bool {
		err := w.openFilm(r, one)
		if err != nil && len(w.unhealed) == 0 {
			w.fatalf("%s cannot open %+v: %v; the server has %+v", r.name, w.fileOf(r, one), err, w.serverStorage().Keeper)
		}
		return err == nil
	})
	w.pass(15 * time.Second)
	w.unhealed = slices.DeleteFunc(w.unhealed, func(other *resident) bool { return other == r })
}

func (w *yearsWorld) useThePhone(r *resident) {
	w.catchUp(r)
	w.write(r, 1+w.IntN(3), 200)
	switch {
	case w.oneIn(6):
		w.send(r, filmSize)
	case w.oneIn(2):
		w.send(r, photoSize)
	}
	if w.oneIn(20) {
		_, err := r.DropFiles(ctx, demes.DropFiles{Before: time.Now().Add(-3 * month), LastCopies: true})
		w.must(err)
	}
	if w.oneIn(50) {
		w.backAt[r] = time.Now().Add(time.Duration(2+w.IntN(3)) * week)
	}
	w.pass(5 * time.Second)
}

func (w *yearsWorld) send(author *resident, size int64) {
	one := w.sendFilm(author, size)
	if w.fileOf(author, one).Keepers == 0 {
		w.fatalf("the server refuses a file: it has %+v", w.serverStorage().Keeper)
	}
	w.sent += size
	for _, r := range w.residents {
		if r != author {
			w.unopened[r] = append(w.unopened[r], one)
		}
	}
}

// measure returns the size of the server's folders, and how much less heap is in use without it.
func (w *yearsWorld) measure() (size serverSize) {
	w.world.pass(11 * time.Minute) // it prunes
	running := heapInUse()
	w.server.stop()
	defer w.server.start()
	w.server.web, w.server.server = nil, nil
	size.memory = running - heapInUse()
	for _, dir := range w.server.folders() {
		w.must(filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			info, err := entry.Info()
			size.disk += info.Size()
			return err
		}))
	}
	return size
}

func heapInUse() int64 {
	synctest.Wait()
	runtime.GC()
	runtime.GC() // empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestAFullPoolDropsTheMailThatAllHaveRead(t *testing.T) {
	withRoomFor(t, 0, func(f *family) {
		f.must(f.server.SetStorage(ctx, 1)) // so the photos need the mailbox
		f.server.poolBytes = 8 * photoSize
		for range 12 {
			f.pass(3 * time.Hour)
			var sent film
			f.meet(func() {
				sent = f.sendFilm(f.ben, photoSize)
				f.pass(time.Minute)
			}, f.ben)
			f.fetchAlone([]*resident{f.ana, f.cy}, sent)
		}
	})
}
