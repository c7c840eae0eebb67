package node_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
)

func TestAMembersFullDiskDoesNotEndAJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chat := ann.Found("Ducks")
		link := ann.Link(chat)
		time.Sleep(time.Second)
		ann.Store.Fail(demes.Problem(demes.CodeStorageFull, "The disk is full", "Free some space."))
		_, _ = ann.SendMessage(t.Context(), chat, "it stalls here", nil, "")
		join, err := bo.Join(t.Context(), link, "", "")
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Minute)
		ann.Store.Fail(nil)
		time.Sleep(3 * time.Minute)
		if v, err := bo.JoinStatus(t.Context(), join); v.State != demes.JoinJoined {
			t.Errorf("after the disk has room again, the join is %s: %+v, %v", v.State, v.Problem, err)
		}
	})
}

func TestAChatThatHasStoppedIsNotTakenForAnEmptyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann := nodetest.ForTest(t).Add("Ann")
		stopped, running := ann.Found("Ducks"), ann.Found("Geese")
		ann.Stop()
		ann.Store.Reopen()
		if err := ann.Store.Commit([]*journal.Batch{{Chat: stopped, Put: []journal.Put{{Key: storekey.StoredChat("fold"), Data: []byte("damaged")}}}}); err != nil {
			t.Fatal(err)
		}
		ann.Start()
		if skipped := ann.SkippedChats(demes.ChatID{}); len(skipped) != 1 || skipped[0].Chat != stopped.String() || len(ann.SkippedChats(running)) > 0 {
			t.Errorf("a search of all chats skips %+v", skipped)
		}
		why, _ := errors.AsType[*demes.Error](ann.RevokeDevice(t.Context(), demes.DeviceID{1}))
		if why == nil || !strings.Contains(why.Detail, "has stopped") {
			t.Errorf("revoking a device that only the stopped chat may have: %v", why)
		}
	})
}

func TestRenewingADeviceKeepsTheWayIntoAChatThatHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann := w.Add("Ann")
		chat := w.Group("Ducks", ann, w.Add("Bo"))
		ann.Stop()
		ann.Store.Reopen()
		if err := ann.Store.Commit([]*journal.Batch{{Chat: chat, Put: []journal.Put{{Key: mailbox.Value, Data: []byte("damaged")}}}}); err != nil {
			t.Fatal(err)
		}
		ann.Start()
		if len(ann.SkippedChats(demes.ChatID{})) != 1 {
			t.Fatal("the chat has not stopped")
		}
		err := ann.RenewDevice(t.Context())
		if returns, _ := ann.Store.Value(storekey.StoredProfile("returns")); err != nil || !strings.Contains(string(returns), chat.String()) {
			t.Errorf("the new device returns to %s: %v", returns, err)
		}
	})
}
