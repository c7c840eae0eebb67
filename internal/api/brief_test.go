package api

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestABriefStreamSendsAMessageOnce(t *testing.T) {
	sent := demes.MessageView{ID: "m", Text: "a duck", State: demes.StateSent, HeldBy: 1}
	settled := sent
	settled.Position, settled.State, settled.HeldBy = new(uint64(7)), demes.StateSettled, 3
	edited, other, deleted := settled, settled, sent
	edited.Text, other.ID, deleted.Deleted = "a goose", "n", true
	arrives := demes.LiveEvent{Type: "message", Chat: "c", Message: &sent}
	for name, c := range map[string]struct {
		before  []demes.LiveEvent
		settles []demes.MessageView
		isBrief bool
	}{
		"known":                 {[]demes.LiveEvent{arrives}, []demes.MessageView{settled}, true},
		"unknown":               {nil, []demes.MessageView{settled}, false},
		"changed":               {[]demes.LiveEvent{arrives}, []demes.MessageView{edited}, false},
		"beside an unknown one": {[]demes.LiveEvent{arrives}, []demes.MessageView{settled, other}, false},
		"in another chat":       {[]demes.LiveEvent{{Type: "message", Chat: "d", Message: &sent}}, []demes.MessageView{settled}, false},
		"deleted":               {[]demes.LiveEvent{arrives, {Type: "message", Chat: "c", Message: &deleted}}, []demes.MessageView{settled}, false},
		"cleared":               {[]demes.LiveEvent{arrives, {Type: "cleared", Chat: "c"}}, []demes.MessageView{settled}, false},
	} {
		views := sentViews{}
		for _, event := range c.before {
			views.abbreviate(event)
		}
		event := demes.LiveEvent{Seq: 2, Run: "r", Type: "settled", Chat: "c", Messages: c.settles}
		var want any = shownEvent(event)
		if c.isBrief {
			want = PlacedEvent{EventPlace{2, "r"}, "placed", "c", []MessagePlace{{"m", 7, 3}}}
		}
		if got := views.abbreviate(event); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
		if _, isKept := views[messageKey{"c", "m"}]; isKept {
			t.Errorf("%s: the settled message is still remembered", name)
		}
	}
}

func TestABriefStreamRemembersFewMessages(t *testing.T) {
	views := sentViews{}
	for i := range 3 * maxRemembered {
		views.abbreviate(demes.LiveEvent{Type: "message", Chat: "c", Message: &demes.MessageView{ID: fmt.Sprint(i)}})
	}
	if len(views) > maxRemembered {
		t.Errorf("%d messages are remembered, want at most %d", len(views), maxRemembered)
	}
}

func TestOnlyClientsThatAskGetBriefEvents(t *testing.T) {
	longtest.OrRace(t)
	w := nodetest.ForTest(t)
	ann, bo := w.Add("Ann"), w.Add("Bo")
	id := w.Group("Ducks", ann, bo, w.Add("Cy"))
	_, address := listening(t, bo)
	streams := map[string]*websocket.Conn{"settled": follow(t, address, ""), "placed": follow(t, address, "?brief=true")}
	for _, conn := range streams {
		next(t, conn) // hello
	}
	bo.Cut() // so that the message is shown before it settles
	bo.Say(id, "a duck")
	bo.Heal()
	for want, conn := range streams {
		got := ""
		for got != "settled" && got != "placed" {
			got = next(t, conn).Type
		}
		if got != want {
			t.Errorf("the message settles with %s, want %s", got, want)
		}
	}
	_, response, err := dial(t, address, "?brief=maybe", nil)
	if err == nil || response.StatusCode/100 != 4 {
		t.Errorf("brief=maybe is not refused: %v", err)
	}
}
