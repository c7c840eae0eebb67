package modeltest

import (
	"bytes"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestASenderSeesWhetherTheServerHasAFile(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		const size = demes.MaxMailedInParts + 1
		f.close()
		f.hasNoFiles = false
		f.pass(time.Hour)
		f.come(f.ben)
		f.must(f.server.SetStorage(ctx, 5*size/2))
		var sent demes.MessageView
		send := func() {
			var err error
			sent, err = f.ben.SendFile(ctx, f.chat, demes.NewFile{Name: "noise.bin", Type: "application/octet-stream"}, size, bytes.NewReader(noise(size)), "")
			f.must(err)
		}
		await := func(want demes.ServerCopy) {
			t.Helper()
			if !f.waitUntil(time.Minute, func() bool { return f.serverCopy(f.ben, sent.ID) == want }) {
				f.fatalf("the file is %q, want %q", f.serverCopy(f.ben, sent.ID), want)
			}
		}
		send()
		await(demes.ServerCopyUploading)
		await(demes.ServerCopyStored)
		f.server.stop()
		send()
		await(demes.ServerCopyWaiting)
		f.server.start()
		await(demes.ServerCopyStored)
		send()
		await(demes.ServerCopyFull)
		f.must(f.server.SetStorage(ctx, 4*size))
		await(demes.ServerCopyStored)
	})
}

func (f *family) serverCopy(r *resident, message string) demes.ServerCopy {
	id, err := demes.ParseEventID(message)
	f.must(err)
	v, err := r.FindMessage(ctx, f.chat, id)
	f.must(err)
	return v.Files[0].Server
}

func TestASeldomReaderNeedsOneVisitWithAServer(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.part(f.residents...)
		for range 5 {
			f.pass(month)
			f.meet(func() {
				f.write(f.ben, 1, 20)
				f.pass(11 * time.Minute) // the server prunes, and keys are renewed
			}, f.ben, f.ana)
		}
		f.pass(3 * week)
		f.meet(nil, f.cy)
		f.requireAllRead()
	})
}
