package nodecmd

import (
	"context"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

var roomSigns = map[demes.Room]string{demes.RoomLow: "nearly full", demes.RoomFull: "full"}

// keeperStorage returns what a keeper stores, and a problem if it refuses files or soon will.
func keeperStorage(ctx context.Context, node *client.Client) (*demes.StorageView, []check) {
	v, err := client.Get[demes.StorageView](ctx, node, "/storage")
	if err != nil {
		return nil, unchecked("files", err)
	}
	return &v, checkRoom(v)
}

func checkRoom(v demes.StorageView) []check {
	found := map[demes.Room]bool{v.Room: true}
	for _, one := range v.Chats() {
		found[one.Room] = true
	}
	verdict := "Files will soon be refused"
	if found[demes.RoomFull] {
		verdict = "Files are refused"
	} else if !found[demes.RoomLow] {
		return nil
	}
	return []check{{Name: "files", Detail: verdict + ": " + storageSummary(v),
		Advice: "demes node storage shows each chat's share, and --limit raises it. Files also leave 1.1 GB of the disk free."}}
}

func storageSummary(v demes.StorageView) string {
	return fmt.Sprintf("files take %s of %s, and the disk has %s free", humanparse.SizeText(v.Used), humanparse.SizeText(v.Limit), humanparse.SizeText(v.Free))
}

// showChatStorage lists what each chat takes on a keeper.
func showChatStorage(t *task.Task, v demes.StorageView) {
	if t.JSON || len(v.Chats()) == 0 {
		return
	}
	rows := [][]string{{"chat", "added by", "files", "limit", "mailbox"}}
	for _, one := range v.Chats() {
		by := "you"
		if one.BroughtBy != "" {
			by = wording.Short(one.BroughtBy)
		}
		rows = append(rows, []string{wording.Short(one.Chat), by, humanparse.SizeText(one.Files), humanparse.SizeText(one.Limit), humanparse.SizeText(one.Mailbox), roomSigns[one.Room]})
	}
	t.Printf("\n")
	t.Table(rows)
}

// showKeeper prints a server's name, and what a keeper stores. storage may be nil.
func showKeeper(t *task.Task, node demes.NodeView, storage *demes.StorageView) {
	if node.Origin != "" {
		t.Printf("\nIt is the server at %s\n", node.Origin)
	}
	if storage != nil && len(storage.Chats()) > 0 {
		t.Printf("\nIt stores %s in all: %s.\n", humanparse.SizeText(storage.Total), storageSummary(*storage))
		showChatStorage(t, *storage)
	}
}
