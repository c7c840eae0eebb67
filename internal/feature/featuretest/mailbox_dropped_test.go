package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// dropsManyPayloads has the host write more disappearing messages than an MLS ratchet skips, and then a lasting one.
// When it returns, a month has passed, their payloads are dropped, and the host is offline.
func (w *mailWorld) dropsManyPayloads(host *nodetest.Person, lasting string) {
	host.Start()
	link, _, err := host.InviteKeeper(ctx, w.chat)
	w.must(err)
	keeper := w.Add("Box", func(c *node.Config) { c.Keeper = true }) // a timer begins when another device has the message
	keeper.Enter(link)
	time.Sleep(20 * time.Minute) // it renews its keys now, so that all messages are of one epoch
	w.must(host.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
	var last demes.EventID
	for range mls.MaxForward + 100 {
		last = host.Say(w.chat, "Gone in an hour")
	}
	w.must(host.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(0))}))
	w.Settle(w.chat, host.Say(w.chat, lasting), host)
	time.Sleep(time.Minute)
	keeper.Kill()
	host.Kill()
	time.Sleep(31 * day)
	w.forget()
	w.setDown(true)
	host.Start()
	w.Until("the payloads are dropped", func() bool {
		entry, _, err := host.Store.Event(w.chat, last)
		return err == nil && wire.IsDropped(entry.Event)
	})
	host.Stop() // a power cut could bring the payloads back
	w.setDown(false)
}

func TestALastingMessageIsReadBehindManyDroppedPayloads(t *testing.T) {
	longtest.Only(t)
	for name, meet := range map[string]func(w *mailWorld, host, away *nodetest.Person){
		"online together": func(w *mailWorld, host, away *nodetest.Person) {
			w.setDown(true)
			host.Start()
			away.Start()
		},
		"by mailbox": func(w *mailWorld, host, away *nodetest.Person) {
			w.visit(away)
			w.visit(host)
			away.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.person("Ann"), w.person("Bo")
				w.together(ann, bo)
				host, away := w.hostFirst(ann, bo)
				w.dropsManyPayloads(host, "This one stays")
				meet(w, host, away)
				time.Sleep(time.Minute)
				if last := w.last(away); last.Text != "This one stays" {
					w.t.Errorf("%s reads %q, with the problem %+v", away.Name, last.Text, last.Problem)
				}
			})
		})
	}
}
