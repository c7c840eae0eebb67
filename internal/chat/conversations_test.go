package chat

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

var update = flag.Bool("update", false, "write what the conversations in testdata say now")

// TestConversations plays the conversations in testdata: read them to see how a chat
// behaves. A conversation is blocks of
//
//	what people do
//	----
//	what each of them sees then
//
// Those who see the same share a line. A message is followed by "…" until it has its
// place in the order. What people do:
//
//	chat Ann Bo Cy                 Ann founds a chat, the others are members
//	Ann says Hello
//	Ann edits Hello to Hello all   also: deletes Hello, likes Hello, titles the chat Geese
//	Ann asks Lunch? noon, one      a poll; answered by: Bo takes noon of Lunch?, Bo returns noon of Lunch?
//	Ann offers 2 Tickets: opera    a list to claim from, with two places for each option
//	Bo invites Di                  also: Phone joins by Bo as Ann's phone, as Ann's new device
//	Ann removes Bo                 also: Ann leaves
//	Ann adds keeper Kit            Kit stores and relays, and has no keys
//	Ann dies                       also: Ann sleeps, Ann wakes
//	Ann loses touch                goes on running, connected with nobody, until: Ann finds the others
//	Bo goes on                     without those that are missing
//	wait 5s
func TestConversations(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no conversations: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, 1)
			raw, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := playConversation(t, string(raw))
			if *update {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if got != string(raw) {
				t.Errorf("%s: this happened instead (run with -update to accept it):\n%s", file, got)
			}
		})
	}
}

// playConversation returns a conversation with what was seen in it.
func playConversation(t *testing.T, text string) string {
	var out strings.Builder
	c := &conversation{t: t, away: map[*guest]bool{}}
	seen := false
	for _, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		switch {
		case line == "----":
			out.WriteString("----\n" + c.sights())
			seen = true
			continue
		case line == "":
			seen = false
		case seen:
			continue
		case !strings.HasPrefix(line, "#"):
			c.do(line)
		}
		out.WriteString(line + "\n")
	}
	return out.String()
}

// conversation is a room in which people have names.
type conversation struct {
	t    *testing.T
	room *room
	all  []*guest        // also those that have left or are away
	away map[*guest]bool // connected with nobody
	next uint64          // of the next author
}

func (c *conversation) author(name string) *ledgertest.Author {
	a := ledgertest.NewAuthor(c.next)
	c.next++
	a.Name = name
	return a
}

func (c *conversation) guest(name string) *guest {
	for _, g := range c.all {
		if g.Name == name {
			return g
		}
	}
	c.t.Fatalf("nobody is called %s", name)
	return nil
}

// do plays one line.
func (c *conversation) do(line string) {
	words := strings.Fields(line)
	switch words[0] {
	case "chat":
		var people []*ledgertest.Author
		for _, name := range words[1:] {
			people = append(people, c.author(name))
		}
		c.room = newRoomOf(c.t, mls.X25519, people...)
		c.all = slices.Clone(c.room.guests)
		return
	case "wait":
		for _, word := range words[1:] {
			seconds, err := strconv.ParseFloat(strings.TrimSuffix(word, "s"), 64)
			if err != nil {
				c.t.Fatalf("wait %s: %v", word, err)
			}
			c.room.run(int64(seconds * 1000))
		}
		return
	}
	rest := strings.TrimPrefix(line, words[0]+" "+words[1])
	if err := c.act(words[0], words[1], strings.TrimSpace(rest)); err != nil {
		c.t.Fatalf("%s: %v", line, err)
	}
	c.room.pump()
}

// act has somebody do something.
func (c *conversation) act(name, verb, rest string) error {
	r := c.room
	if verb == "joins" {
		c.joins(name, rest)
		return nil
	}
	g := c.guest(name)
	now := r.clock()
	own := g.chat.At(now).outbox
	switch verb {
	case "says":
		_, err := own.SendText(rest, nil, "")
		return err
	case "edits":
		old, text, _ := strings.Cut(rest, " to ")
		return own.Edit(c.message(g, old), text)
	case "deletes":
		return own.Delete(c.message(g, rest))
	case "likes":
		return own.React(c.message(g, rest), "👍", true)
	case "asks": // "Lunch? noon, one"
		question, options, _ := strings.Cut(rest, "? ")
		_, err := g.chat.Features().Polls.Send(question+"?", &wire.Poll{Options: strings.Split(options, ", ")}, "")
		return err
	case "offers": // "2 Tickets: opera"
		places, list, _ := strings.Cut(rest, " ")
		title, options, _ := strings.Cut(list, ": ")
		n, _ := strconv.Atoi(places)
		_, err := g.chat.Features().Polls.Send(title, &wire.Poll{Options: strings.Split(options, ", "), Several: true, Places: uint32(n)}, "")
		return err
	case "takes", "returns": // "opera of Tickets"
		option, title, _ := strings.Cut(rest, " of ")
		return g.chat.Features().Polls.Choose(c.message(g, title), c.option(g, title, option), verb == "returns")
	case "titles":
		return g.chat.metadata.Retitle(strings.TrimPrefix(rest, "the chat "))
	case "invites":
		c.joins(rest, "by "+name)
		return nil
	case "adds":
		c.keeps(strings.TrimPrefix(rest, "keeper "), g)
		return nil
	case "removes":
		return g.chat.Remove(now, c.guest(rest).ID)
	case "leaves":
		return g.chat.Leave(now)
	case "dies", "sleeps":
		c.away[g] = true
		r.loses(g)
		r.guests = r.others(g)
		return nil
	case "loses":
		r.loses(g)
		return nil
	case "finds":
		r.connect(g)
		return nil
	case "wakes":
		delete(c.away, g)
		r.guests = append(r.guests, g)
		r.connect(g)
		return nil
	case "goes":
		var missing []demes.DeviceID
		for _, other := range c.all {
			if c.away[other] || other != g && !g.chat.peers.IsConnected(other.ID) && g.chat.facts.State().IsMember(other.ID) {
				missing = append(missing, other.ID)
			}
		}
		return g.chat.At(now).recovery.Continue(missing)
	}
	return fmt.Errorf("nobody can do that")
}

// joins brings somebody in, as in "joins by Bo", "joins by Bo as Ann's phone" or, in the
// place of the device that is called Ann, "joins by Bo as Ann's new device".
func (c *conversation) joins(name, how string) {
	r, words := c.room, strings.Fields(how)
	by, author := c.guest(words[1]), c.author(name)
	change := func(*wire.JoinBody) {}
	invite := r.invited(by, 1)
	if _, device, is := strings.Cut(how, " as "); is {
		owner, kind, _ := strings.Cut(device, "'s ")
		of := c.guest(owner)
		author.Account, invite = of.Account, nil
		if kind == "new device" {
			change = func(b *wire.JoinBody) { b.Replaces = of.ID[:] }
		}
	}
	ask, secrets := r.wishWith(author, invite, change)
	g := &guest{Author: author, room: r, disk: journaltest.NewDisk()}
	r.guests, c.all = append(r.guests, g), append(c.all, g)
	r.comesIn(g, by, "10.0.0.9:1", ask, secrets)
}

// keeps brings in a keeper.
func (c *conversation) keeps(name string, by *guest) {
	r, author := c.room, c.author(name)
	g := &guest{Author: author, room: r, disk: journaltest.NewDisk()}
	r.guests, c.all = append(r.guests, g), append(c.all, g)
	r.keeps(g, by, r.invited(by, 1))
}

// message finds a message by what it says.
func (c *conversation) message(g *guest, text string) demes.EventID {
	for _, v := range c.messages(g) {
		if v.Text == text {
			id, err := demes.ParseEventID(v.ID)
			if err != nil {
				c.t.Fatal(err)
			}
			return id
		}
	}
	c.t.Fatalf("%s sees no message %q", g.Name, text)
	return demes.EventID{}
}

// option finds an option of a poll by its text.
func (c *conversation) option(g *guest, title, text string) int {
	for _, v := range c.messages(g) {
		if v.Text == title {
			return slices.IndexFunc(v.Poll.Options, func(o demes.PollOptionView) bool { return o.Text == text })
		}
	}
	return -1
}

func (c *conversation) messages(g *guest) (out []demes.MessageView) {
	var entries []journal.Entry
	for from := max(g.chat.facts.Log().First(), 1); len(entries) == 0 && from <= g.chat.facts.State().Head.Index; from++ {
		entries, _ = g.disk.Settled(g.chat.facts.ChatID(), from, 1<<30)
	}
	for _, entry := range entries {
		if entry.Position != 0 {
			out = append(out, g.chat.contents.Views().Message(entry))
		}
	}
	return append(out, g.chat.contents.Views().Unsettled()...)
}

// sights says what everybody sees. Those who see the same share a line.
func (c *conversation) sights() (out string) {
	var order []string
	names := map[string][]string{}
	for _, g := range c.all {
		if c.away[g] {
			continue
		}
		sight := c.sight(g)
		if names[sight] == nil {
			order = append(order, sight)
		}
		names[sight] = append(names[sight], g.Name)
	}
	for _, sight := range order {
		out += fmt.Sprintf("%s: %s\n", strings.Join(names[sight], " "), sight)
	}
	return out
}

// sight is the chat as one person sees it.
func (c *conversation) sight(g *guest) string {
	v := g.chat.View()
	if v.Phase != demes.PhaseLive {
		return "the chat is over: " + string(v.Phase)
	}
	if v.Problem != nil {
		return v.Problem.Title
	}
	var people, talk []string
	for _, m := range v.Members {
		if m.Keeper {
			m.Name = "keeper " + m.Name
		}
		if m.Online || m.Device == v.Me {
			people = append(people, m.Name)
		} else {
			people = append(people, "("+m.Name+")")
		}
	}
	slices.Sort(people)
	host := "nobody hosts"
	if v.Host != nil {
		host = v.Host.Name + " hosts"
	} else if len(v.CanContinue) > 0 {
		host += ", could go on without those that are away"
	}
	for _, m := range c.messages(g) {
		talk = append(talk, said(m))
	}
	return fmt.Sprintf("%q, %s, %s\n    %s", v.Title, strings.Join(people, " "), host, strings.Join(talk, " | "))
}

// chosen is a poll as it is shown: "[opera: Ann Bo, late Cem, pending Dora]".
func chosen(p *demes.PollView) string {
	names := map[string]string{}
	for _, person := range p.People {
		names[person.Account] = person.Name
	}
	var out []string
	for _, option := range p.Options {
		words := []string{option.Text + ":"}
		for _, by := range option.By {
			words = append(words, names[by])
		}
		for _, by := range option.Late {
			words = append(words, "late "+names[by])
		}
		for _, by := range option.Pending {
			words = append(words, "pending "+names[by])
		}
		out = append(out, strings.Join(words, " "))
	}
	if p.Incomplete {
		out = append(out, "incomplete")
	}
	return "[" + strings.Join(out, ", ") + "]"
}

// said is one message as it is shown.
func said(m demes.MessageView) string {
	text := m.Text
	switch {
	case m.Deleted:
		text = "(deleted)"
	case m.Problem != nil:
		text = "(" + string(m.Problem.Code) + ")"
	}
	if m.EditedAt != nil {
		text += " (edited)"
	}
	for _, reaction := range m.Reactions {
		text += fmt.Sprintf(" %s%d", reaction.Emoji, len(reaction.By))
	}
	if m.Poll != nil {
		text += " " + chosen(m.Poll)
	}
	if m.Position == nil {
		text += " …"
	}
	return m.Author.Name + ": " + text
}
