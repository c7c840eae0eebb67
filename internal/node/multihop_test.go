package node_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// crowd is a very large chat, most of whose members are away: few are enough to be distant.
type crowd struct {
	*nodetest.World
	t          *testing.T
	chat       demes.ChatID
	voters     []*nodetest.Person
	plain      []*nodetest.Person // without a vote
	transports map[string]node.Transport
}

func newCrowd(t *testing.T) *crowd {
	c := &crowd{World: nodetest.ForTest(t), t: t, transports: map[string]node.Transport{}}
	add := func() *nodetest.Person {
		return c.Add(fmt.Sprint("Member ", len(c.People())), func(cfg *node.Config) {
			open := cfg.OpenTransport
			cfg.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (_ node.Transport, err error) {
				c.transports[cfg.Name], err = open(key, h)
				return c.transports[cfg.Name], err
			}
		})
	}
	c.voters = []*nodetest.Person{add(), add(), add(), add(), add()}
	c.chat = c.Group("Crowd", c.voters...)
	c.Until("five vote", func() bool {
		return !slices.ContainsFunc(c.voters[0].View(c.chat).Members, func(m demes.MemberView) bool { return !m.Council })
	})
	for len(c.People()) <= fanout.Threshold {
		p := add()
		p.Enter(c.voters[0].Link(c.chat))
		p.Kill()
	}
	for range 6 {
		p := add()
		p.Enter(c.voters[0].Link(c.chat))
		c.plain = append(c.plain, p)
	}
	c.Ready(c.chat, slices.Concat(c.voters, c.plain)...)
	c.part()
	return c
}

// part ends the links between members without a vote, which they have made before they knew the host.
func (c *crowd) part() {
	for _, p := range c.plain {
		var cuts []demes.LinkFault
		for _, other := range c.plain {
			cuts = append(cuts, demes.LinkFault{Peer: other.DeviceID.String(), Cut: true})
		}
		c.must(p.SetFaults(c.t.Context(), cuts))
	}
	time.Sleep(70 * time.Second) // until nobody is wanted any more
	for _, p := range c.plain {
		p.Heal()
	}
	time.Sleep(time.Second)
	for _, p := range c.plain {
		if got := p.Stats().Connections; got != len(c.voters) {
			c.t.Fatalf("%s has %d links, want only those to the voters", p.Name, got)
		}
	}
}

func (c *crowd) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// typists returns whom somebody sees typing after an action.
func (c *crowd) typists(p *nodetest.Person, act func()) (names []string) {
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Second)
	defer cancel()
	events, _ := p.Live(ctx, "", live.FromNow)
	act()
	for {
		select {
		case e := <-events:
			if who, is := e.Detail.(demes.Peer); is && e.Type == "typing" {
				names = append(names, who.Name)
			}
		case <-ctx.Done():
			return names
		}
	}
}

func (c *crowd) file(p *nodetest.Person, message demes.EventID) demes.FileView {
	m, err := p.FindMessage(c.t.Context(), c.chat, message)
	c.must(err)
	return m.Files[0]
}

func TestMembersWithoutALinkReachEachOther(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCrowd(t)
		c.tryTyping()
		c.tryRealtime()
		c.part()
		c.tryLargeFile()
		c.part()
		c.tryOffer()
	})
}

func (c *crowd) tryTyping() {
	ann, bo, cy := c.plain[0], c.plain[1], c.plain[2]
	if got := c.typists(bo, func() { c.must(ann.Typing(c.t.Context(), c.chat)) }); !slices.Equal(got, []string{ann.Name}) {
		c.t.Errorf("%s types, and the sign shows %q", ann.Name, got)
	}
	forged := wire.Marshal(&wire.Frame{Chat: c.chat[:], Kind: &wire.Frame_Hint{Hint: &wire.Hint{Author: cy.DeviceID[:]}}})
	if got := c.typists(c.voters[1], func() { c.transports[ann.Name].Send(c.voters[1].DeviceID, forged) }); got != nil {
		c.t.Errorf("a member without a vote made %q seem to type", got)
	}
}

func (c *crowd) tryRealtime() {
	ctx, ann, bo := c.t.Context(), c.plain[0], c.plain[1]
	app := c.voters[0].Share(c.chat, demes.NewFile{Name: "Four.xdc"}, archive.Own("four"))
	c.Settle(c.chat, app, ann, bo)
	_, next, err := bo.ListenRealtime(ctx, c.chat, app, 0)
	c.must(err)
	time.Sleep(time.Second)
	_, _, err = ann.ListenRealtime(ctx, c.chat, app, 0)
	c.must(err)
	time.Sleep(time.Second)
	c.must(ann.SendRealtime(ctx, c.chat, app, [][]byte{[]byte("move")}))
	if heard, _, err := bo.ListenRealtime(ctx, c.chat, app, next); fmt.Sprintf("%s", heard) != "[move]" {
		c.t.Errorf("the other player hears %q, %v", heard, err)
	}
	if got := c.plain[2].Stats().Connections; got != len(c.voters) {
		c.t.Errorf("somebody who does not play has %d links", got)
	}
}

func (c *crowd) tryLargeFile() {
	all, content := slices.Concat(c.voters, c.plain), make([]byte, replicate.DefaultLimits.Small+1)
	sender := c.plain[0]
	message := sender.Share(c.chat, demes.NewFile{Name: "film.bin", Type: "application/octet-stream"}, content)
	c.Settle(c.chat, message, all...)
	time.Sleep(time.Minute)
	lacking := slices.DeleteFunc(slices.Clone(all), func(p *nodetest.Person) bool { return c.file(p, message).Here })
	if copies := len(all) - len(lacking); copies != 3 {
		c.t.Errorf("a large file has %d copies, want 3", copies)
	}
	sender.Kill()
	reader := lacking[len(lacking)-1]
	id, err := demes.ParseHash(c.file(reader, message).ID)
	c.must(err)
	_, body, err := reader.OpenFile(c.t.Context(), c.chat, id)
	c.must(err)
	defer body.Close()
	if got, err := io.ReadAll(body); !bytes.Equal(got, content) {
		c.t.Errorf("read %d bytes of a file whose sender is gone: %v", len(got), err)
	}
	c.plain = c.plain[1:]
}

func (c *crowd) tryOffer() {
	ann, bo := c.plain[0], c.plain[1]
	chat := ann.Found("The two")
	c.must(ann.AddPeople(c.t.Context(), chat, []demes.AccountID{bo.AccountID}))
	c.Until("an offer arrives", func() bool { return bo.Stats().Chats == 2 })
}
