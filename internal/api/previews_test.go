package api

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestPreviewsBeginWithTheLatestChat(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		s, ducks, geese := serverOf(t, ann), w.Group("Ducks", ann, cy), w.Group("Geese", ann, bo)
		say := func(p *nodetest.Person, chat demes.ChatID, text string) {
			time.Sleep(time.Minute)
			w.Settle(chat, p.Say(chat, text), ann)
		}
		say(ann, ducks, "quack")
		time.Sleep(time.Minute)
		ann.Found("Empty")
		say(ann, geese, "honk")
		want(t, s, 200, ask{method: "PUT", path: "blocked/" + cy.View(ducks).Members[memberAt(cy.View(ducks))].Account}, nil)
		for range 10 {
			say(cy, ducks, "unwanted")
		}
		want(t, s, 202, ask{method: "PATCH", path: "chats/" + geese.String(), body: `{"settings":{"disappear_after_s":5}}`}, nil)
		say(ann, geese, "soon gone")
		time.Sleep(time.Minute)
		var list previewsOutput
		want(t, s, 200, ask{path: "previews"}, &list)
		var got []string
		for _, p := range list.Previews {
			got = append(got, "-")
			if p.Last != nil {
				got[len(got)-1] = p.Last.Text
			}
		}
		if fmt.Sprint(got) != "[honk - quack]" {
			t.Errorf("the previews are %q", got)
		}
	})
}

// memberAt returns where a view lists its own device.
func memberAt(v demes.ChatView) int {
	return slices.IndexFunc(v.Members, func(m demes.MemberView) bool { return m.Device == v.Me })
}

func TestTheDeskSaysWhetherSomethingUnreadIsForTheUser(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chat := w.Group("Ducks", ann, bo)
		path, own := "chats/"+chat.String(), ann.Say(chat, "who comes?")
		for body, mentioned := range map[string]bool{
			`{"text":"hello"}`: false, `{"text":"hello @Bo"}`: false, `{"text":"hello @Ann"}`: true, `{"text":"I do","reply_to":"` + own.String() + `"}`: true,
		} {
			want(t, serverOf(t, bo), 202, ask{method: "POST", path: path + "/messages", body: body}, nil)
			w.Settle(chat, bo.Say(chat, "and more"), ann)
			rest()
			if desk := ann.View(chat).Desk; desk.Mentioned != mentioned || desk.Unread != 2 {
				t.Errorf("after %s, the desk is %+v", body, desk)
			}
			want(t, serverOf(t, ann), 202, ask{method: "POST", path: path + "/read", body: fmt.Sprintf(`{"position":%d}`, ann.View(chat).Position)}, nil)
			rest()
			if ann.View(chat).Desk.Mentioned {
				t.Errorf("%s still counts after it was read", body)
			}
		}
	})
}

func TestTheMarkOfAForwardReachesTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		s, path := serverOf(t, ann), "chats/"+w.Group("Ducks", ann, bo).String()
		var copied demes.MessageView
		want(t, s, 202, ask{method: "POST", path: path + "/messages", body: `{"text":"own"}`}, nil)
		want(t, s, 202, ask{method: "POST", path: path + "/messages", body: `{"text":"txet","forwarded":true}`}, &copied)
		rest()
		want(t, s, 202, ask{method: "PATCH", path: path + "/messages/" + copied.ID, body: `{"text":"text"}`}, nil)
		want(t, s, 202, ask{method: "POST", path: path + "/polls", body: `{"question":"poll","options":["yes"],"forwarded":true}`}, nil)
		rest()
		var page demes.PageView
		want(t, serverOf(t, bo), 200, ask{path: path + "/messages"}, &page)
		got := ""
		for _, m := range page.Messages {
			got += fmt.Sprintln(m.Text, m.Forwarded)
		}
		if got != "own false\ntext true\npoll true\n" {
			t.Errorf("Bo sees:\n%s", got)
		}
	})
}
