package sample_test

import (
	"testing"

	"github.com/demes-chat/demes"
)

// The fifth release showed the import with the file after the one that omits it.
func TestOverlappingImportsAreMergedAndKeepTheirIDs(t *testing.T) {
	in(t, fifthRelease, "imports", func(w *world) {
		t, trip, bo := w.t, w.chat("Trip"), w.open("Bo")
		w.until("Bo shows the merged past", func() bool {
			var shown string
			for _, m := range must(bo.Past(t.Context(), trip, demes.PastQuery{Limit: 100}))(t).Messages {
				shown += m.Text
				for _, file := range m.Files {
					shown += "<" + file.Name + ">"
				}
			}
			return shown == "a<rows.txt>bcd"
		})
		for _, old := range decode[[]demes.MessageView](t, w.Profile("Bo").Past[trip.String()]) {
			if got := must(bo.FindAnyMessage(t.Context(), trip, must(demes.ParseEventID(old.ID))(t)))(t); got.Text != old.Text {
				t.Errorf("the id of %q names %q", old.Text, got.Text)
			}
		}
	})
}
