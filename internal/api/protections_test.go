package api

import (
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

func TestAChangeThatIsNotStoredNamesTheFullDisk(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		s, chat := serverOf(t, ann), "chats/"+w.Group("Ducks", ann, bo).String()
		var first, second demes.InviteView
		want(t, serverOf(t, cy), 201, posting("chats/"+cy.Found("Geese").String()+"/invites", map[string]any{}), &first)
		want(t, serverOf(t, cy), 201, posting("chats/"+cy.Found("Swans").String()+"/invites", map[string]any{}), &second)
		cy.Stop()
		var join struct{ Join string }
		carriedOut(t, s, posting("joins", map[string]any{"link": first.Link}), &join)
		var open struct{ Invites []demes.OpenInviteView }
		want(t, s, 201, posting(chat+"/invites", map[string]any{}), nil)
		rest()
		want(t, s, 200, ask{path: chat + "/invites"}, &open)

		ann.Store.Fail(datadir.Full(nil))
		defer ann.Store.Fail(nil)
		for _, a := range []ask{
			{method: "PUT", path: "blocked/" + bo.AccountID.String()},
			{method: "PUT", path: "privacy", body: `{"hide_times":true}`},
			{method: "PUT", path: "privacy", body: `{"hide_read":true}`},
			{method: "PUT", path: "privacy", body: `{"hide_last_seen":true}`},
			{method: "PATCH", path: "notifications", body: `{"show":"nothing"}`},
			{method: "PATCH", path: "storage", body: `{"limit":2000000000}`},
			{method: "DELETE", path: "backup/schedule"},
			{method: "DELETE", path: "joins/" + join.Join},
			posting("joins", map[string]any{"link": second.Link}),
			posting("chats", map[string]any{"title": "Coots"}),
			{method: "PUT", path: chat + "/safety/" + bo.AccountID.String(), body: `{"verified":true}`},
			{method: "PATCH", path: chat + "/desk", body: `{"notify":"none"}`},
			{method: "DELETE", path: chat + "/invites/" + open.Invites[0].ID},
			{method: "DELETE", path: chat + "/members/" + bo.DeviceID.String()},
			{method: "POST", path: chat + "/leave"},
		} {
			for range 2 { // the first must not look like a success to the second
				refused(t, s, 507, demes.CodeStorageFull, a)
			}
		}
	})
}
