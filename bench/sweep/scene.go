package sweep

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// The usual profile. The first chat has two thirds of the messages, and all files.
const (
	usualChats    = 4
	usualMessages = 3_000
	usualFiles    = 100
	writers       = 16
)

var vocabulary = strings.Fields("the a we lake Sunday dinner garden train late soon bring cake photo school ticket weather tomorrow grandma " +
	"**really** https://example.org/plan")

// scene is a profile of two members, and what was measured on it.
type scene struct {
	results
	group.Panicker
	binary, dir string
	profiles    string // the folder for processor profiles; empty: none are taken
	group       *group.Group
	node        *group.Node       // the one that is measured
	values      *strings.Replacer // fills the placeholders of a sample
}

// Logf implements group.Reporter.
func (s *scene) Logf(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }

func (s *scene) must(err error) {
	if err != nil {
		s.Fatalf("%v", err)
	}
}

func (s *scene) run(parent string, scale int, seed uint64) (err error) {
	if s.dir, err = os.MkdirTemp(parent, "scene"); err != nil {
		return err
	}
	s.group = group.New(s, s.binary, s.dir)
	defer s.group.Close()
	defer group.CatchFatal(&err)
	s.Logf("writing %d messages in %d chats", scale*usualMessages, scale*usualChats)
	s.fill(scale, seed)
	s.Logf("timing routes and commands")
	s.sweepRoutes()
	s.sweepCommands()
	s.Logf("timing the page")
	s.sweepPage()
	s.Logf("timing the large steps")
	s.sweepSteps()
	return nil
}

// fill writes the profile, and waits until it is indexed.
func (s *scene) fill(scale int, seed uint64) {
	g := s.group
	g.Open(2)
	g.Start()
	s.node = g.Nodes[0]
	s.node.Must("PATCH", "/chats/"+g.Chat, map[string]any{"title": "Family"}, nil)
	chats := []string{g.Chat}
	for len(chats) < scale*usualChats {
		chats = append(chats, g.Another(fmt.Sprint("Group ", len(chats))))
	}
	var all errgroup.Group
	for writer := range writers {
		all.Go(func() error {
			random := rand.New(rand.NewPCG(seed, uint64(writer)))
			return write(g.Nodes[writer%len(g.Nodes)], chats, scale*usualMessages/writers, random)
		})
	}
	s.must(all.Wait())
	var file demes.FileView
	for n := range scale * usualFiles {
		content := fmt.Sprint("paper ", seed, " ", n)
		var err error
		file, err = s.node.API().Upload(context.Background(), demes.NewFile{Name: fmt.Sprintf("paper-%d.txt", n), Type: "text/plain"}, int64(len(content)), strings.NewReader(content))
		s.must(err)
		s.node.Must("POST", "/chats/"+g.Chat+"/messages", map[string]any{"text": "", "files": []string{file.ID}}, nil)
	}
	last := s.node.Send("the last one")
	g.UntilEqual()
	for _, n := range g.Nodes {
		s.awaitRest(n)
	}
	device, seq, _ := strings.Cut(last.ID, "/")
	other := g.Nodes[1].Send("the very last one").Author
	s.values = strings.NewReplacer("{chat}", g.Chat, "{device}", device, "{seq}", seq, "{account}", other.Account, "{file}", file.ID,
		"{emoji}", url.PathEscape("👍"), "{position}", fmt.Sprint(s.node.View().Position), "{dir}", s.dir)
}

// write sends texts, some of them with a reply, reaction, edit, star or poll.
func write(n *group.Node, chats []string, count int, random *rand.Rand) error {
	for range count {
		chat := "/chats/" + chats[0]
		if random.IntN(3) == 0 {
			chat = "/chats/" + chats[random.IntN(len(chats))]
		}
		words := make([]string, 2+random.IntN(14))
		for i := range words {
			words[i] = vocabulary[min(random.IntN(len(vocabulary)), random.IntN(len(vocabulary)))]
		}
		text := strings.Join(words, " ")
		var sent demes.MessageView
		if err := n.Call("POST", chat+"/messages", map[string]any{"text": text}, &sent); err != nil {
			return err
		}
		message := chat + "/messages/" + sent.ID
		var err error
		switch draw := random.IntN(100); {
		case draw < 5:
			err = n.Call("PUT", message+"/reactions/"+url.PathEscape("👍"), nil, nil)
		case draw < 8:
			err = n.Call("POST", chat+"/messages", map[string]any{"text": "yes", "reply_to": sent.ID}, nil)
		case draw < 10:
			err = n.Call("PATCH", message, map[string]any{"text": text + "!"}, nil)
		case draw < 11:
			err = n.Call("PUT", message+"/star", nil, nil)
		case draw < 12:
			err = n.Call("POST", chat+"/polls", map[string]any{"question": text, "options": []string{"yes", "no"}}, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitRest waits until a node has indexed its messages, and uses hardly any processor time.
func (s *scene) awaitRest(n *group.Node) {
	const interval = 2 * time.Second // the store begins to index after one
	s.group.Until(20*group.WaitTimeout, n.Name+" to rest", func() error {
		before := n.ProcessorTime()
		<-time.After(interval)
		if spent := n.ProcessorTime() - before; spent > interval/100 {
			return fmt.Errorf("it has used %s in %s", spent, interval)
		}
		return nil
	})
}
