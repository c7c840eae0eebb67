package main

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/p2p"
	"github.com/demes-chat/demes/internal/store"
)

const (
	// maxConcurrentJoins is how many join at the same time: all share the processors of one machine.
	maxConcurrentJoins = 16
	crowdTimeout       = 5 * time.Minute
	crowdPollInterval  = 50 * time.Millisecond
	// crowdIdleDelay is the pause after the joins, and crowdWindow how long the host's upload is counted.
	crowdIdleDelay = 75 * time.Second
	crowdWindow    = 20 * time.Second
)

// crowd is one chat of nodes in this process. Each has its own database and its own libp2p host on loopback.
type crowd struct {
	*bench
	members []*crowdMember
	chat    demes.ChatID
}

type crowdMember struct {
	*node.Node
	sent atomic.Int64 // bytes of frames
}

// counted is a transport that counts the bytes of the frames that it takes.
type counted struct {
	node.Transport
	sent *atomic.Int64
}

func (c counted) Send(to demes.DeviceID, frame []byte) bool {
	taken := c.Transport.Send(to, frame)
	if taken {
		c.sent.Add(int64(len(frame)))
	}
	return taken
}

// crowd lets so many nodes join one chat, then one write and one read.
func (b *bench) crowd(size int) string {
	ctx, c := context.Background(), &crowd{bench: b}
	defer c.close()
	for range size {
		c.add()
	}
	begin := time.Now()
	c.gather()
	in := time.Since(begin)
	fmt.Fprintf(os.Stderr, "all are in after %s, %d pairs connected\n", short(in), c.pairs())
	<-time.After(crowdIdleDelay)

	plain := slices.DeleteFunc(slices.Clone(c.members), func(m *crowdMember) bool { return c.row(m, m).Council })
	author, reader := plain[0], plain[len(plain)-1]
	quiet, _ := c.watch("silence", func() {}, func(*crowdMember) bool { return true })

	message, settled := c.watch("a message", func() {
		_, err := author.SendMessage(ctx, c.chat, group.Text("hello"), nil, "")
		c.must(err)
	}, func(m *crowdMember) bool { return m.Stats().Messages > 0 })
	position := c.row(reader, reader).Held
	mark, seen := c.watch("a read mark", func() { c.must(reader.MarkRead(ctx, c.chat, position)) },
		func(m *crowdMember) bool { return c.row(m, reader).Read >= max(position, 1) })
	return fmt.Sprintf("all in after %s; %d pairs connected; the host's frames in %s: %.0f KB of silence, %.0f KB with a message, %.0f KB with a read mark; "+
		"settled at all after %s, the mark after %s; %.1f MB of memory a node", short(in), c.pairs(), crowdWindow, quiet, b.record("message, KB", message),
		b.record("read mark, KB", mark), short(settled), short(seen), b.memoryMB(os.Getpid(), "VmHWM:")/float64(size))
}

func (c *crowd) must(err error) {
	if err != nil {
		c.Fatalf("%v", err)
	}
}

func (c *crowd) add() {
	m, name := &crowdMember{}, fmt.Sprint("Member ", len(c.members))
	dir, log := filepath.Join(c.dir, "crowd", name), slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	kept, err := store.Open(dir, store.WithLog(log))
	c.must(err)
	m.Node, err = node.New(node.Config{
		Store: kept, Name: name, DataDir: dir, Log: log, Now: node.Clock(0),
		OpenTransport: func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
			t, err := p2p.Open(p2p.Config{Key: key, Handler: handler, Log: log, Values: kept, Loopback: true, NoPortMapping: true})
			return counted{t, &m.sent}, err
		},
	})
	c.must(err)
	c.members = append(c.members, m)
}

func (c *crowd) close() {
	ctx, cancel := context.WithTimeout(context.Background(), group.WaitTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, m := range c.members {
		all.Go(func() { _ = m.Close(ctx) }) // the folder is deleted next
	}
	all.Wait()
}

// gather founds the chat, and lets the others join by one link.
func (c *crowd) gather() {
	ctx, founder, waiting := context.Background(), c.members[0], c.members[1:]
	v, err := founder.FoundLive(ctx, "Crowd")
	c.must(err)
	c.chat, err = demes.ParseChatID(v.ID)
	c.must(err)
	link, _, err := founder.Invite(ctx, c.chat, len(waiting), 0)
	c.must(err)
	joins, begin, shownAt := map[*crowdMember]string{}, time.Now(), time.Now()
	for len(waiting)+len(joins) > 0 {
		for ; len(waiting) > 0 && len(joins) < maxConcurrentJoins; waiting = waiting[1:] {
			joins[waiting[0]], err = waiting[0].Join(ctx, link, "", "")
			c.must(err)
		}
		<-time.After(crowdPollInterval)
		states := c.dropJoined(joins)
		if time.Since(shownAt) > crowdWindow {
			shownAt = time.Now()
			fmt.Fprintf(os.Stderr, "%d are in after %s, %d pairs connected; joins: %v\n", len(c.members)-len(waiting)-len(joins), short(time.Since(begin)), c.pairs(), states)
		}
		if time.Since(begin) > 4*crowdTimeout {
			c.Fatalf("joins do not end: %v", states)
		}
	}
	c.until("all members", func(m *crowdMember) bool {
		v, err := m.Chat(ctx, c.chat)
		return err == nil && len(v.Members) == len(c.members)
	})
}

// dropJoined forgets the joins that are done, and counts the others by their state.
func (c *crowd) dropJoined(joins map[*crowdMember]string) map[demes.JoinState]int {
	states := map[demes.JoinState]int{}
	for m, join := range joins {
		v, err := m.JoinStatus(context.Background(), join)
		c.must(err)
		switch v.State {
		case demes.JoinJoined:
			delete(joins, m)
		case demes.JoinRefused, demes.JoinFailed:
			c.Fatalf("a join has ended as %s: %v", v.State, v.Problem)
		default:
			states[v.State]++
		}
	}
	return states
}

// until waits until something has held for each member.
func (c *crowd) until(what string, holds func(*crowdMember) bool) {
	late := time.Now().Add(crowdTimeout)
	for i, m := range c.members {
		for !holds(m) {
			if time.Now().After(late) {
				c.Fatalf("member %d still waits for %s", i, what)
			}
			<-time.After(crowdPollInterval)
		}
	}
}

// watch does something, and returns what the host sends meanwhile and how long it takes to reach all.
func (c *crowd) watch(what string, do func(), reached func(*crowdMember) bool) (kB float64, took time.Duration) {
	host := c.host()
	before, begin := host.sent.Load(), time.Now()
	do()
	c.until(what, reached)
	took = time.Since(begin)
	<-time.After(crowdWindow - took)
	if c.host() != host {
		fmt.Fprintf(os.Stderr, "the host has changed during %s: its upload is not all\n", what)
	}
	kB = float64(host.sent.Load()-before) / 1000
	fmt.Fprintf(os.Stderr, "%s: %.0f KB, %s\n", what, kB, short(took))
	return kB, took
}

func (c *crowd) host() (host *crowdMember) {
	c.until("a host", func(*crowdMember) bool {
		if i := slices.IndexFunc(c.members, func(m *crowdMember) bool { return m.Stats().Hosted > 0 }); i >= 0 {
			host = c.members[i]
		}
		return host != nil
	})
	return host
}

// row returns what one member shows of another.
func (c *crowd) row(at, of *crowdMember) demes.MemberView {
	v, err := at.Chat(context.Background(), c.chat)
	c.must(err)
	name := fmt.Sprint("Member ", slices.Index(c.members, of))
	if i := slices.IndexFunc(v.Members, func(m demes.MemberView) bool { return m.Name == name }); i >= 0 {
		return v.Members[i]
	}
	return demes.MemberView{}
}

func (c *crowd) pairs() (ends int) {
	for _, m := range c.members {
		ends += m.Stats().Connections
	}
	return ends / 2
}
