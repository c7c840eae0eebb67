package api

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestDeprecatedFieldsRepeatTheirSuccessors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		s, chat := serverOf(t, ann), ann.Found("Ducks")
		check := func(where string, raw []byte) (electors, others int) {
			var view struct {
				Final   uint64
				Head    struct{ Index uint64 }
				Members []struct{ Council, Elector bool }
			}
			if err := json.Unmarshal(raw, &view); err != nil || view.Final == 0 || view.Final != view.Head.Index {
				t.Errorf("%s has final %d and the index %d (%v)", where, view.Final, view.Head.Index, err)
			}
			for _, m := range view.Members {
				switch {
				case m.Elector != m.Council:
					t.Errorf("%s has the member %+v", where, m)
				case m.Elector:
					electors++
				default:
					others++
				}
			}
			return electors, others
		}
		stream := followPipe(t, s, "")
		bo.Enter(ann.Link(chat))
		for newcomers := 0; newcomers == 0; { // Bo is a member before he is in the council
			if event := stream.next(); event.Type == "members" {
				detail, _ := json.Marshal(event.Detail)
				_, newcomers = check("a live event", detail)
			}
		}
		if electors, _ := check("the chat", ask{path: "chats/" + chat.String()}.to(s).Body.Bytes()); electors == 0 {
			t.Error("the chat has no elector")
		}
	})
}

func TestFounderCanStartEveryChatOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, body := range []string{`{"title":"Ducks"}`, `{"title":"Ducks","lobby":true}`} {
			s, _ := newTestServer(t)
			var chat demes.ChatView
			want(t, s, 201, ask{method: "POST", path: "chats", body: body}, &chat)
			start := ask{method: "POST", path: "chats/" + chat.ID + "/start"}
			carriedOut(t, s, start, nil)
			refused(t, s, 409, demes.CodeWrongPhase, start)
		}
	})
}

func TestChatThatWasLeftCannotBeStarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestServer(t)
		var chat demes.ChatView
		want(t, s, 201, ask{method: "POST", path: "chats", body: `{"title":"Ducks"}`}, &chat)
		carriedOut(t, s, ask{method: "POST", path: "chats/" + chat.ID + "/leave"}, nil)
		refused(t, s, 409, demes.CodeWrongPhase, ask{method: "POST", path: "chats/" + chat.ID + "/start"})
	})
}
