package nodecmd

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestARefusalNamesTheShareThatIsUsedUp(t *testing.T) {
	chats := []demes.ChatStorageView{{Chat: "empty", Limit: 5e6}, {Chat: "family", Files: 4e6, Undelivered: 3e6, Limit: 5e6, Room: demes.RoomFull}}
	got := checkRoom(demes.StorageView{Used: 3e6, Limit: 10e6, Keeper: &demes.KeeperStorageView{Chats: chats}})[0].Detail
	if want := "Files are refused in chat family, which has 2 MB left of its share of 5 MB"; !strings.HasPrefix(got, want) {
		t.Errorf("the problem is %q, want %q", got, want)
	}
}

func TestAServerFullOfDeliveredFilesHasNoProblem(t *testing.T) {
	v := demes.StorageView{Used: 5e6, Limit: 5e6, Free: 9e9, Keeper: &demes.KeeperStorageView{UndeliveredBytes: 1e6, Chats: []demes.ChatStorageView{{Files: 5e6, Limit: 5e6}}}}
	if problems := checkRoom(v); problems != nil {
		t.Errorf("the doctor finds %+v", problems)
	}
	if got, want := storageSummary(v), "files take 5 MB of 5 MB (1 MB undelivered), and the disk has 9 GB free"; got != want {
		t.Errorf("the summary is %q, want %q", got, want)
	}
}

func TestWhoAddedAChatIsNamed(t *testing.T) {
	chats := []demes.ChatView{{}, {Members: []demes.MemberView{{Account: "a", Name: "Ann"}}}}
	for account, want := range map[string]string{"": "you", "a": "Ann", "gone": "gone"} {
		if got := addedBy(demes.ChatStorageView{BroughtBy: account}, chats); got != want {
			t.Errorf("the account %q is shown as %q, want %q", account, got, want)
		}
	}
}
