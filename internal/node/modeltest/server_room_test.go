package modeltest

import (
	"bytes"
	"context"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// filmSize is more than the mailbox carries.
const filmSize = demes.MaxMailedInParts + 1

// film is a file that somebody has sent.
type film struct {
	message demes.EventID
	id      demes.Hash
	data    []byte
}

// withRoomFor runs a story of closed phones whose server has room for some films.
func withRoomFor(t *testing.T, films int64, story func(f *family)) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.close()
		f.hasNoFiles = false
		f.pass(time.Hour)
		f.must(f.server.SetStorage(ctx, films*filmSize+filmSize/2))
		story(f)
	})
}

// sendFilm has somebody send a file, and stay until the server has it or has no room.
func (f *family) sendFilm(r *resident, size int64) (sent film) {
	f.t.Helper()
	sent.data = noise(int(size))
	v, err := r.SendFile(ctx, f.chat, demes.NewFile{Name: "film.bin", Type: "application/octet-stream"}, size, bytes.NewReader(sent.data), "")
	f.must(err)
	sent.message = f.eventID(v)
	sent.id, err = demes.ParseHash(v.Files[0].ID)
	f.must(err)
	hasNoRoom := f.serverStorage().Limit < size
	isMailed := func(v demes.FileView) bool { return hasNoRoom && size <= demes.MaxMailedInParts && v.Waits == "" }
	if !f.waitUntil(time.Minute, func() bool {
		v := f.fileOf(r, sent)
		return v.Keepers > 0 || v.Server == demes.ServerCopyFull || isMailed(v)
	}) {
		f.fatalf("%s sees the file as %+v", r.name, f.fileOf(r, sent))
	}
	return sent
}

func (f *family) visitAndSendFilm(r *resident) (sent film) {
	f.meet(func() { sent = f.sendFilm(r, filmSize) }, r)
	return sent
}

func (f *family) fileOf(r *resident, one film) demes.FileView {
	v, _ := r.FindMessage(ctx, f.chat, one.message)
	if len(v.Files) == 0 {
		return demes.FileView{}
	}
	return v.Files[0]
}

// openFilm reads a file as its user does.
func (f *family) openFilm(r *resident, one film) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_, reader, err := r.OpenFile(ctx, f.chat, one.id)
	if err != nil {
		return err
	}
	defer reader.Close()
	data, err := io.ReadAll(reader)
	if err == nil && !bytes.Equal(data, one.data) {
		f.fatalf("%s reads another file", r.name)
	}
	return err
}

// fetchAlone has each of some people visit alone, and open the files.
func (f *family) fetchAlone(people []*resident, films ...film) {
	f.t.Helper()
	for _, r := range people {
		f.meet(func() {
			for _, one := range films {
				if err := f.openFilm(r, one); err != nil {
					f.fatalf("%s cannot open a file: %v", r.name, err)
				}
			}
			f.pass(5 * time.Second) // it announces them
		}, r)
	}
}

// requireOnServer checks how many copies keepers have of each file, as Ben sees it.
func (f *family) requireOnServer(films []film, want ...int) {
	f.t.Helper()
	f.meet(func() {
		f.pass(5 * time.Second)
		for i, one := range films {
			if v := f.fileOf(f.ben, one); v.Keepers != want[i] || v.Server == demes.ServerCopyUploading {
				f.fatalf("file %d is on %d servers (%q), want %d", i, v.Keepers, v.Server, want[i])
			}
		}
	}, f.ben)
}

func (f *family) serverStorage() demes.StorageView {
	v, err := f.server.Storage(ctx)
	f.must(err)
	return v
}

func TestAFullServerDropsTheOldestFileThatAllHave(t *testing.T) {
	withRoomFor(t, 2, func(f *family) {
		readers := []*resident{f.ana, f.cy}
		films := []film{f.visitAndSendFilm(f.ben), f.visitAndSendFilm(f.ben)}
		f.fetchAlone(readers, films...)
		if v := f.serverStorage(); v.Room != "" || v.Keeper.UndeliveredFiles != 0 {
			f.fatalf("delivered files cause the warning %q, and %+v", v.Room, v.Keeper)
		}
		films = append(films, f.visitAndSendFilm(f.ben))
		f.pass(time.Hour) // the server restarts
		f.requireOnServer(films, 0, 1, 1)
		f.fetchAlone(readers, films[2])
	})
}

func TestAFullServerKeepsWhatAReaderLacksForHalfAYear(t *testing.T) {
	withRoomFor(t, 1, func(f *family) {
		films := []film{f.visitAndSendFilm(f.ben)}
		f.fetchAlone([]*resident{f.ana}, films...)
		f.pass(180 * day)
		films = append(films, f.visitAndSendFilm(f.ben))
		f.requireOnServer(films, 1, 0)
		if v := f.serverStorage(); v.Keeper.Chats[0].Room != demes.RoomFull || v.Keeper.UndeliveredFiles != 1 {
			f.fatalf("the server reports %+v", v.Keeper)
		}
		f.pass(5 * day)
		f.meet(func() { f.pass(time.Minute) }, f.ben)
		f.requireOnServer(films, 0, 1)
	})
}

func (f *family) drop(r *resident, choice demes.DropFiles, want demes.FileFate, isDropped bool) {
	f.t.Helper()
	got, err := r.DropFiles(ctx, choice)
	f.must(err)
	if len(got.Files) != 1 || got.Files[0].Fate != want || got.Files[0].Dropped != isDropped || (got.Freed > 0) != isDropped {
		f.fatalf("%s drops %+v, want one file that is %s, dropped: %t", r.name, got, want, isDropped)
	}
}

func (one film) chosen() demes.DropFiles { return demes.DropFiles{Files: []string{one.id.String()}} }

func TestAServerFetchesADroppedFileAgainForWhoAsks(t *testing.T) {
	withRoomFor(t, 1, func(f *family) {
		readers := []*resident{f.ana, f.cy}
		old := f.visitAndSendFilm(f.ben)
		f.fetchAlone(readers, old)
		f.meet(func() { f.drop(f.ana, old.chosen(), demes.FateElsewhere, true) }, f.ana)
		f.fetchAlone(readers, f.visitAndSendFilm(f.ben))
		f.meet(func() {
			f.pass(5 * time.Second)
			if v := f.fileOf(f.ana, old); !v.Dropped || v.Here || v.Waits != "" {
				f.fatalf("Ana cannot ask for %+v", v)
			}
			if f.openFilm(f.ana, old) == nil {
				f.fatalf("the server has kept both files")
			}
		}, f.ana)
		f.meet(func() { f.pass(time.Minute) }, f.cy)
		f.fetchAlone([]*resident{f.ana}, old)
	})
}

func TestAPhoneDropsOnlyOldFilesAndDoesNotFetchThemUnasked(t *testing.T) {
	withRoomFor(t, 5, func(f *family) {
		var old film
		f.meet(func() { old = f.sendFilm(f.ben, 1000) }, f.ben)
		f.pass(10 * day)
		recent := f.visitAndSendFilm(f.ben)
		f.fetchAlone([]*resident{f.ana}, old, recent)
		choice := demes.DropFiles{Before: time.Now().Add(-week), DryRun: true}
		f.meet(func() {
			f.drop(f.ana, choice, demes.FateElsewhere, false)
			choice.DryRun = false
			f.drop(f.ana, choice, demes.FateElsewhere, true)
		}, f.ana)
		f.meet(func() {
			f.pass(5 * time.Minute)
			if f.fileOf(f.ana, old).Here || !f.fileOf(f.ana, recent).Here {
				f.fatalf("Ana has %+v and %+v", f.fileOf(f.ana, old), f.fileOf(f.ana, recent))
			}
			f.must(f.openFilm(f.ana, old))
		}, f.ana, f.ben)
	})
}

func TestAPhoneKeepsAnOwedFileAndAsksBeforeTheLastCopy(t *testing.T) {
	withRoomFor(t, 0, func(f *family) {
		sent := f.visitAndSendFilm(f.ben)
		forced := sent.chosen()
		forced.Chat, forced.LastCopies = f.chat.String(), true
		f.meet(func() { f.drop(f.ben, forced, demes.FateOwed, false) }, f.ben)
		f.meet(func() { f.pass(time.Minute) }, f.residents...)
		f.meet(func() {
			f.drop(f.ben, sent.chosen(), demes.FateLastCopy, false)
			f.drop(f.ben, forced, demes.FateLastCopy, true)
		}, f.ben)
	})
}

func TestPhonesThatDropAFileAtOnceLeaveACopy(t *testing.T) {
	withRoomFor(t, 0, func(f *family) {
		sent := f.visitAndSendFilm(f.ben)
		f.meet(func() {
			f.pass(time.Minute)
			var all sync.WaitGroup
			for _, r := range f.residents {
				all.Go(func() { _, _ = r.DropFiles(ctx, sent.chosen()) })
			}
			all.Wait()
			if !slices.ContainsFunc(f.residents, func(r *resident) bool { return f.fileOf(r, sent).Here }) {
				f.fatalf("no copy is left")
			}
		}, f.residents...)
	})
}

func TestAServerKeepsARecentFileThatAllPhonesHaveDropped(t *testing.T) {
	withRoomFor(t, 1, func(f *family) {
		first := f.visitAndSendFilm(f.ben)
		f.fetchAlone([]*resident{f.ana, f.cy}, first)
		for _, r := range []*resident{f.ben, f.ana} {
			f.come(r)
			f.drop(r, first.chosen(), demes.FateElsewhere, true)
			r.stop() // before it announces anything
		}
		f.come(f.cy)
		choice := first.chosen()
		f.drop(f.cy, choice, demes.FateLastCopy, false) // the server's copy does not last
		choice.LastCopies = true
		f.drop(f.cy, choice, demes.FateLastCopy, true)
		f.cy.stop()
		f.visitAndSendFilm(f.ben)
		f.fetchAlone([]*resident{f.cy}, first)
	})
}

func TestAnAuthorKeepsAFileThatOnlyTheServerHas(t *testing.T) {
	withRoomFor(t, 1, func(f *family) {
		sent := f.visitAndSendFilm(f.ben)
		f.meet(func() { f.drop(f.ben, sent.chosen(), demes.FateOwed, false) }, f.ben)
	})
}

func TestARestoredServerKeepsNoFileForWhoJoinedAfterIt(t *testing.T) {
	withRoomFor(t, 1, func(f *family) {
		backup := f.server.snapshot()
		f.fetchAlone([]*resident{f.ana, f.cy}, f.visitAndSendFilm(f.ben))
		f.come(f.ben)
		guest := f.askToJoin(f.ben, f.makeLink(f.ben), daily)
		f.come(guest)
		if !f.waitUntil(time.Minute, guest.isMember) {
			f.fatalf("the guest is not in")
		}
		f.restoreServer(backup)
		f.meet(func() { f.pass(time.Minute) }, f.residents...)
		if v := f.serverStorage(); v.Used == 0 || v.Keeper.UndeliveredFiles != 0 {
			f.fatalf("the server stores %d bytes, and %+v", v.Used, v.Keeper)
		}
	})
}

func TestAServerThatTakesAChatAgainLearnsWhoHasItsFiles(t *testing.T) {
	withRoomFor(t, 1, func(f *family) {
		f.come(f.residents...)
		f.sendFilm(f.ben, filmSize)
		f.pass(time.Minute)
		f.must(f.server.DropChat(ctx, f.chat))
		f.pass(time.Minute)
		f.must(f.ben.ServerRequests().Add(ctx, f.chat, f.setupLink()))
		f.pass(2 * time.Minute)
		if v := f.serverStorage(); v.Used == 0 || v.Keeper.UndeliveredFiles != 0 {
			f.fatalf("the server stores %d bytes, and %+v", v.Used, v.Keeper)
		}
	})
}
