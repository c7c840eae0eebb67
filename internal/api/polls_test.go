package api

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
)

func TestAPollIsSentAndAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestServer(t)
		chat := started(t, s)
		at := "chats/" + chat + "/polls"
		var sent demes.MessageView
		carriedOut(t, s, ask{method: "POST", path: at, body: `{"question":"Tickets","options":["opera","cinema"],"kind":"claim","limit":3}`}, &sent)
		if sent.Text != "Tickets" || sent.Poll == nil || sent.Poll.Limit != 3 || !sent.Poll.Several || len(sent.Poll.Options) != 2 {
			t.Errorf("sent %+v", sent)
		}
		for _, body := range []string{`{"option":1}`, `{"option":"cinema"}`, `{"option":1,"back":true}`} {
			carriedOut(t, s, ask{method: "POST", path: at + "/" + sent.ID + "/choices", body: body}, nil)
			if got := fmt.Sprint(len(only(t, s, chat).Poll.Options[1].By)); (got == "0") != (body == `{"option":1,"back":true}`) {
				t.Errorf("after %s, %s have it", body, got)
			}
		}
		for _, body := range []string{`{"option":2}`, `{"option":-1}`, `{"option":"theatre"}`, `{"option":null}`, `{"option":[0]}`, `{}`, `{"option":1.5}`} {
			refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: at + "/" + sent.ID + "/choices", body: body})
		}
		for _, body := range []string{`{"question":"a","options":[]}`, `{"question":"a","options":["b"],"limit":2}`, `{"question":"a","options":["b"],"kind":"bet"}`} {
			refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: at, body: body})
		}
	})
}
