package node_test

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

const relayURL = "wss://one.example"

// serverLikeURL is spelled like the mailbox that a chat inherits from a server.
var serverLikeURL = relayURL + demes.ServerMailPath + wire.ServerTag(nil)

// withRelay gives a node a relay in memory, and counts the connections to it.
func withRelay(suggested string, dials *atomic.Int64) func(*node.Config) {
	relays := relaytest.NewNetwork()
	relays.Add(relayURL)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return relays.Dial(ctx, network, address)
	}
	return func(cfg *node.Config) {
		cfg.Mail = courier.Options{Possible: true, Client: nostr.Config{Dial: dial}, Suggested: []string{suggested}}
	}
}

func turnMailboxOn(t *testing.T, p *nodetest.Person, chat demes.ChatID) error {
	t.Helper()
	must(t, p.ChangeNetworkSettings(t.Context(), demes.NetworkChange{Mailboxes: new(true)}))
	defer letNodesFinish()
	return errorOf(p.SetMailbox(t.Context(), chat, nil))
}

func TestASuggestedRelayCannotPassForAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann := w.Add("Ann", withRelay(serverLikeURL, new(atomic.Int64)))
		err := turnMailboxOn(t, ann, w.Group("Ducks", ann, w.Add("Bo")))
		if err == nil {
			t.Fatal("Ann chooses a relay that looks like a server, and is none")
		}
		if !strings.Contains(err.Error(), "own server") {
			t.Errorf("the refusal does not name its cause: %v", err)
		}
	})
}

func TestALinkWithoutAKeeperNamesNoServer(t *testing.T) {
	for _, hasKeeper := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var dials atomic.Int64
			w := nodetest.ForTest(t)
			guest := w.Add("Guest", withRelay(relayURL, &dials))
			id := func(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }
			link := wire.PutLink(&wire.Link{
				Chat: id(1), Account: id(2), Secret: id(3)[:16], NotAfterMs: time.Now().Add(time.Hour).UnixMilli(), Suite: 1,
				Contacts: []*wire.Contact{{Device: id(4), Relays: []string{serverLikeURL}}, {Device: id(5), Keeper: hasKeeper}},
			})
			must(t, errorOf(guest.Join(t.Context(), link, "", "")))
			time.Sleep(10 * time.Second)
			if contacts := dials.Load() > 0; contacts != hasKeeper {
				t.Errorf("the link has a keeper: %v; the guest contacts its relay unasked: %v", hasKeeper, contacts)
			}
		})
	}
}

func TestAStoredPathNamesNoServer(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann", withRelay(relayURL, new(atomic.Int64))), w.Add("Bo", withRelay(relayURL, &dials))
		chat := w.Group("Ducks", ann, bo)
		must(t, turnMailboxOn(t, ann, chat))
		ann.Stop()
		bo.Stop()
		storeRelay(t, bo, chat, serverLikeURL)
		for start := range 2 {
			dials.Store(0)
			bo.Start()
			time.Sleep(10 * time.Second)
			if contacts, isOwn := dials.Load() > 0, bo.View(chat).OwnMailbox; contacts || isOwn {
				t.Errorf("start %d: Bo contacts the relay unasked: %v, and shows it as a server: %v", start, contacts, isOwn)
			}
			file := saveBackup(t, bo)
			bo.Stop()
			if start > 0 && restoredDeviceDials(t, w, file) {
				t.Error("a restored device contacts the relay unasked")
			}
		}
	})
}

// storeRelay replaces the relay in a stopped device's mailbox.
func storeRelay(t *testing.T, p *nodetest.Person, chat demes.ChatID, url string) {
	t.Helper()
	p.Store.Reopen()
	saved, err := p.Store.Load(chat)
	must(t, err)
	key := storekey.StoredChat("mailbox")
	value := bytes.ReplaceAll(saved.Values[key], []byte(relayURL), []byte(url))
	must(t, p.Store.Commit([]*journal.Batch{{Chat: chat, Put: []journal.Put{{Key: key, Data: value}}}}))
}

func restoredDeviceDials(t *testing.T, w *nodetest.World, backup []byte) bool {
	t.Helper()
	var dials atomic.Int64
	p := w.Add("Restored", withRelay(relayURL, &dials))
	must(t, errorOf(p.RestoreFile(t.Context(), bytes.NewReader(backup), backupPassphrase)))
	p.Stop()
	p.Start()
	time.Sleep(10 * time.Second)
	return dials.Load() > 0
}
