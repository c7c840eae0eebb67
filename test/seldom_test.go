package test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// untilPrinted waits until a command prints all the words.
func untilPrinted(t *testing.T, g *group.Group, n *group.Node, command string, words ...string) (out string) {
	t.Helper()
	g.Until(group.WaitTimeout, fmt.Sprintf("demes %s of %s to print %q", command, n.Name, words), func() error {
		out = cli(t, n, strings.Fields(command)...)
		if slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(out, word) }) {
			return fmt.Errorf("it prints:\n%s", out)
		}
		return nil
	})
	return out
}

// nameInTail returns what demes tail calls a message that has not settled.
func nameInTail(t *testing.T, g *group.Group, n *group.Node, text string) string {
	t.Helper()
	out := untilPrinted(t, g, n, "tail --once", text)
	name := regexp.MustCompile(`(?m)^ *(\w{3}/\d+) .*` + regexp.QuoteMeta(text)).FindStringSubmatch(out)
	if name == nil {
		t.Fatalf("%q has no short id:\n%s", text, out)
	}
	return name[1]
}

// sees waits until a node's view of the chat is like this.
func sees(g *group.Group, n *group.Node, what string, is func(demes.ChatView) bool) {
	g.Helper()
	g.Until(group.WaitTimeout, n.Name+" to see "+what, func() error {
		if v := n.View(); !is(v) {
			return fmt.Errorf("%s, title %q, pins %v, desk %+v", group.Describe(v), v.Title, v.Pins, v.Desk)
		}
		return nil
	})
}

// leavesWhenSent sends a last message, and stops the node once that is shown as sent.
func leavesWhenSent(g *group.Group, n *group.Node, text string) {
	g.Helper()
	n.Send(text)
	g.Until(group.WaitTimeout, "the messages of "+n.Name+" to be sent", func() error {
		_, unsettled, _, err := n.Log(g.Chat)
		if err == nil && (len(unsettled) == 0 || slices.ContainsFunc(unsettled, func(m demes.MessageView) bool { return m.State != demes.StateSent })) {
			err = fmt.Errorf("it has %+v", unsettled)
		}
		return err
	})
	leaves(n)
}

// TestThreePeopleAndAKeeperWhoAreSeldomOnlineTogether has them take turns in the shell. In the end two meet.
func TestThreePeopleAndAKeeperWhoAreSeldomOnlineTogether(t *testing.T) {
	long(t)
	t.Parallel()
	g, dir := group.New(t, binary, t.TempDir()), t.TempDir()
	t.Cleanup(g.Close)
	ann := g.Add()
	var chat demes.ChatView
	ann.Must("POST", "/chats", map[string]string{"title": "Ducks"}, &chat)
	g.Chat = chat.ID
	keeper := g.Add("--keeper", "--join", strings.Fields(cli(t, ann, "invite", "--keeper"))[0])
	untilKept(g, ann, keeper)
	link := ann.Invite() // older than Bo and Cy
	bo, cy := g.Add(), g.Add()
	bo.Join(link)
	cy.Join(link)
	for _, n := range []*group.Node{ann, bo, cy, keeper} {
		sees(g, n, "three voters", func(v demes.ChatView) bool {
			return len(slices.DeleteFunc(v.Members, func(m demes.MemberView) bool { return !m.Council })) == 3
		})
	}
	g.UntilEqual()
	for _, n := range []*group.Node{ann, bo, cy} {
		n.Kill()
	}

	var photo bytes.Buffer
	if err := png.Encode(&photo, image.NewGray(image.Rect(0, 0, 64, 48))); err != nil || os.WriteFile(dir+"/pond.png", photo.Bytes(), 0o600) != nil {
		t.Fatal("make a photo:", err)
	}
	ann.Start()
	cli(t, ann, "send", "Who feeds them?")
	cli(t, ann, "message", "poll", "When?", "Saturday", "Sunday")
	cli(t, ann, "send", "--file", dir+"/pond.png", "The pond")
	cli(t, ann, "message", "pin", nameInTail(t, g, ann, "Who feeds them?"))
	cli(t, ann, "chat", "rename", "Geese")
	g.Until(group.WaitTimeout, "the keeper to have the photo", func() error {
		if _, unsettled, _, err := ann.Log(g.Chat); err != nil || unsettled[2].Files[0].Keepers != 1 {
			return fmt.Errorf("%+v (%v)", unsettled, err)
		}
		return nil
	})
	leavesWhenSent(g, ann, "Good night")

	guest := g.Add()
	var join demes.JoinView
	guest.Must("POST", "/joins", map[string]string{"link": link}, &join)

	bo.Start()
	sees(g, bo, "what Ann has done", func(v demes.ChatView) bool { return v.Title == "Geese" && len(v.Pins) == 1 && v.Desk.Unread == 4 })
	question := nameInTail(t, g, bo, "Who feeds them?")
	cli(t, bo, "message", "thread", question, "I do")
	cli(t, bo, "message", "vote", nameInTail(t, g, bo, "When?"), "Sunday")
	_, unsettled, _, _ := bo.Log(g.Chat)
	bo.Must("POST", "/chats/"+g.Chat+"/read", map[string]any{"position": 0, "message": unsettled[3].ID}, nil)
	leavesWhenSent(g, bo, "See you")
	leaves(guest)
	guest.Start()

	cy.Start()
	sees(g, cy, "what both have done", func(v demes.ChatView) bool { return v.Title == "Geese" && v.Desk.Unread == 6 && v.Position == 0 })
	untilPrinted(t, g, cy, "message pins", question, "Who feeds them?")
	untilPrinted(t, g, cy, "message thread "+question, "I do")
	untilPrinted(t, g, cy, "tail --once", "Sunday ["+bo.Name)
	untilPrinted(t, g, cy, "search feeds", question)
	cli(t, cy, "file", "save", unsettled[2].Files[0].ID, "-o", dir+"/got.png")
	if got, _ := os.ReadFile(dir + "/got.png"); !bytes.Equal(got, photo.Bytes()) {
		t.Errorf("the photo has %d other bytes", len(got))
	}
	early := filepath.Join(dir, "early.html")
	for _, out := range []string{cli(t, cy, "chat", "export", early), cli(t, cy, "verify", early)} {
		if !strings.Contains(out, "messages that have no place in the chat's order yet: 6.") || !strings.Contains(out, "changes that have no place in the chat's order yet: 3.") {
			t.Errorf("the export does not say what it cannot prove:\n%s", out)
		}
	}

	bo.Start()
	g.Until(group.WaitTimeout, "the guest to be in", func() error { return has(guest, g.Chat) })
	ann.Start()
	for _, n := range g.Running() {
		sees(g, n, "one head with six messages", func(v demes.ChatView) bool { return v.Position == 6 && v.Head == bo.View().Head })
	}
	for n, unread := range map[*group.Node]int{ann: 2, bo: 0, cy: 6} {
		sees(g, n, "the same after it has settled", func(v demes.ChatView) bool { return v.Title == "Geese" && len(v.Pins) == 1 && v.Desk.Unread == unread })
	}
	untilPrinted(t, g, ann, "message thread "+question, "I do")
	if out := cli(t, ann, "chat", "export", filepath.Join(dir, "whole.html")); strings.Contains(out, "Not proven") {
		t.Errorf("the export still lacks something:\n%s", out)
	}
}
