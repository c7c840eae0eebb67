package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
)

const healthy = "200 ok\n"

type fakeKeeper struct {
	mu           sync.Mutex
	storage      demes.StorageView
	pushes       []demes.PushServiceView
	failedWrites uint64
	hang         chan struct{} // if set, Storage waits for it
}

func (k *fakeKeeper) change(edit func(*fakeKeeper)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	edit(k)
}

func (k *fakeKeeper) Storage(ctx context.Context) (demes.StorageView, error) {
	k.mu.Lock()
	storage, hang := k.storage, k.hang
	k.mu.Unlock()
	if hang != nil {
		select {
		case <-hang:
		case <-ctx.Done():
		}
	}
	return storage, nil
}

func (k *fakeKeeper) Describe() demes.NodeView {
	k.mu.Lock()
	defer k.mu.Unlock()
	return demes.NodeView{PushServices: k.pushes}
}

func (k *fakeKeeper) FailedWrites() uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.failedWrites
}

func (*fakeKeeper) AnnounceWarnings() {}

// openUnreachable opens a server that does not listen, so that its name does not lead to it.
func openUnreachable(t *testing.T, origin string) *Server {
	s, err := Open(t.TempDir(), Options{Origin: origin, Loopback: true}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func askHealth(s *Server, from string) string {
	request, response := httptest.NewRequest(http.MethodGet, healthPath, nil), httptest.NewRecorder()
	request.RemoteAddr = from
	s.serveHealth(response, request)
	return fmt.Sprint(response.Code, " ", response.Body)
}

// wantHealth polls as a monitor does, until the server has measured again.
func wantHealth(t *testing.T, s *Server, want string) {
	t.Helper()
	askHealth(s, "192.0.2.1:1")
	time.Sleep(minMeasureInterval)
	synctest.Wait()
	if got := askHealth(s, "192.0.2.1:1"); got != want {
		t.Errorf("the health is %q, want %q", got, want)
	}
}

func TestTheHealthFailsOnlyForWhatNeedsSomebody(t *testing.T) {
	withChat := func(room demes.Room) func(*fakeKeeper) {
		chats := []demes.ChatStorageView{{Chat: "secret", Files: 100, Limit: 100, Room: room}}
		return func(k *fakeKeeper) { k.storage.Keeper = &demes.KeeperStorageView{Chats: chats} }
	}
	withPushes := func(working int, age time.Duration) func(*fakeKeeper) {
		return func(k *fakeKeeper) {
			failure := &demes.PushResultView{At: time.Now().Add(-age)}
			k.pushes = []demes.PushServiceView{{Service: "push.example.org", Working: working, Failing: 1, Failure: failure}}
		}
	}
	for name, one := range map[string]struct {
		change func(*fakeKeeper)
		want   string
	}{
		"full of delivered files":   {withChat(""), healthy},
		"nearly full":               {withChat(demes.RoomLow), healthy},
		"a full chat":               {withChat(demes.RoomFull), "503 failing: files\n"},
		"full":                      {func(k *fakeKeeper) { k.storage.Room = demes.RoomFull }, "503 failing: files\n"},
		"a failed write":            {func(k *fakeKeeper) { k.failedWrites++ }, "503 failing: database\n"},
		"one of two browsers fails": {withPushes(1, 0), healthy},
		"a push service fails":      {withPushes(0, 0), "503 failing: push\n"},
		"it failed long ago":        {withPushes(0, pushFailureLife), healthy},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, keeper := openUnreachable(t, "http://localhost:8080"), &fakeKeeper{}
				s.Watch(keeper)
				wantHealth(t, s, healthy)
				keeper.change(one.change)
				wantHealth(t, s, one.want)
				if hasFailed := keeper.FailedWrites() > 0; hasFailed != (s.checkDatabase() != nil) {
					t.Errorf("after %d failed writes, the doctor says %+v", keeper.FailedWrites(), s.checkDatabase())
				}
				keeper.change(func(k *fakeKeeper) { k.storage, k.pushes = demes.StorageView{}, nil })
				time.Sleep(writeFailureLife)
				wantHealth(t, s, healthy)
			})
		})
	}
}

func TestAHungKeeperIsUnhealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, keeper := openUnreachable(t, "http://localhost:8080"), &fakeKeeper{}
		s.Watch(keeper)
		keeper.change(func(k *fakeKeeper) { k.hang = make(chan struct{}) })
		wantHealth(t, s, healthy)
		time.Sleep(stalledAfter)
		wantHealth(t, s, "503 failing: node\n")
		close(keeper.hang)
		wantHealth(t, s, healthy)
	})
}

func TestAnOverdueCertificateIsUnhealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, authority := openUnreachable(t, "https://"+testName), &fakeAuthority{lifetime: 4 * day}
		s.certificates.order, s.certificates.renewalInfo = authority.order, authority.renewalInfo
		s.Watch(&fakeKeeper{})
		wantHealth(t, s, "503 failing: tls\n")
		s.certificates.attempt(t.Context(), false)
		wantHealth(t, s, healthy)
		authority.refusal = errors.New("refused")
		s.certificates.attempt(t.Context(), false)
		wantHealth(t, s, healthy)
		time.Sleep(3 * day)
		wantHealth(t, s, "503 failing: tls\n")
	})
}

func TestTheHealthIsRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openUnreachable(t, "http://localhost:8080")
		s.Watch(&fakeKeeper{})
		for range healthBurst {
			if got := askHealth(s, "192.0.2.1:1"); got != healthy {
				t.Fatalf("a request within the limit gets %q", got)
			}
		}
		if got := askHealth(s, "192.0.2.1:2"); got != "429 Too Many Requests\n" {
			t.Errorf("one beyond it gets %q", got)
		}
		if got := askHealth(s, "192.0.2.2:1"); got != healthy {
			t.Errorf("another address gets %q", got)
		}
	})
}
