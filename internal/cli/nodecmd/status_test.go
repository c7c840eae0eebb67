package nodecmd

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// apartAt is a chat that waits for Di, while others go on in another copy.
func apartAt(step demes.ApartStep, people ...string) demes.ChatView {
	chat := demes.ChatView{
		ID: demes.ChatID{1}.String(), Title: "Ducks", Phase: demes.PhaseLive, Mode: demes.ModeProvisional,
		CanContinue: []demes.Peer{{Name: "Di"}}, Apart: &demes.ApartView{Step: step},
	}
	for _, name := range people {
		chat.Apart.People = append(chat.Apart.People, demes.Peer{Name: name})
	}
	return chat
}

// TestEachStepOfMembersWhoAreApartIsOneInstruction: it stands in place of the waiting.
// away/apart.script reaches two of the steps with real nodes.
func TestEachStepOfMembersWhoAreApartIsOneInstruction(t *testing.T) {
	knocking, refused := apartAt(demes.ApartKnocking, "Bo", "Cy"), apartAt(demes.ApartAskInvite, "Bo", "Cy")
	knocking.Apart.Code = "482913"
	for want, chat := range map[string]demes.ChatView{
		"this device is joining Bo and Cy by itself: nothing to do":                                                apartAt(demes.ApartMoving, "Bo", "Cy"),
		"another copy goes on with Bo and Cy: if you know them, run demes chat join-them -c aeaaaaaa":              apartAt(demes.ApartConfirm, "Bo", "Cy"),
		"you joined while some were away: wait for Bo or Cy to let you in (code 482913)":                           knocking,
		"the others go on without this device: ask Bo or Cy for a new invite, then run demes join LINK":            refused,
		"this device is unknown to Bo\ufffd[2J Eve: send them the link that you get with demes invite -c aeaaaaaa": apartAt(demes.ApartInvite, "Bo\x1b[2J\nEve"),
	} {
		if got := wording.Summary(chat); got != "live, "+want {
			t.Errorf("at %s the list says %q, want %q", chat.Apart.Step, got, want)
		}
		var out strings.Builder
		status := task.Task{Console: &console.Console{Stdout: &out}, Node: &client.Client{}}
		showDetails(&status, demes.NodeView{}, task.ChatList{Chats: []demes.ChatView{chat}})
		if got := out.String(); !strings.Contains(got, "live, "+want+"\n") || strings.Contains(got, "!") {
			t.Errorf("at %s the details are\n%s", chat.Apart.Step, got)
		}
	}
}

func TestStatusNamesDissenters(t *testing.T) {
	chat := demes.ChatView{Title: "Ducks"}
	if got := checkDissent(chat); got != nil {
		t.Errorf("without dissenters: got %+v", got)
	}
	chat.Dissenters = []demes.Peer{{Device: "1", Name: "Bo"}, {Device: "2", Name: "Cy"}, {Device: "3", Name: "Bo"}}
	const want = `"Ducks": Bo and Cy have this chat in a different order`
	if got := checkDissent(chat); len(got) != 1 || got[0].Detail != want {
		t.Errorf("got %+v, want %q", got, want)
	}
}
