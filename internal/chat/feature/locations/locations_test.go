package locations

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAMessageIsAPlaceByItsPresentText(t *testing.T) {
	show := func(text string, edits ...string) *demes.LocationView {
		m, v := feature.Message{Content: &wire.MessageContent{Text: text}}, &demes.MessageView{}
		for _, edit := range edits {
			m.Changes = append(m.Changes, feature.Change{Says: &wire.Amend{Kind: &wire.Amend_Edit{Edit: edit}}})
		}
		Locations{}.ShowMessage(v, m)
		return v.Location
	}
	at := demes.LocationView{Latitude: 1.5, Longitude: -2, AccuracyM: 9, Label: "Here\nat eight"}
	if got := show("somewhere", Text(at)); got == nil || *got != at {
		t.Errorf("got %v, want %v", got, at)
	}
	if show(Text(at), "never mind") != nil || show("see geo:1,2") != nil || show("geo:1,2 and more") != nil {
		t.Error("a text is shown as a place")
	}
}
