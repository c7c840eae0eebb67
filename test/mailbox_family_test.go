package test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// family is a chat with a mailbox at the real relay, whose members run one at a time.
type family struct {
	*group.Group
	t *testing.T
}

// meetOnce has the nodes chat until all have a vote, and stops them.
func meetOnce(t *testing.T, g *group.Group) family {
	founder := g.Nodes[0]
	founds(g, founder)
	opensMailbox(g, founder, oneRelay(t))
	link := founder.Invite()
	for _, n := range g.Others(founder) {
		n.Join(link)
	}
	for _, n := range g.Nodes {
		sees(g, n, "that all vote", func(v demes.ChatView) bool {
			return len(v.Members) == len(g.Nodes) && !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return !m.Council || m.NoMailbox })
		})
	}
	founder.Send("We have met")
	g.UntilEqual()
	for _, n := range g.Nodes {
		n.Kill()
	}
	return family{g, t}
}

// visit runs a node alone while it does something.
func (f family) visit(n *group.Node, do func()) {
	n.Start(localMailboxes)
	do()
	leaves(n)
}

// inTurns runs the nodes one after the other until done holds for each of them. Each round is longer than the last,
// for slow machines. It logs how many visits it took until done first held.
func (f family) inTurns(what string, done func(*group.Node) bool, nodes ...*group.Node) {
	f.t.Helper()
	finished, visits := map[*group.Node]bool{}, 0
	for round := range 15 {
		for _, n := range nodes {
			f.visit(n, func() {
				time.Sleep(time.Duration(700+200*round) * time.Millisecond)
				visits++
				if done(n) && len(finished) == 0 {
					f.t.Logf("%s: visit %d of %d devices in turns", what, visits, len(nodes))
				}
				if done(n) {
					finished[n] = true
				}
			})
			if len(finished) == len(nodes) {
				return
			}
		}
	}
	f.t.Fatalf("%s: after %d visits, it holds for %d of %d devices\n%s", what, visits, len(finished), len(nodes), f.State())
}

// chatOf returns a node's view of a chat, or an empty one if it is not in that chat.
func chatOf(n *group.Node, id string) demes.ChatView {
	for _, v := range n.Chats() {
		if v.ID == id {
			return v
		}
	}
	return demes.ChatView{}
}

func (f family) hasDevices(want int) func(*group.Node) bool {
	return func(n *group.Node) bool { return len(chatOf(n, f.Chat).Members) == want }
}

// find returns the message with a text that a node shows in a chat.
func find(n *group.Node, chat, text string) (demes.MessageView, bool) {
	settled, unsettled, _, _ := n.Log(chat)
	for _, m := range append(settled, unsettled...) {
		if m.Text == text {
			return m, true
		}
	}
	return demes.MessageView{}, false
}

func reads(chat, text string) func(*group.Node) bool {
	return func(n *group.Node) bool { _, found := find(n, chat, text); return found }
}

// untilFile waits until the file of a message is as wanted.
func (f family) untilFile(n *group.Node, text string, is func(demes.FileView) bool) {
	f.Helper()
	sees(f.Group, n, "the file of "+text, func(demes.ChatView) bool {
		m, found := find(n, f.Chat, text)
		return found && is(m.Files[0])
	})
}

// oneHead runs the nodes in turns until all have the same head.
func (f family) oneHead(nodes ...*group.Node) {
	f.t.Helper()
	heads := map[*group.Node]demes.HeadView{}
	f.inTurns("one head", func(n *group.Node) bool {
		heads[n] = chatOf(n, f.Chat).Head
		return !slices.ContainsFunc(nodes, func(other *group.Node) bool { return heads[other] != heads[n] })
	}, nodes...)
}

func TestFivePeopleMeetOnceAndGoOnByMail(t *testing.T) {
	long(t)
	t.Parallel()
	g := newGroup(t)
	for range 5 {
		agrees(g.Add(localMailboxes))
	}
	f := meetOnce(t, g)
	ann, bo, cy, di, ed := g.Nodes[0], g.Nodes[1], g.Nodes[2], g.Nodes[3], g.Nodes[4]

	f.sendsFiles(bo, cy)
	f.writesPrivately(cy, di)
	guest := f.admitsGuest(bo, cy, di)
	laptop := f.linksDevice(cy, bo, di)

	f.visit(ann, func() {
		sees(g, ann, "the newcomers", func(v demes.ChatView) bool { return len(v.Members) == 7 })
		ann.Must("DELETE", "/chats/"+g.Chat+"/members/"+ed.Device, nil, nil)
		sees(g, ann, "that the removal waits for turns", func(v demes.ChatView) bool { return v.MembersChanging && v.DecidesByMail })
		ann.Send("Without Ed")
		untilMailed(g, ann)
	})
	// The founder's device is lost from here on.
	f.visit(bo, func() { untilRead(g, bo, "Without Ed") })
	f.inTurns("the removal", f.hasDevices(6), cy, di, bo)
	f.visit(ed, func() {
		sees(g, ed, "its removal", func(v demes.ChatView) bool { return v.Phase == demes.PhaseRemoved })
		if reads(g.Chat, "Without Ed")(ed) {
			t.Error("the removed member reads what was written after the removal")
		}
	})
	f.visit(guest, func() {
		sees(g, guest, "the removal", func(v demes.ChatView) bool { return len(v.Members) == 6 })
		guest.Send("We go on")
		untilMailed(g, guest)
	})
	rest := []*group.Node{bo, cy, di, guest, laptop}
	f.inTurns("the last message", reads(g.Chat, "We go on"), rest...)
	f.oneHead(rest...)
}

// sendsFiles has one member send a voice message and a photo, and checks that another has both at its next visit.
func (f family) sendsFiles(from, to *group.Node) {
	voice := filepath.Join(f.t.TempDir(), "hello.ogg")
	if err := os.WriteFile(voice, []byte("OggS"+strings.Repeat("voice", 4_000)), 0o600); err != nil {
		f.t.Fatal(err)
	}
	f.visit(from, func() {
		cli(f.t, from, "send", "--file", voice, "--voice", "Listen")
		cli(f.t, from, "send", "--file", photoFile(f.t), "Look")
		f.untilFile(from, "Listen", func(file demes.FileView) bool { return file.Waits != demes.WaitsForPosting })
		f.untilFile(from, "Look", func(file demes.FileView) bool { return file.Waits == demes.WaitsForConnection })
	})
	f.visit(to, func() {
		f.untilFile(to, "Listen", func(file demes.FileView) bool { return file.Here && file.Voice })
		f.untilFile(to, "Look", func(file demes.FileView) bool { return file.Reduced != nil && file.Reduced.Here && !file.Here })
	})
}

// writesPrivately has one member begin a private chat with another.
func (f family) writesPrivately(from, to *group.Node) {
	var private demes.ChatView
	f.visit(from, func() {
		members := chatOf(from, f.Chat).Members
		account := members[slices.IndexFunc(members, func(m demes.MemberView) bool { return m.Device == to.Device })].Account
		from.Must("POST", "/chats", map[string]any{"title": "", "with": []string{account}}, &private)
		from.Must("POST", "/chats/"+private.ID+"/messages", map[string]string{"text": "Just between us"}, nil)
		sees(f.Group, from, "that a relay has the invitation", func(demes.ChatView) bool { return chatOf(from, private.ID).InvitedByMail })
	})
	f.visit(to, func() {
		sees(f.Group, to, "that a relay has its request", func(demes.ChatView) bool {
			var all struct{ Joins []demes.JoinView }
			to.Must("GET", "/joins", nil, &all)
			return len(all.Joins) == 1 && all.Joins[0].Mailed
		})
	})
	f.inTurns("the private message", reads(private.ID, "Just between us"), from, to)
}

// admitsGuest has a plain member invite a guest, whom it and the other given voters admit.
func (f family) admitsGuest(inviter *group.Node, voters ...*group.Node) *group.Node {
	var link string
	f.visit(inviter, func() { link = inviter.Invite() })
	guest := agrees(f.Add(localMailboxes))
	asksByMail(f.Group, guest, link)
	leaves(guest)
	f.inTurns("the join", f.hasDevices(6), append([]*group.Node{inviter}, voters...)...)
	f.inTurns("the welcome", f.hasDevices(6), inviter, guest)
	return guest
}

// linksDevice gives a member a second device, which it and the other given voters admit.
func (f family) linksDevice(owner *group.Node, voters ...*group.Node) *group.Node {
	var link demes.InviteView
	f.visit(owner, func() { owner.Must("POST", "/account/devices?by_mail=true", nil, &link) })
	laptop, state := agrees(f.Add(localMailboxes)), demes.RestoreView{}
	useLink := func(what string, is func() bool) {
		f.Until(group.WaitTimeout, what, func() error {
			if err := laptop.Call("POST", "/account/restore", map[string]string{"link": link.Link}, &state); err != nil || !is() {
				return fmt.Errorf("it has %+v, %v", state, err)
			}
			return nil
		})
	}
	useLink("a relay to take the laptop's request", func() bool { return state.Mailed })
	leaves(laptop)
	f.visit(owner, func() {
		sees(f.Group, owner, "the laptop's code", func(demes.ChatView) bool {
			var devices demes.DevicesView
			owner.Must("GET", "/account/devices", nil, &devices)
			return devices.Pending != nil && devices.Pending.Code == state.Code
		})
		cli(f.t, owner, "device", "confirm", "--code", state.Code)
	})
	f.visit(laptop, func() { useLink("the account", func() bool { return state.Done }) })
	f.inTurns("the laptop", f.hasDevices(7), slices.Concat([]*group.Node{laptop, owner}, voters)...)
	return laptop
}
