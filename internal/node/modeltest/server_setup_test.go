package modeltest

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/wire"
)

// family is a world of three browsers, whose chat began with a setup link. All are online.
type family struct {
	*habitWorld
	ben, ana, cy *resident
}

func withFamily(t *testing.T, story func(f *family)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		setup := mailSetup{hasServer: true, linksBrowsers: true, bySetupLink: true, browser: "Ben1 Ana1 Cy1 Di1"}
		w := newHabitWorld(t, 0, setup, daily, daily, daily)
		w.come(w.residents...)
		story(&family{w, w.residents[0], w.residents[1], w.residents[2]})
	})
}

// addServerBySetupLink starts a server with an empty disk, and has Ben add it to the group.
func (w *mailWorld) addServerBySetupLink() {
	w.server.device = w.addDevice(w.operator)
	w.server.start()
	w.must(w.founder().ServerRequests().Add(ctx, w.chat, "Open this:\n"+w.setupLink()+"\nRegards"))
}

func (w *mailWorld) setupLink() string {
	link, _, err := w.server.SetupLink(ctx)
	w.must(err)
	return link
}

// uses reports whether a device shows the running server as a chat's only keeper, and as its mailbox.
func (f *family) uses(r *resident, chat demes.ChatID) bool {
	v, _ := r.Chat(ctx, chat)
	keepers := slices.DeleteFunc(slices.Clone(v.Members), func(m demes.MemberView) bool { return !m.Keeper })
	if len(keepers) != 1 || keepers[0].Server == nil || v.ServerRequest != nil {
		return false
	}
	return keepers[0].Device == f.server.id.String() && keepers[0].Server.InUse
}

func (f *family) requireUse(chat demes.ChatID, people ...*resident) {
	f.t.Helper()
	for _, r := range people {
		if !f.waitUntil(3*time.Minute, func() bool { return f.uses(r, chat) }) {
			v, _ := r.Chat(ctx, chat)
			there, _ := f.server.Chat(ctx, chat)
			members, _ := json.Marshal(v.Members)
			f.fatalf("%s does not use the server in %q (%+v), at %d against its %d: %s", r.name, v.Title, v.ServerRequest, v.Head.Index, there.Head.Index, members)
		}
	}
}

func (f *family) requireCode(err error, code demes.Code) {
	f.t.Helper()
	if !errors.Is(err, &demes.Error{Code: code}) {
		f.fatalf("got %v, want %s", err, code)
	}
}

func (f *family) agreeAndMessage(from, to *resident) demes.ChatID {
	f.must(from.ServerRequests().Answer(f.chat, true))
	return f.chatID(from.Message(ctx, "", []demes.AccountID{to.owner.account}))
}

func (f *family) found(r *resident) demes.ChatID { return f.chatID(r.FoundLive(ctx, "Geese")) }

func TestASetupLinkWorksOnceAndExpires(t *testing.T) {
	withFamily(t, func(f *family) {
		f.requireUse(f.chat, f.residents...)
		stranger, link, late := f.addResident(daily), f.setupLink(), f.setupLink()
		f.requireCode(f.cy.ServerRequests().Add(ctx, f.chat, link), demes.CodeNotAllowed)
		first := f.found(stranger)
		f.must(stranger.ServerRequests().Add(ctx, first, link))
		f.requireUse(first, stranger)
		f.requireCode(stranger.ServerRequests().Add(ctx, f.found(stranger), link), demes.CodeRefused)
		f.close()
		f.pass(23 * time.Hour)
		f.come(f.cy)
		_, err := f.cy.ServerRequests().CheckLink(ctx, late)
		f.must(err)
		f.close()
		f.pass(2 * time.Hour)
		f.come(f.cy)
		f.requireCode(f.cy.ServerRequests().Add(ctx, f.found(f.cy), late), demes.CodeRefused)
	})
}

func TestNewChatsGetTheServerOnlyWithConsent(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		unasked := f.chatID(f.cy.Message(ctx, "Unasked", []demes.AccountID{f.ben.owner.account}))
		private := f.agreeAndMessage(f.cy, f.ana)
		if !f.uses(f.cy, private) {
			f.fatalf("the private chat does not begin with the server")
		}
		f.requireUse(private, f.ana)
		declined := f.chatID(f.cy.StartWith(ctx, "Declined", []demes.AccountID{f.ben.owner.account}, false))
		f.pass(time.Minute)
		if f.uses(f.cy, unasked) || f.uses(f.cy, declined) {
			f.fatalf("a chat has got the server without consent")
		}
		titles, err := f.ben.ChatsSharingMailbox(ctx, f.chat)
		if err != nil || !slices.Equal(titles, []string{"Unasked", "Declined"}) {
			f.fatalf("removing the server is said to cut off %q, %v", titles, err)
		}
		f.must(f.cy.ServerRequests().Add(ctx, unasked, ""))
		f.requireUse(unasked, f.cy, f.ben)
	})
}

func TestANewChatGetsAServerThatWasDownAfterARestart(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.server.stop()
		f.pass(time.Minute)
		private := f.agreeAndMessage(f.cy, f.ana)
		f.cy.stop()
		f.server.start()
		f.come(f.cy)
		f.requireUse(private, f.cy, f.ana)
	})
}

func TestAReplacedServerGetsAllChatsBack(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		private := f.agreeAndMessage(f.cy, f.ana)
		f.requireUse(private, f.cy, f.ana)
		f.server.stop()
		f.pass(time.Minute)
		f.addServerBySetupLink()
		f.requireUse(f.chat, f.residents...)
		f.requireUse(private, f.cy, f.ana)
	})
}

func TestABrowserThatIsOnlineCanBeAdded(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		group := f.found(f.ben)
		f.must(f.ben.AddPeople(ctx, group, []demes.AccountID{f.cy.owner.account}))
		if !f.waitUntil(time.Minute, func() bool { _, err := f.cy.Chat(ctx, group); return err == nil }) {
			f.fatalf("Cy has not joined")
		}
	})
}

func TestOnePersonBringsALimitedNumberOfChats(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		var last demes.ChatID
		for range servers.MaxBrought {
			last = f.found(f.cy)
			f.must(f.cy.ServerRequests().Add(ctx, last, ""))
		}
		more := f.found(f.cy)
		f.requireCode(f.cy.ServerRequests().Add(ctx, more, ""), demes.CodeChatFull)
		f.requireUse(f.agreeAndMessage(f.ana, f.ben), f.ana)
		f.must(f.cy.RemoveMember(ctx, last, f.server.id))
		f.pass(time.Minute)
		f.must(f.cy.ServerRequests().Add(ctx, more, ""))
		f.requireUse(more, f.cy)
	})
}

// Ana is linked to the server through the home chat, so her first Have arrives before the server knows of her.
func TestAGuestGetsTheOfferOfAServerThatLagsBehind(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		private := f.agreeAndMessage(f.cy, f.ana)
		f.cy.endpoint.Load().SetFaults([]wire.Fault{{Peer: f.server.id, DelayMs: 3000}})
		f.requireUse(private, f.ana)
	})
}

func TestANewChatGetsAServerWhoseMailboxFailsAtFirst(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		down := &pipeListener{closed: make(chan struct{})}
		f.must(down.Close())
		swap := func() {
			f.server.mu.Lock()
			defer f.server.mu.Unlock()
			f.server.listener, down = down, f.server.listener
		}
		swap()
		private := f.agreeAndMessage(f.cy, f.ana)
		f.pass(time.Minute)
		swap()
		f.requireUse(private, f.cy, f.ana)
	})
}

func TestADeviceLinkAsksNoRouterWhileTheServerIsConnected(t *testing.T) {
	withFamily(t, func(f *family) {
		f.requireUse(f.chat, f.ben)
		before := f.ben.endpoint.Load().Expected()
		f.addLaptop(f.ben)
		if f.ben.endpoint.Load().Expected() != before {
			f.t.Error("Ben's device has prepared its router for the new device")
		}
	})
}
