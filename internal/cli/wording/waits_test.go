package wording

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
)

func TestAMissingFileNamesItsHolder(t *testing.T) {
	missing := demes.FileView{Waits: demes.WaitsForConnection, WaitsFor: &demes.Peer{Name: "Ana"}}
	if got := FileWait(missing); got != "Arrives when you and Ana can connect" {
		t.Errorf("a missing file says %q", got)
	}
}

func TestTheSenderIsToldWhichPhotoHasNoCopy(t *testing.T) {
	files := []demes.FileView{
		{Name: "lake.jpg", Type: "image/jpeg", Waits: demes.WaitsForConnection, Reduced: &demes.ReducedFile{}},
		{Name: "hill.heic", Type: "image/heic", Waits: demes.WaitsForConnection},
	}
	for count, want := range []string{"arrives as a smaller copy", "no smaller copy of " + console.InQuotes("hill.heic")} {
		if got := LargeFiles(files[:count+1]); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}

func TestTheHintNamesTheCopyThatHasArrived(t *testing.T) {
	photo := demes.FileView{Preview: []byte{1}, Reduced: &demes.ReducedFile{Here: true}}
	if got := PreviewHint(photo); !strings.Contains(got, "2 megapixels has arrived") {
		t.Errorf("the hint is %q", got)
	}
}

func TestWhoIsLeftOutOfALargeFileIsNamed(t *testing.T) {
	chat := demes.ChatView{Members: []demes.MemberView{
		{Name: "Ann"}, {Name: "Bo", MailLimit: 10}, {Name: "Bo", MailLimit: 10}, {Name: "Cy", MailLimit: 20, Browser: true},
	}}
	for size, want := range map[int64]string{
		10: "",
		11: "It reaches Bo only when you can connect.",
		21: "It will not reach Cy in a browser. It reaches Bo only when you can connect.",
	} {
		if got, isForGood := LeftOut(chat, size); got != want || isForGood != (size > 20) {
			t.Errorf("%d bytes: got %q and %v, want %q", size, got, isForGood, want)
		}
	}
}

func TestALargeFileGoesThroughAKeeperThatIsOnline(t *testing.T) {
	for online, want := range map[bool]string{true: "It reaches Bo through the server, once that has it.", false: "It reaches Bo only when you can connect."} {
		chat := demes.ChatView{Members: []demes.MemberView{{Name: "Bo", MailLimit: 10}, {Keeper: true, Online: online}}}
		if got, _ := LeftOut(chat, 11); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
