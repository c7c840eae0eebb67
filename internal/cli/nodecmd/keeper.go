package nodecmd

import (
	"context"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

const (
	aboutShares = "The chats that you have added get equal shares of the limit, even while they are empty. Every chat may use a quarter."
	raiseLimit  = "Only undelivered files count, since the others make room. demes node storage shows each chat's share, and --limit raises it. Files also leave 1.1 GB of the disk free."
)

var roomVerdicts = map[demes.Room]string{demes.RoomLow: "Files will soon be refused", demes.RoomFull: "Files are refused"}

var roomSigns = map[demes.Room]string{demes.RoomLow: "nearly full", demes.RoomFull: "full"}

// keeperStorage returns what a keeper stores, and a problem if it refuses files or soon will.
func keeperStorage(ctx context.Context, node *client.Client) (*demes.StorageView, []check) {
	v, err := client.Get[demes.StorageView](ctx, node, "/storage")
	if err != nil {
		return nil, unchecked("files", err)
	}
	return &v, checkRoom(v)
}

// checkRoom returns a problem if the whole space runs out, or else the share of a chat.
func checkRoom(v demes.StorageView) []check {
	for _, room := range []demes.Room{demes.RoomFull, demes.RoomLow} {
		if v.Room == room {
			return []check{{Name: "files", Detail: roomVerdicts[room] + ": " + storageSummary(v), Advice: raiseLimit}}
		}
		for _, one := range v.Chats() {
			if one.Room == room {
				detail := fmt.Sprintf("%s in chat %s, which has %s left of its share of %s. In all, %s", roomVerdicts[room], wording.Short(one.Chat),
					humanparse.SizeText(max(one.Limit-one.Undelivered, 0)), humanparse.SizeText(one.Limit), storageSummary(v))
				return []check{{Name: "files", Detail: detail, Advice: aboutShares + " " + raiseLimit}}
			}
		}
	}
	return nil
}

func storageSummary(v demes.StorageView) string {
	files := fmt.Sprintf("files take %s of %s", humanparse.SizeText(v.Used), humanparse.SizeText(v.Limit))
	if v.Keeper != nil {
		files += " (" + humanparse.SizeText(v.Keeper.UndeliveredBytes) + " undelivered)"
	}
	return files + ", and the disk has " + humanparse.SizeText(v.Free) + " free"
}

// showChatStorage lists what each chat takes on a keeper.
func showChatStorage(ctx context.Context, t *task.Task, v demes.StorageView) {
	if t.JSON || len(v.Chats()) == 0 {
		return
	}
	list, _ := client.Get[task.ChatList](ctx, t.Node, "/chats") // without it, ids stand for the names
	rows := [][]string{{"chat", "added by", "files", "undelivered", "limit", "mailbox", "space for files"}}
	for _, one := range v.Chats() {
		by := addedBy(one, list.Chats)
		rows = append(rows, []string{wording.Short(one.Chat), by, humanparse.SizeText(one.Files), humanparse.SizeText(one.Undelivered),
			humanparse.SizeText(one.Limit), humanparse.SizeText(one.Mailbox), roomSigns[one.Room]})
	}
	t.Printf("\n")
	t.Table(rows)
}

// addedBy names who has added the keeper to a chat. A person who is in none of the chats has only an id.
func addedBy(one demes.ChatStorageView, chats []demes.ChatView) string {
	if one.BroughtBy == "" {
		return "you"
	}
	for _, chat := range chats {
		for _, m := range chat.Members {
			if m.Account == one.BroughtBy {
				return console.Plain(m.Name)
			}
		}
	}
	return wording.Short(one.BroughtBy)
}

// showKeeper prints a server's name, and what a keeper stores. storage may be nil.
func showKeeper(ctx context.Context, t *task.Task, node demes.NodeView, storage *demes.StorageView) {
	if node.Origin != "" {
		t.Printf("\nIt is the server at %s\n", node.Origin)
	}
	for _, service := range node.PushServices {
		t.Printf("%s\n", console.Plain(describePushService(service)))
	}
	if storage != nil && len(storage.Chats()) > 0 {
		t.Printf("\nIt stores %s in all: %s.\n", humanparse.SizeText(storage.Total), storageSummary(*storage))
		showChatStorage(ctx, t, *storage)
	}
}
