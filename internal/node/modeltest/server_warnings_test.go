package modeltest

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestAnAdminIsWarnedBeforeTheServerIsFull(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		const size = 100_000
		f.close()
		f.hasNoFiles = false
		f.pass(time.Hour)
		f.come(f.ben)
		f.server.web.Watch(f.server.Node)
		send := func() {
			_, err := f.ben.SendFile(ctx, f.chat, demes.NewFile{Name: "noise.bin", Type: "application/octet-stream"}, size, bytes.NewReader(noise(size)), "")
			f.must(err)
		}
		await := func(want demes.Room) {
			t.Helper()
			isShown := func() bool {
				v, _ := f.ben.Chat(ctx, f.chat)
				return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Server != nil && m.Server.Room == want })
			}
			if !f.waitUntil(2*time.Minute, isShown) {
				storage, _ := f.server.Storage(ctx)
				f.fatalf("Ben does not see the room %q; the server has %+v", want, storage)
			}
		}
		f.must(f.server.SetStorage(ctx, size+size/12))
		send()
		await(demes.RoomLow)
		send()
		await(demes.RoomFull)
		f.must(f.server.SetStorage(ctx, 4*size))
		await("")
	})
}
