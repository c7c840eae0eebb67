package task

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestAChatIsChosenByItsTitleInAnyForm(t *testing.T) {
	var all []demes.ChatView
	for i, title := range []string{"Café", "Café Berlin", "Straße", "Łódź 2026", "Hike", "hike", "کتاب\u200cها", "کتابخانه", "ラーメン部", "Résumé", "Resumes"} {
		all = append(all, demes.ChatView{ID: fmt.Sprint("id", i), Title: title})
	}
	for word, want := range map[string]string{
		"Cafe\u0301": "Café", "cafe": "Café", "cafe b": "Café Berlin", "STRASSE": "Straße", "lodz": "Łódź 2026", "۲۰۲۶": "Łódź 2026", "hike": "hike", "Hike": "Hike",
		"كتابها": "کتاب\u200cها", "らーめん": "ラーメン部", "RÉSUMÉ": "Résumé", "resume": "Resumes",
		"HIKE": `"Hike" (id4), "hike" (id5)`, "caf": `"Café" (id0), "Café Berlin" (id1)`, "كتاب": "\"کتاب\u200cها\" (id6), \"کتابخانه\" (id7)",
	} {
		if chat, err := chooseChat(all, word); outcome(chat.Title, err) != want {
			t.Errorf("%q: got %q, want %q", word, outcome(chat.Title, err), want)
		}
	}
}

func TestNewNotesComeBeforeRestoredOnes(t *testing.T) {
	restored := demes.ChatView{ID: "restored", Title: "Note to self", Notes: true, Phase: demes.PhaseLeft, Problem: &demes.ProblemView{Code: demes.CodeRestored}}
	live := demes.ChatView{ID: "live", Title: "Note to self", Notes: true, Phase: demes.PhaseLive}
	for word, want := range map[string]string{"note": "live", "Note to self": "live", "": "live", "restored": "restored"} {
		if chat, err := chooseChat([]demes.ChatView{restored, live}, word); chat.ID != want {
			t.Errorf("%q chooses %q, want %q: %v", word, chat.ID, want, err)
		}
	}
	left := demes.ChatView{ID: "left", Title: "Note to self", Phase: demes.PhaseLeft}
	shared := demes.ChatView{ID: "shared", Title: "Notes of the club", Phase: demes.PhaseLive}
	for _, all := range [][]demes.ChatView{{restored, restored}, {restored, live, live}, {restored, live, left}, {restored, left}, {restored, shared}} {
		if chat, err := chooseChat(all, "note"); err == nil {
			t.Errorf("chose %q among %s", chat.ID, titles(all))
		}
	}
}

// outcome is the name that was chosen, or else what the user is told to choose from.
func outcome(name string, err error) string {
	if problem, is := errors.AsType[*demes.Error](err); is {
		_, name, _ = strings.Cut(problem.Detail, ": ")
	}
	return name
}

func TestAUserWithoutACurrentChatIsToldWhy(t *testing.T) {
	revoked := &demes.ProblemView{Code: demes.CodeDeviceRevoked, Title: "This device was removed from your account"}
	for want, chat := range map[string]demes.ChatView{
		"you were removed from": {Title: "Ducks", Phase: demes.PhaseRemoved},
		revoked.Title:           {Title: "Ducks", Phase: demes.PhaseRemoved, Problem: revoked},
	} {
		_, err := chooseChat([]demes.ChatView{chat}, "")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
