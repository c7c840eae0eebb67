package api

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/apitest"
)

func TestAChatGoesOnWithoutThoseWhoAreGone(t *testing.T) {
	for _, body := range []string{"", "{}", `{"without":[]}`, `{"without":null}`, `{"without":["` + apitest.Gone[0].Device + `","` + apitest.Gone[1].Device + `"]}`} {
		s, node := newTestServer(t)
		node.Away = true
		chat := started(t, s)
		var view demes.ChatView
		want(t, s, 200, ask{path: "chats/" + chat}, &view)
		if len(view.CanContinue) != 2 {
			t.Fatalf("the chat can go on without %v, want two", view.CanContinue)
		}
		refused(t, s, 404, demes.CodeUnknownMember, ask{method: "POST", path: "chats/" + chat + "/continue", body: `{"without":["nobody"]}`})
		refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: "chats/" + chat + "/continue", body: `{"without":["` + apitest.Device.String() + `"]}`})
		for _, wrong := range []string{`{"without":"x"}`, `{"without":[1]}`, `{"without":{}}`} {
			refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: "chats/" + chat + "/continue", body: wrong})
		}
		var done continueOutput
		want(t, s, 202, ask{method: "POST", path: "chats/" + chat + "/continue", body: body}, &done)
		want(t, s, 200, ask{path: "chats/" + chat}, &view)
		if done.Chat != chat || view.Mode != demes.ModeSettled {
			t.Errorf("%q: answer %+v, then the chat is %s", body, done, view.Mode)
		}
	}
}

func TestAChatGoesOnWithoutAStalledHost(t *testing.T) {
	for _, body := range []string{"", `{"without":["` + apitest.Other.String() + `"]}`} {
		s, node := newTestServer(t)
		node.Starts = apitest.StallHost
		chat := started(t, s)
		want(t, s, 202, ask{method: "POST", path: "chats/" + chat + "/continue", body: body}, nil)
		var view demes.ChatView
		want(t, s, 200, ask{path: "chats/" + chat}, &view)
		if view.Host.Device != apitest.Device.String() || view.CanContinue != nil {
			t.Errorf("%q: %s hosts, and the chat can go on without %v; want this device, and nobody", body, view.Host.Name, view.CanContinue)
		}
	}
}

func TestADeviceJoinsTheOthersOnItsUsersWord(t *testing.T) {
	s, node := newTestServer(t)
	together := started(t, s)
	refused(t, s, 409, demes.CodeWrongPhase, ask{method: "POST", path: "chats/" + together + "/join-them"})

	node.Starts = func(v *demes.ChatView) { v.Apart = &demes.ApartView{Step: demes.ApartConfirm, People: apitest.Gone} }
	chat := started(t, s)
	want(t, s, 202, ask{method: "POST", path: "chats/" + chat + "/join-them"}, nil)
	var view demes.ChatView
	want(t, s, 200, ask{path: "chats/" + chat}, &view)
	if view.Apart == nil || view.Apart.Step != demes.ApartMoving || !slices.Equal(view.Apart.People, apitest.Gone) {
		t.Errorf("apart is %+v, want it moving to Bo and Cy", view.Apart)
	}
}

func TestThePeopleWhoAreApartAreNeverNull(t *testing.T) {
	s, node := newTestServer(t)
	node.Starts = func(v *demes.ChatView) { v.Apart = &demes.ApartView{Step: demes.ApartAskInvite} }
	var view demes.ChatView
	want(t, s, 200, ask{path: "chats/" + started(t, s)}, &view)
	if view.Apart == nil || view.Apart.People == nil {
		t.Errorf("apart is %#v, want an empty list of people", view.Apart)
	}
}
