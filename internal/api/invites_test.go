package api

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
)

func TestInvitesAreListedAndCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestServer(t)
		path := "chats/" + started(t, s) + "/invites"
		var made demes.InviteView
		var open invitesOutput
		want(t, s, 201, ask{method: "POST", path: path, body: `{"uses":3}`}, &made)
		refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: path, body: `{"history":true}`})
		rest()
		want(t, s, 200, ask{path: path}, &open)
		if len(open.Invites) != 1 || made.ID == "" || open.Invites[0].ID != made.ID || open.Invites[0].UsesLeft != 3 || open.Invites[0].History {
			t.Fatalf("made %q, and the list is %+v", made.ID, open.Invites)
		}
		carriedOut(t, s, ask{method: "DELETE", path: path + "/" + made.ID}, nil)
		refused(t, s, 404, demes.CodeUnknownInvite, ask{method: "DELETE", path: path + "/" + made.ID})
		want(t, s, 200, ask{path: path}, &open)
		if open.Invites == nil || len(open.Invites) > 0 {
			t.Errorf("after cancelling, the list is %#v", open.Invites)
		}
	})
}

func TestInvitesNameTheBrowserApp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestServer(t)
		path := "chats/" + started(t, s) + "/invites"
		wantLink := func(method, body, prefix string) string {
			t.Helper()
			var made demes.InviteView
			want(t, s, map[string]int{"POST": 201, "PUT": 200}[method], ask{method: method, path: path, body: body}, &made)
			if !strings.HasPrefix(made.Link, prefix) || made.ID == "" || made.QRSVG == "" {
				t.Errorf("%s %s makes %q with the id %q, want %s…", method, body, made.Link, made.ID, prefix)
			}
			rest()
			return made.Link
		}
		plain := wantLink("POST", `{}`, "demes://join#")

		var settings demes.NetworkSettings
		want(t, s, 200, ask{method: "PATCH", path: "network/settings", body: `{"web_app":" Chat.Example.org "}`}, &settings)
		refused(t, s, 400, demes.CodeBadInput, ask{method: "PATCH", path: "network/settings", body: `{"web_app":"http://example.org"}`})
		if settings.WebApp != "https://chat.example.org/" {
			t.Errorf("the address is %q", settings.WebApp)
		}
		web := wantLink("POST", `{}`, "https://chat.example.org/#join=")
		wantLink("PUT", `{"link":"`+plain+`"}`, "https://chat.example.org/#join=")
		wantLink("POST", `{"keeper":true}`, "demes://join#")

		want(t, s, 200, ask{method: "PATCH", path: "network/settings", body: `{"web_app":""}`}, &settings)
		wantLink("PUT", `{"link":"`+web+`"}`, "https://chat.example.org/#join=") // the chat has got the address

		chat := strings.TrimSuffix(path, "/invites")
		refused(t, s, 400, demes.CodeBadInput, ask{method: "PATCH", path: chat, body: `{"web_app":"http://example.org"}`})
		want(t, s, 202, ask{method: "PATCH", path: chat, body: `{"web_app":"Other.Example.org"}`}, nil)
		wantLink("POST", `{}`, "https://other.example.org/#join=")
		want(t, s, 202, ask{method: "PATCH", path: chat, body: `{"web_app":""}`}, nil)
		wantLink("PUT", `{"link":"`+web+`"}`, "demes://join#")
	})
}
