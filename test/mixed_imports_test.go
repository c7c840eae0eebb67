package test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"net/url"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

// sharesExport imports and shares a chat with one message a minute. It has the file a.bin.
func sharesExport(t *testing.T, g *group.Group, n *group.Node, bodies ...string) demes.ImportView {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	_, _ = archive.Create("a.bin")
	text, _ := archive.Create("WhatsApp Chat.txt")
	for minute, body := range bodies {
		fmt.Fprintf(text, "20/03/2024, 10:%02d - Ana: %s\n", minute, body)
	}
	_ = archive.Close()
	v, err := n.API().Import(t.Context(), g.Chat, url.Values{"share": {"true"}}, int64(out.Len()), &out)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// untilPast waits until a node's past reads as wanted, with ? for a missing file and ! for a file. It returns the ids.
func untilPast(g *group.Group, n *group.Node, want string) (ids []string) {
	g.Until(group.WaitTimeout, n.Name+" to read "+want, func() error {
		var page demes.PastPage
		n.Must("GET", "/chats/"+g.Chat+"/past", nil, &page)
		var got string
		ids = nil
		for _, m := range page.Messages {
			got += m.Text + map[bool]string{true: "?"}[m.Imported.Missing] + map[bool]string{true: "!"}[len(m.Files) > 0]
			ids = append(ids, m.ID)
		}
		if got != want {
			return fmt.Errorf("it reads %s", got)
		}
		return nil
	})
	return ids
}

func TestTheImportsOfTheFifthReleaseAreMergedAndKeepTheirIDs(t *testing.T) {
	g := lobbyWith(t, released(t, compat.All()[4]), 2)
	g.Start()
	ana, old := g.Nodes[0], g.Nodes[1]
	const photo = "a.bin (file attached)"
	first := sharesExport(t, g, ana, "a", "<Media omitted>", "b")
	sharesExport(t, g, ana, "a", photo, "b", "c")
	untilPast(g, old, "a?b!c")

	update(ana, binary)
	untilPast(g, ana, "a!bc")
	sharesExport(t, g, ana, "a", photo, "b", "c", "d")
	ids := untilPast(g, old, "a?b!cd")
	ana.Must("DELETE", "/chats/"+g.Chat+"/imports/"+first.ID, nil, nil)
	update(old, binary)
	for _, n := range g.Nodes {
		untilPast(g, n, "a!bcd")
		for i, want := range []string{"a", "", "b", "", "c", "d"} {
			var m demes.MessageView
			n.Must("GET", "/chats/"+g.Chat+"/messages/"+ids[i], nil, &m)
			if m.Text != want {
				t.Errorf("at %s, id %d names %q, want %q", n.Name, i, m.Text, want)
			}
		}
	}
}
