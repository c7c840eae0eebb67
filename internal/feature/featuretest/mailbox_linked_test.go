package featuretest

import (
	"crypto/ed25519"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// withPipe is a transport that also advertises an address for browsers.
type withPipe struct{ node.Transport }

func (t withPipe) Addresses() []string {
	return append(t.Transport.Addresses(), "/dns/chat.example/tcp/443/wss")
}

// addServer gives the chat a keeper that browsers can dial.
func (w *mailWorld) addServer(admin *nodetest.Person) *nodetest.Person {
	box := w.Add("Box", func(c *node.Config) {
		open := c.OpenTransport
		c.Keeper = true
		c.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
			transport, err := open(key, h)
			return withPipe{transport}, err
		}
	})
	link, _, err := admin.InviteKeeper(ctx, w.chat)
	w.must(err)
	box.Enter(link)
	time.Sleep(time.Minute)
	return box
}

func TestABrowserHasLinksOnlyInAChatWithAServer(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, web := w.person("Ann"), w.browser("Web")
		wantLinks := func(want bool, why string) {
			w.t.Helper()
			isLinkable := len(w.namesOf(ann, func(m demes.MemberView) bool { return m.Linkable })) == 1
			seesAnn := slices.Contains(w.namesOf(web, func(m demes.MemberView) bool { return m.Online }), "Ann")
			_, losesFiles := wording.LeftOut(ann.View(w.chat), 1<<30)
			if got := []bool{web.View(w.chat).Linked, isLinkable, seesAnn, !losesFiles}; slices.Contains(got, !want) {
				w.t.Errorf("%s: linked, linkable, has presence, gets large files: %v", why, got)
			}
		}
		w.found(ann)
		w.admit(ann, web)
		box, served := w.addServer(ann), w.chat
		wantLinks(true, "with a server")
		w.found(ann)
		w.admit(ann, web)
		wantLinks(false, "in another chat of the same people")
		w.chat = served
		w.must(ann.RemoveMember(ctx, w.chat, box.DeviceID))
		time.Sleep(time.Minute)
		wantLinks(false, "after the server's removal")
	})
}

func TestALinkedBrowserHandsOverToAnInstalledDeviceOnlyOnRequest(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, web, bo := w.person("Ann"), w.browser("Web"), w.person("Bo")
		w.found(ann)
		w.admit(ann, web)
		w.addServer(ann)
		w.must(ann.LeaveChat(ctx, w.chat))
		time.Sleep(time.Minute)
		w.wantVoters(web, "Web")
		w.admit(web, bo)
		w.wantVoters(web, "Web")
		w.must(web.Handover(ctx, w.chat, &bo.DeviceID))
		time.Sleep(time.Minute)
		w.wantVoters(web, "Bo")
		w.wantHost("Bo", web, bo)
	})
}
