package test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// localMailboxes lets a node use relays on loopback. It is needed at each start.
const localMailboxes = "--local-mailboxes"

// TestTwoProcessesThatNeverMeetChatThroughOneRelayOfThree has them join and write in turns. Some turns end with a kill.
func TestTwoProcessesThatNeverMeetChatThroughOneRelayOfThree(t *testing.T) {
	withEachRelay(t, chatWithoutMeeting)
}

func chatWithoutMeeting(t *testing.T, url string) {
	const each = 500
	relays := append(downRelays(t), url)
	g := newGroup(t)
	ann := agrees(g.Add(localMailboxes))
	founds(g, ann)
	opensMailbox(g, ann, relays...)
	link := ann.Invite()
	ann.Kill()

	bo := agrees(g.Add(localMailboxes))
	asksByMail(g, bo, link)
	bo.Kill()

	ann.Start(localMailboxes)
	sees(g, ann, "the guest", func(v demes.ChatView) bool { return len(v.Members) == 2 })
	written := writes(ann, each)
	cli(t, ann, "send", "--file", photoFile(t), "The pond")
	written = append(written, "The pond")
	untilMailed(g, ann)
	leaves(ann)

	bo.Start(localMailboxes)
	g.Until(group.WaitTimeout, "the guest to be in", func() error { return has(bo, g.Chat) })
	checkPreview(t, untilShows(g, bo, written)[each])
	written = append(written, writes(bo, each)...)
	untilMailed(g, bo)
	bo.Kill()

	ann.Start(localMailboxes)
	untilShows(g, ann, written)
	sees(g, ann, "all settled", func(v demes.ChatView) bool { return v.Position == uint64(len(written)) })
	annHas, _, annsHead, err := ann.Log(g.Chat)
	if err != nil {
		t.Fatal(err)
	}
	head := ann.View().Head
	leaves(ann)

	bo.Start(localMailboxes)
	sees(g, bo, fmt.Sprint("Ann's head ", head), func(v demes.ChatView) bool { return v.Head == head })
	boHas, unsettled, bosHead, err := bo.Log(g.Chat)
	same := slices.EqualFunc(annHas, boHas, func(a, b demes.MessageView) bool { return a.ID == b.ID && a.Text == b.Text })
	if err != nil || !same || len(unsettled) > 0 || bosHead != annsHead {
		t.Errorf("Ann has %d messages up to %v; Bo has %d up to %v, and %d unsettled (%v)", len(annHas), annsHead, len(boHas), bosHead, len(unsettled), err)
	}
}

func TestTwoProcessesThatCannotConnectChatThroughARelay(t *testing.T) {
	withEachRelay(t, chatWithoutConnecting)
}

func chatWithoutConnecting(t *testing.T, url string) {
	g := newGroup(t)
	ann, bo := agrees(g.Add(localMailboxes)), agrees(g.Add(localMailboxes))
	founds(g, ann)
	opensMailbox(g, ann, url)
	bo.Join(ann.Invite())
	g.UntilEqual()
	cut(ann, bo)
	cut(bo, ann)

	ann.Send("Can you hear me?")
	untilRead(g, bo, "Can you hear me?")
	bo.Send("Loud and clear")
	untilRead(g, ann, "Loud and clear")
	untilAllRead(g, "Loud and clear", ann, bo)
}

func newGroup(t *testing.T) *group.Group {
	g := group.New(t, binary, t.TempDir())
	t.Cleanup(g.Close)
	return g
}

// founds has a node make the group's chat.
func founds(g *group.Group, n *group.Node) {
	var chat demes.ChatView
	n.Must("POST", "/chats", map[string]string{"title": "Ducks"}, &chat)
	g.Chat = chat.ID
}

// agrees lets a node use mailboxes, and returns it.
func agrees(n *group.Node) *group.Node {
	n.Must("PATCH", "/network/settings", demes.NetworkChange{Mailboxes: new(true)}, nil)
	return n
}

func opensMailbox(g *group.Group, n *group.Node, relays ...string) {
	g.Helper()
	n.Must("PUT", "/chats/"+g.Chat+"/mailbox", map[string][]string{"relays": relays}, nil)
	sees(g, n, "the mailbox", func(v demes.ChatView) bool { return v.Mailbox })
}

// downRelays returns two relays that are down: one hangs up, and of the other only the proxy is left.
func downRelays(t *testing.T) (urls []string) {
	for _, answer := range []http.HandlerFunc{
		func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) },
	} {
		server := httptest.NewServer(answer)
		t.Cleanup(server.Close)
		urls = append(urls, strings.Replace(server.URL, "http", "ws", 1))
	}
	return urls
}

// asksByMail opens a link, and waits until a relay has the request.
func asksByMail(g *group.Group, n *group.Node, link string) {
	g.Helper()
	var join demes.JoinView
	n.Must("POST", "/joins", map[string]string{"link": link}, &join)
	g.Until(group.WaitTimeout, "a relay to take the request of "+n.Name, func() error {
		n.Must("GET", "/joins/"+join.Join, nil, &join)
		if !join.Mailed {
			return fmt.Errorf("it is %s: %+v", join.State, join.Problem)
		}
		return nil
	})
}

// writes sends so many messages, and returns their texts.
func writes(n *group.Node, count int) (texts []string) {
	for i := range count {
		texts = append(texts, n.Send(group.Text(fmt.Sprint(n.Name, " says ", i))).Text)
	}
	return texts
}

// untilMailed waits until a relay has taken a node's last message, and with it the earlier ones.
func untilMailed(g *group.Group, n *group.Node) {
	g.Helper()
	sees(g, n, "that a relay has its last message", func(v demes.ChatView) bool {
		settled, unsettled, _, err := n.Log(v.ID)
		all := append(settled, unsettled...)
		return err == nil && all[len(all)-1].Mailed
	})
}

// untilShows waits until a node shows these texts in this order and no others, and returns their messages.
func untilShows(g *group.Group, n *group.Node, want []string) (all []demes.MessageView) {
	g.Helper()
	g.Until(group.WaitTimeout, fmt.Sprintf("%s to show %d messages", n.Name, len(want)), func() error {
		settled, unsettled, _, err := n.Log(g.Chat)
		all = append(settled, unsettled...)
		if err == nil && !slices.EqualFunc(all, want, func(m demes.MessageView, text string) bool { return m.Text == text }) {
			err = fmt.Errorf("it has %d settled and %d unsettled, with %d different texts", len(settled), len(unsettled), len(texts(all)))
		}
		return err
	})
	return all
}

// photoFile writes a JPEG of 1600 × 1200 pixels that is too large for a letter, and returns its path.
func photoFile(t *testing.T) string {
	picture := image.NewRGBA(image.Rect(0, 0, 1600, 1200))
	for y := range picture.Rect.Dy() {
		for x := range picture.Rect.Dx() {
			picture.SetRGBA(x, y, color.RGBA{uint8(x / 7), uint8(y / 5), uint8(x * y / 2000), 255})
		}
	}
	var photo bytes.Buffer
	path := filepath.Join(t.TempDir(), "pond.jpg")
	if err := jpeg.Encode(&photo, picture, &jpeg.Options{Quality: 100}); err != nil || os.WriteFile(path, photo.Bytes(), 0o600) != nil {
		t.Fatal("make a photo:", err)
	}
	if photo.Len() <= demes.MaxMailedFile {
		t.Fatalf("the photo has %d bytes, so a letter would carry its original", photo.Len())
	}
	return path
}

// checkPreview demands that a photo has come as a preview that fills a phone's screen, without its original.
func checkPreview(t *testing.T, m demes.MessageView) {
	t.Helper()
	if len(m.Files) != 1 || m.Files[0].Here {
		t.Fatalf("%q has %d files, want one that is not here", m.Text, len(m.Files))
	}
	if size, err := jpeg.DecodeConfig(bytes.NewReader(m.Files[0].Preview)); err != nil || size.Width < 640 {
		t.Errorf("the preview has %d bytes and is %d pixels wide, want at least 640 (%v)", len(m.Files[0].Preview), size.Width, err)
	}
}
