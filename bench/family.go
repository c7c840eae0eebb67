package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/webapp"
)

const (
	families       = 6
	familyBrowsers = 10
	familyChats    = 50
	familyTimeout  = time.Minute
)

// browser is the node of the browser app, compiled for this machine.
type browser struct {
	*webapp.App
	group   *group.Group
	account string
}

// familyLoad measures a real server that has only browsers as members.
func familyLoad(b *bench) string {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	g := b.group()
	server := b.startServer(ctx, g.Folder(0), b.freeAddress())
	defer func() { cancel(); _ = server.Wait() }()
	var all []browser
	defer func() {
		for _, one := range all {
			_ = one.Close(ctx)
		}
	}()
	for i := range families * familyBrowsers {
		all = append(all, openBrowser(g, i+1))
	}
	var joins times
	var homes []string
	for i := range families {
		home, took := b.foundFamily(ctx, all[i*familyBrowsers:][:familyBrowsers])
		homes, joins = append(homes, home), append(joins, took...)
	}
	for _, one := range all {
		one.SetHidden(false)
	}
	for i, home := range homes {
		startChats(all[i*familyBrowsers:][:familyBrowsers], home)
	}
	for i, one := range all {
		one.awaitLinks(homes[i/familyBrowsers], familyBrowsers)
	}
	return fmt.Sprintf("a guest is in after %s; peak %.0f MB", b.recordMedian("join", joins), b.record("peak, MB", b.memoryMB(server.Process.Pid, "VmHWM:")))
}

func openBrowser(g *group.Group, number int) browser {
	app, err := webapp.Open(webapp.Config{Dir: g.Folder(number), Home: "http://localhost/", Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		g.Fatalf("start a browser: %v", err)
	}
	one, self := browser{App: app, group: g}, demes.NodeView{}
	one.must("GET", "/node", nil, &self)
	one.account = self.Account
	return one
}

// foundFamily founds a chat by a setup link. It returns how long each guest takes to join while only the admin is linked.
func (b *bench) foundFamily(ctx context.Context, people []browser) (id string, took times) {
	id, link := b.foundHomeChat(ctx, people[0], len(people)-1)
	for _, guest := range people[1:] {
		began := time.Now()
		guest.must("POST", "/joins", map[string]string{"link": link}, nil)
		guest.group.Until(familyTimeout, "a guest", func() error { return guest.call("GET", "/chats/"+id, nil, nil) })
		took = append(took, time.Since(began))
		guest.SetHidden(true)
	}
	return id, took
}

// foundHomeChat founds a chat by a setup link, and returns an invite link for some guests.
func (b *bench) foundHomeChat(ctx context.Context, admin browser, guests int) (id, inviteLink string) {
	g := admin.group
	var link []byte
	g.Until(familyTimeout, "a setup link", func() (err error) {
		link, err = exec.CommandContext(ctx, b.binary, "node", "setup-link", "--data", g.Folder(0)).Output()
		return err
	})
	var chat demes.ChatView
	var invite demes.InviteView
	admin.must("POST", "/chats", map[string]string{"title": "Family"}, &chat)
	admin.must("POST", "/chats/"+chat.ID+"/server-request", map[string]string{"link": string(link)}, nil)
	admin.awaitLinks(chat.ID, 1)
	admin.must("POST", "/chats/"+chat.ID+"/invites", map[string]int{"uses": guests}, &invite)
	return chat.ID, invite.Link
}

// startChats gives a family its further chats, each of two people and with a text.
func startChats(people []browser, home string) {
	for _, one := range people {
		one.awaitLinks(home, len(people))
		one.must("PUT", "/home-server", map[string]any{"chat": home, "use": true}, nil)
	}
	guests := map[string]browser{}
	for i := range familyChats - 1 {
		from, to := people[i%len(people)], people[(i+1+i/len(people))%len(people)]
		var chat demes.ChatView
		from.must("POST", "/chats", map[string]any{"title": "Pair", "with": []string{to.account}}, &chat)
		from.must("POST", "/chats/"+chat.ID+"/messages", map[string]string{"text": "Hello"}, nil)
		from.awaitLinks(chat.ID, 1)
		guests[chat.ID] = to
	}
	for chat, guest := range guests {
		guest.awaitLinks(chat, 2)
	}
}

// awaitLinks waits until a chat uses its server, and that and a number of members are online.
func (one browser) awaitLinks(id string, members int) {
	one.group.Until(familyTimeout, "links", func() error {
		var chat demes.ChatView
		err := one.call("GET", "/chats/"+id, nil, &chat)
		var missing []string
		for _, m := range chat.Members {
			isReady := !m.Keeper || m.Server != nil && m.Server.InUse
			if !m.Online || !isReady {
				missing = append(missing, fmt.Sprintf("%s (online: %t, server: %v)", m.Name, m.Online, m.Server))
			}
		}
		if len(missing) > 0 || len(chat.Members) <= members {
			return errors.Join(err, fmt.Errorf("%s has %d devices, and waits for %q; its request: %+v", chat.Title, len(chat.Members), missing, chat.ServerRequest))
		}
		return nil
	})
}

func (one browser) call(method, path string, body, into any) error {
	var content []byte
	if body != nil {
		content, _ = json.Marshal(body) // never fails
	}
	request, response := httptest.NewRequest(method, "/api/v1"+path, bytes.NewReader(content)), httptest.NewRecorder()
	request.Header.Set("Content-Type", "application/json")
	one.ServeHTTP(response, request)
	if response.Code >= http.StatusBadRequest {
		return fmt.Errorf("%s %s: %s", method, path, response.Body)
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal(response.Body.Bytes(), into)
}

func (one browser) must(method, path string, body, into any) {
	if err := one.call(method, path, body, into); err != nil {
		one.group.Fatalf("%v", err)
	}
}
