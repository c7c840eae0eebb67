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
	if got, want := wording.Summary(chat), "live, a change has waited for days: to go on, run demes chat continue -c abcdefgh"; got != want {
		t.Errorf("the state is %q, want %q", got, want)
	}
	want := `A change has waited for Di and Eve for three days or more. If you continue, it takes effect now.
Nobody is removed and no message is lost, but the order of messages may change.
Continue without Di and Eve?`
	if got := continueQuestion(chat, gone); got != want {
		t.Errorf("the question is %q, want %q", got, want)
	}
}
