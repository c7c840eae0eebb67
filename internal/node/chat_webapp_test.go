package node_test

import (
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

const annsApp, bosApp = "https://ann.example/", "https://bo.example/"

func hasWebApp(address string) func(demes.ChatView) bool {
	return func(v demes.ChatView) bool { return v.WebApp == address }
}

func setDeviceWebApp(t *testing.T, p *nodetest.Person, address string) {
	t.Helper()
	err := p.ChangeNetworkSettings(t.Context(), demes.NetworkChange{WebApp: &address})
	succeeds(t, err)
}

func invitesTo(t *testing.T, p *nodetest.Person, id demes.ChatID, want string) {
	t.Helper()
	if got, err := p.WebAppForInvite(t.Context(), id); got != want || err != nil {
		t.Errorf("a link names %q (%v), want %q", got, err, want)
	}
}

func TestEveryMembersLinksNameTheChatsBrowserApp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		setDeviceWebApp(t, ann, annsApp)
		setDeviceWebApp(t, bo, bosApp)
		id := w.Group("Ducks", ann, bo, cy)
		allSee(w, id, "the founder's address", hasWebApp(annsApp), ann, bo, cy)
		invitesTo(t, bo, id, annsApp)
		invitesTo(t, cy, id, annsApp)
		isRefused(t, "a member's address", bo.SetChatWebApp(ctx, id, bosApp))

		succeeds(t, ann.SetChatWebApp(ctx, id, ""))
		allSee(w, id, "no address", hasWebApp(""), ann, bo, cy)
		invitesTo(t, ann, id, annsApp)
		invitesTo(t, bo, id, bosApp)
		invitesTo(t, cy, id, "")
		if got := ann.View(id).WebApp; got != "" {
			t.Errorf("an invite has brought back the removed address: %q", got)
		}
	})
}

func TestAChatGetsItsBrowserAppOnlyFromAnAdmin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		id := w.Group("Ducks", ann, bo)
		setDeviceWebApp(t, ann, annsApp)
		setDeviceWebApp(t, bo, bosApp)
		invitesTo(t, bo, id, bosApp)
		if got := bo.View(id).WebApp; got != "" {
			t.Errorf("a member's invite has given the chat %q", got)
		}
		invitesTo(t, ann, id, annsApp)
		allSee(w, id, "the admin's address", hasWebApp(annsApp), ann, bo)
		if err := bo.SetChatWebApp(t.Context(), id, "Bo.Example"); err == nil {
			t.Error("the first guest can choose whom later guests trust")
		}
	})
}
