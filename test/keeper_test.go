package test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// TestAKeeperBringsMessagesToWhoIsNeverOnlineTogether has Ann and Bo take turns. Only the
// keeper is always there, and nothing of what they say is on its disk.
func TestAKeeperBringsMessagesToWhoIsNeverOnlineTogether(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	g := group.New(t, binary, t.TempDir())
	t.Cleanup(g.Close)
	ann := g.Add()
	var chat demes.ChatView
	ann.Must("POST", "/chats", map[string]string{"title": "canary club"}, &chat)
	g.Chat = chat.ID
	keeper := g.Add("--keeper", "--join", strings.Fields(cli(t, ann, "invite", "--keeper"))[0])
	untilKept(g, ann, keeper)
	bo := g.Add("--join", ann.Invite())
	g.Until(group.WaitTimeout, "Bo to join", func() error { return has(bo, g.Chat) })
	ann.Send("the canary sings")
	untilRead(g, bo, "the canary sings")

	leaves(bo)
	ann.Send("a canary for who sleeps")
	untilHolds(g, keeper, 2)
	leaves(ann)
	bo.Start()
	untilRead(g, bo, "a canary for who sleeps")
	bo.Send("the canary answers")
	untilHolds(g, keeper, 3)
	leaves(bo)
	ann.Start()
	untilRead(g, ann, "the canary answers")

	leaves(keeper)
	holdsNothing(t, keeper, "canary")
}

func leaves(n *group.Node) {
	n.Leave()
	n.ExitCode()
}

func has(n *group.Node, chat string) error {
	if chats := n.Chats(); len(chats) != 1 || chats[0].ID != chat || chats[0].Phase != demes.PhaseLive {
		return fmt.Errorf("%s has the chats %v", n.Name, chats)
	}
	return nil
}

// untilKept waits until a member shows a keeper as what it is.
func untilKept(g *group.Group, by, keeper *group.Node) {
	g.Helper()
	g.Until(group.WaitTimeout, "a keeper that is online", func() error {
		for _, m := range by.View().Members {
			if m.Device == keeper.Device && m.Keeper && m.Online {
				return nil
			}
		}
		return fmt.Errorf("%s knows the members %v", by.Name, by.View().Members)
	})
}

// untilRead waits until a node shows a message.
func untilRead(g *group.Group, n *group.Node, text string) {
	g.Helper()
	g.Until(group.WaitTimeout, fmt.Sprintf("%s to read %q", n.Name, text), func() error {
		settled, unsettled, _, err := n.Log(g.Chat)
		if err == nil && texts(append(settled, unsettled...))[text] != 1 {
			err = fmt.Errorf("it reads %v and %v", texts(settled), texts(unsettled))
		}
		return err
	})
}

// untilHolds waits until a keeper has so many messages, which it cannot read.
func untilHolds(g *group.Group, keeper *group.Node, count int) {
	g.Helper()
	g.Until(group.WaitTimeout, fmt.Sprintf("a keeper that has %d messages", count), func() error {
		settled, unsettled, _, err := keeper.Log(g.Chat)
		if all := append(settled, unsettled...); err == nil && (len(all) != count || texts(all)[""] != count) {
			err = fmt.Errorf("it has %v", texts(all))
		}
		return err
	})
}

// holdsNothing opens the disk of a node that has ended, as its owner can, and looks for a
// word and for keys.
func holdsNothing(t *testing.T, n *group.Node, word string) {
	t.Helper()
	disk, err := store.Open(n.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = disk.Close() }()
	chats, err := disk.Chats()
	if err != nil || len(chats) != 1 {
		t.Fatalf("the chats on the keeper's disk: %v, %v", chats, err)
	}
	saved, err := disk.Load(chats[0])
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range saved.Values {
		if bytes.Contains(value, []byte(word)) {
			t.Errorf("the value %q holds %q", name, word)
		}
	}
	if len(saved.Secrets) != 0 {
		t.Errorf("the keeper has keys of %d kinds", len(saved.Secrets))
	}
	events := saved.Tail
	entries, err := disk.Settled(chats[0], max(firstIndex(saved.Values[storekey.StoredChat("first")])+1, 1), 1<<30)
	if err != nil || len(entries) == 0 {
		t.Fatalf("the keeper's log has %d entries, %v", len(entries), err)
	}
	for _, entry := range entries {
		if entry.Event != nil {
			events = append(events, entry.Event)
		}
	}
	for _, e := range events {
		if e.Plain != nil || bytes.Contains(e.Payload, []byte(word)) {
			t.Errorf("the event %s can be read", e.ID)
		}
	}
}

// firstIndex is the index after which the keeper's log begins.
func firstIndex(raw []byte) uint64 {
	head := &wire.Head{}
	_ = wire.Unmarshal(raw, head)
	return head.GetIndex()
}
