package api

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestDeprecatedFieldsRepeatTheirSuccessors(t *testing.T) {
	_, node, address := liveServer(t)
	conn := follow(t, address, "")
	expect(t, conn, "hello@0")
	chat := demes.ChatView{Head: demes.HeadView{Index: 7}, Members: []demes.MemberView{{Council: true}, {}}}
	node.Publish(demes.LiveEvent{Type: "members", Chat: "c", Detail: chat})
	detail, _ := next(t, conn).Detail.(map[string]any)
	members, _ := detail["members"].([]any)
	if detail["final"] != 7.0 || len(members) != 2 || members[0].(map[string]any)["elector"] != true || members[1].(map[string]any)["elector"] != false {
		t.Errorf("a live event has %v, want final 7 and only the first member as an elector", detail)
	}
	s, _ := newTestServer(t)
	var view struct{ Members []map[string]any }
	want(t, s, 200, ask{path: "chats/" + started(t, s)}, &view)
	if first := view.Members[0]; first["council"] != true || first["elector"] != true {
		t.Errorf("the founder is %v, want in the council and an elector", first)
	}
}

func TestFounderCanStartEveryChatOnce(t *testing.T) {
	for _, body := range []string{`{"title":"Ducks"}`, `{"title":"Ducks","lobby":true}`} {
		s, _ := newTestServer(t)
		var chat demes.ChatView
		want(t, s, 201, ask{method: "POST", path: "chats", body: body}, &chat)
		start := ask{method: "POST", path: "chats/" + chat.ID + "/start"}
		want(t, s, 202, start, nil)
		refused(t, s, 409, demes.CodeWrongPhase, start)
	}
}

func TestChatThatWasLeftCannotBeStarted(t *testing.T) {
	s, _ := newTestServer(t)
	var chat demes.ChatView
	want(t, s, 201, ask{method: "POST", path: "chats", body: `{"title":"Ducks"}`}, &chat)
	want(t, s, 202, ask{method: "POST", path: "chats/" + chat.ID + "/leave"}, nil)
	refused(t, s, 409, demes.CodeWrongPhase, ask{method: "POST", path: "chats/" + chat.ID + "/start"})
}
