package chatcmd

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
)

func TestTheOfferToContinueDoesNotAdviseToWait(t *testing.T) {
	gone := []demes.Peer{{Name: "Di"}, {Name: "Eve"}}
	chat := demes.ChatView{ID: "abcdefghijkl", Phase: demes.PhaseLive, Mode: demes.ModeProvisional, DecidesByMail: true, CanContinue: gone}
	if got := continueQuestion(chat, gone); !strings.Contains(got, "do nothing") {
		t.Errorf("before the offer, the question is %q", got)
	}
	chat.OffersContinue = true
	if got, want := wording.Summary(chat), "live, a change waits: to go on, run demes chat continue -c abcdefgh"; got != want {
		t.Errorf("the state is %q, want %q", got, want)
	}
	want := `A change waits for Di and Eve. If you continue, it takes effect now.
One device, usually this one, then decides alone, until three people with DeMes installed are online together.
Nobody is removed and no message is lost, but the order of messages may change.
Continue without Di and Eve?`
	if got := continueQuestion(chat, gone); got != want {
		t.Errorf("the question is %q, want %q", got, want)
	}
}

func TestJoiningThemNamesWhatItUndoes(t *testing.T) {
	ann, di := &demes.ChangePerson{Name: "Ann"}, &demes.ChangePerson{Name: "Di\x1b[2J"}
	apart := &demes.ApartView{
		Step: demes.ApartConfirm, People: []demes.Peer{{Name: "Bo"}}, Overruled: []demes.Peer{{Name: "Ann"}, {Name: "Cy"}},
		Undone: []demes.ChangeView{{Kind: demes.ChangeRemoved, By: ann, Member: di}},
	}
	got := strings.Join(wording.ApartCosts(apart), "\n")
	for _, want := range []string{"are with Ann and Cy.", "Joining Bo may undo these changes:\n  Ann removed Di"} {
		if !strings.Contains(got, want) || strings.Contains(got, "\x1b") {
			t.Errorf("the question is %q, want plain text with %q", got, want)
		}
	}
}
