package sample_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
)

var fifthRelease = compat.All()[4]

// correctHolders takes Cy from the holders of the messages before his join, where the fifth release counted him.
func (p *person) correctHolders(id demes.ChatID, messages json.RawMessage) []map[string]any {
	all := decode[[]map[string]any](p.w.t, messages)
	if p.w.release == fifthRelease && id.String() == p.w.Chats["Trip"] {
		for _, m := range all[:len(all)-1] {
			m["held_by"] = min(m["held_by"].(float64), 2)
		}
	}
	return all
}

func TestAStoredPrologueStillShows(t *testing.T) {
	in(t, fifthRelease, "prologue", func(w *world) {
		trip, cy := w.chat("Trip"), w.open("Cy")
		if poll := cy.messages(trip)[0]; !poll.StateMissing {
			w.t.Errorf("alone, Cy shows the result %+v", poll.Poll)
		}
		ann := w.open("Ann")
		w.talk(trip, ann, cy)
		want := []string{"When?", "Bring boots", "Hello"}
		if got := cy.texts(trip)[:len(want)]; !slices.Equal(got, want) {
			w.t.Errorf("Cy reads %q, want %q", got, want)
		}
		if settings := ann.view(trip).Settings; settings.History {
			w.t.Errorf("the update has chosen what guests see: %+v", settings)
		}
	})
}
