package node_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

func TestWhatAStrangerLearnsOfAChat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ann := w.add("Ann")
		tells := func(address string) string {
			answer := &wire.JoinAnswer{}
			if err := wire.Unmarshal(ann.handler.HandleJoin(t.Context(), demes.DeviceID{7}, address, nil), answer); err != nil {
				t.Fatal(err)
			}
			return fmt.Sprintf("%v %d %q", answer.GetState(), len(answer.GetChat()), answer.GetTitle())
		}
		wants := func(when, near, far string) {
			t.Helper()
			synctest.Wait()
			if gotNear, gotFar := tells("192.168.1.7"), tells("5.0.1.2"); gotNear != near || gotFar != far {
				t.Errorf("%s a neighbour is told %s, and others %s; want %s and %s", when, gotNear, gotFar, near, far)
			}
		}
		wants("without a chat", `REFUSED 0 ""`, `REFUSED 0 ""`)
		if _, err := ann.FoundLive(t.Context(), "Swans"); err != nil {
			t.Fatal(err)
		}
		wants("of a chat that has started", `KNOCKING 32 ""`, `REFUSED 0 ""`)
		ann.lobby("Ducks")
		wants("of a lobby", `KNOCKING 32 "Ducks"`, `KNOCKING 32 "Ducks"`)
	})
}

func TestTheDefaultsOfAChatAndItsLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		if v := all[1].chat(id); !v.PostQuantum {
			t.Errorf("a new chat has the suite %s", v.Suite)
		}
		link, err := wire.GetLink(all[0].invite(id))
		if err != nil {
			t.Fatal(err)
		}
		if lasts := time.Until(time.UnixMilli(link.GetNotAfterMs())).Round(time.Hour); lasts != 7*24*time.Hour {
			t.Errorf("a link lasts %s", lasts)
		}
		all[0].say(id, "after the invite")
		w.settled(id, 1, all...)
		entries, err := all[0].store.Settled(id, 1, 1<<20)
		if err != nil || len(entries) == 0 {
			t.Fatalf("the log has %d entries: %v", len(entries), err)
		}
		for _, e := range entries {
			if e.Event != nil && bytes.Contains(e.Event.Payload, link.GetSecret()) {
				t.Errorf("entry %d has the secret of the link", e.Index)
			}
		}
	})
}

func TestWhatANewDeviceIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann := newWorld(t).add("Ann")
		ann.lobby("Ducks")
		device := demes.DeviceID{7}
		newLink := func() (ask func() []byte) {
			text, _, err := ann.AddDevice(t.Context())
			link, unread := wire.GetDeviceLink(text)
			if err := errors.Join(err, unread); err != nil {
				t.Fatal(err)
			}
			question := wire.Marshal(&wire.JoinAsk{Device: &wire.DeviceAsk{Proof: wire.ProveDevice(link, device)}})
			return func() []byte { return ann.handler.HandleJoin(t.Context(), device, "127.0.0.1", question) }
		}
		waiting := wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
		refused := wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused)})
		wants := func(when string, got, want []byte) {
			t.Helper()
			if !bytes.Equal(got, want) {
				t.Errorf("%s it is sent %q, want %q", when, got, want)
			}
		}
		declined := newLink()
		wants("at first", declined(), waiting)
		wants("while the user thinks", declined(), waiting)
		late := newLink()
		wants("after it was declined", declined(), wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: "declined"}))
		time.Sleep(10*time.Minute + time.Second)
		wants("after ten minutes", late(), refused)

		confirmed := newLink()
		confirmed()
		devices, err := ann.Devices(t.Context())
		must(t, err)
		for _, code := range []string{"", devices.Pending.Code[:5], devices.Pending.Code + "0"} {
			if err := ann.ConfirmDevice(t.Context(), code); !errors.Is(err, &demes.Error{Code: demes.CodeRefused}) {
				t.Errorf("confirming with the code %q: %v, want a refusal", code, err)
			}
		}
		wants("after wrong codes", confirmed(), waiting)
		seed, err := ann.store.Value(storekey.StoredProfile("account"))
		if err := errors.Join(err, ann.ConfirmDevice(t.Context(), devices.Pending.Code)); err != nil || len(seed) != 32 {
			t.Fatalf("the account's key has %d bytes: %v", len(seed), err)
		}
		if got := confirmed(); !bytes.Contains(got, []byte("Ducks")) || bytes.Contains(got, seed) {
			t.Errorf("once confirmed it is sent %q, want the chats without the account's key", got)
		}
	})
}

func TestAFileIsUnreadableOnTheDisk(t *testing.T) {
	w := newWorld(t)
	w.files = true
	ann := w.add("Ann")
	v, err := ann.FoundLive(t.Context(), "Ducks")
	if err == nil {
		_, err = ann.SendFile(t.Context(), parse(v.ID), demes.NewFile{Name: "canary.txt", Type: "text/plain"}, -1, strings.NewReader("the canary sings"), "")
	}
	files := 0
	err = errors.Join(err, filepath.WalkDir(ann.folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		files++
		content, err := os.ReadFile(path)
		if strings.Contains(entry.Name(), "canary") || bytes.Contains(content, []byte("canary")) {
			t.Errorf("%s can be read", path)
		}
		return err
	}))
	if err != nil || files == 0 {
		t.Errorf("%d files were read: %v", files, err)
	}
}

func TestAnAppFindsOnlyWhatItHasStored(t *testing.T) {
	ann, ctx := newWorld(t).add("Ann", withFiles(t)), context.Background()
	id, first := ann.foundsWithApp()
	second, err := ann.sends(id, "Four.xdc", archive.Own("four"))
	if err := errors.Join(err, ann.StoreForApp(ctx, id, eventID(t, first.ID), map[string]string{"level": "7"})); err != nil {
		t.Fatal(err)
	}
	elsewhere, third := ann.foundsWithApp()
	for chat, message := range map[demes.ChatID]string{id: second.ID, elsewhere: third.ID} {
		if items, err := ann.AppStorage(ctx, chat, eventID(t, message)); err != nil || len(items) != 0 {
			t.Errorf("another copy of the app finds %v: %v", items, err)
		}
	}
}

func TestADeletedChatWaitsNinetyDaysAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann := all[0]
		all[1].close()
		ann.deletes(id)
		for _, c := range []struct {
			days   time.Duration
			purged bool
		}{{89, false}, {2, true}} {
			ann.close()
			time.Sleep(c.days * 24 * time.Hour)
			ann.open()
			time.Sleep(time.Minute)
			if got := ann.isPurged(id); got != c.purged {
				t.Errorf("after %d more days all of it is gone: %v, want %v", c.days, got, c.purged)
			}
		}
	})
}

func TestANotificationSaysThatItsMessageDisappears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Bo")
		s.setTimer(20)
		s.all[0].say(s.id, "a secret")
		s.all[1].hears("the notification", func(e demes.LiveEvent) bool {
			note, is := e.Detail.(demes.NotifyView)
			if is && note.Text == "a secret" && !note.Disappears {
				t.Errorf("the system would be told %+v", note)
			}
			return is && note.Disappears
		})
	})
}
