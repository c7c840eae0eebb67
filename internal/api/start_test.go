package api

import (
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
)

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
