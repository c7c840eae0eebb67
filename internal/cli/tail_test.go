package cli

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/node"
)

// TestTailSinceShowsMoreThanOnePage has more messages than the API returns at once.
func TestTailSinceShowsMoreThanOnePage(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		const sent = 2*pageLimit + 1
		chat := s.ann.Found("Ducks")
		var senders sync.WaitGroup // at once, so that the node stores many in one step
		for i := range sent {
			senders.Go(func() {
				if _, err := s.ann.SendMessage(t.Context(), chat, fmt.Sprint("quack ", i), nil, ""); err != nil {
					t.Error(err)
				}
			})
		}
		senders.Wait()
		s.rest()
		text := s.run("tail", "--once", "--since", "1970-01-01")
		if shown := strings.Count(text, "quack"); shown != sent {
			t.Errorf("tail --since showed %d of %d messages", shown, sent)
		}
		for lines, want := range map[string]int{"1500": 1500, "5000": sent} {
			if shown := strings.Count(s.run("tail", "--once", "-n", lines), "quack"); shown != want {
				t.Errorf("tail -n %s showed %d messages, want %d", lines, shown, want)
			}
		}
	})
}

func TestTailFollows(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.run("new", "Ducks")
		s.run("send", "before")
		follower := s.terminal()
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan int)
		go func() { ended <- follower.execute(ctx, []string{"tail", "--data", s.dir}) }()
		s.rest()
		s.run("send", "one")
		s.run("send", "two\x1b[31m\nlines")
		s.pipes.drop() // it takes the stream up again
		s.run("send", "three")
		stop()
		if code := <-ended; code != exitOK {
			t.Errorf("exit code %d, %s", code, follower.err.String())
		}
		want := "     1  2000-01-01 00:00  Ann: before\n     2  2000-01-01 00:00  Ann: one\n     3  2000-01-01 00:00  Ann: two\ufffd[31m\n                          Ann: lines\n     4  2000-01-01 00:00  Ann: three\n"
		if got := follower.out.String(); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	})
}

func TestTailMarksWhatWasNotSent(t *testing.T) {
	m := demes.MessageView{Text: "quack", State: demes.StateFailed, Problem: &demes.ProblemView{Code: demes.CodeNotAllowed, Title: "Only admins can post in this chat"}}
	if got, want := textOf(m), "(not sent: Only admins can post in this chat) quack"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTailSaysThatAKeeperCannotRead(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.run("new", "Ducks")
		link := regexp.MustCompile(`demes://\S+`).FindString(s.run("invite", "--keeper"))
		keeper := &scene{World: s.World, t: t, dir: t.TempDir(), pipes: newPipes(), began: s.began}
		keeper.ann = s.Add("Kim", func(c *node.Config) { c.Keeper = true })
		keeper.ann.Enter(link)
		keeper.serve()
		if got := keeper.run("tail", "--once"); !strings.Contains(got, "cannot read messages") {
			t.Errorf("tail says %q", got)
		}
	})
}

func TestTailShowsWhatItMissedBeforeAReset(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.ann.Found("Ducks")
		for _, c := range []struct {
			lines int
			json  bool
		}{{0, false}, {1, false}, {1, true}} {
			s.run("send", "before")
			term := s.terminal()
			term.data, term.json = s.dir, c.json
			node, err := term.node()
			s.must(err)
			follower := tail{task: &task{console: &term.console, node: node, chat: s.ann.View(chat)}, lines: c.lines, shown: map[string]string{}}
			s.must(follower.begin(t.Context()))
			for range 2 {
				for range 3 {
					s.run("send", "missed")
				}
				s.must(follower.take(t.Context(), client.Event{LiveEvent: demes.LiveEvent{Type: "reset"}}))
			}
			if got := term.out.String(); strings.Count(got, "missed") != 6 || strings.Count(got, "before") != c.lines {
				t.Errorf("%+v: want each message once, got\n%s", c, got)
			}
			s.run("edit", fmt.Sprint(s.ann.View(chat).Position), "amended")
			s.must(follower.take(t.Context(), client.Event{LiveEvent: demes.LiveEvent{Type: "reset"}}))
			if got := term.out.String(); strings.Count(got, "amended") != 1 {
				t.Errorf("%+v: want the edit once, got\n%s", c, got)
			}
		}
	})
}

func TestTailShowsANumberThatComesLate(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		bo, cy := s.Add("Bo"), s.Add("Cy")
		s.Group("Ducks", s.ann, bo, cy)
		follower := s.terminal()
		go follower.execute(t.Context(), []string{"tail", "--data", s.dir})
		time.Sleep(time.Minute)
		s.ann.Cut()
		s.run("send", "quack")
		if got := follower.out.String(); !regexp.MustCompile(`/\d+ .*quack`).MatchString(got) {
			t.Errorf("without a majority, tail shows\n%s", got)
		}
		s.ann.Heal()
		numbered := regexp.MustCompile(` 1 .*quack`)
		s.Until("tail shows the number", func() bool { return numbered.MatchString(follower.out.String()) })
	})
}
