package cli

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
)

// TestTailSinceShowsMoreThanOnePage has more messages than the API returns at once.
func TestTailSinceShowsMoreThanOnePage(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		const sent = 2*1000 + 1 // the API returns 1000 at once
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
	if got, want := wording.Text(m), "(not sent: Only admins can post in this chat) quack"; got != want {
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
		if got := keeper.run("tail", "--once"); !strings.Contains(got, "holds only encrypted messages") {
			t.Errorf("tail says %q", got)
		}
	})
}

func TestTailShowsWhatItMissedBeforeAReset(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.ann.Found("Ducks")
		for _, c := range []struct {
			lines int
			json  bool
		}{{0, false}, {1, false}, {1, true}} {
			s.run("send", "before")
			term := s.terminal()
			sockets := divertLive(t, term.HTTP)
			ctx, stop := context.WithCancel(t.Context())
			var following sync.WaitGroup
			following.Go(func() {
				term.execute(ctx, []string{"tail", "--data", s.dir, fmt.Sprint("--lines=", c.lines), fmt.Sprint("--json=", c.json)})
			})
			socket := <-sockets
			tell := func(kind string) {
				s.must(socket.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"type":%q}`, kind)))
				s.rest()
			}
			tell("hello")
			for range 2 {
				for range 3 {
					s.run("send", "missed")
				}
				tell("reset")
			}
			if got := term.out.String(); strings.Count(got, "missed") != 6 || strings.Count(got, "before") != c.lines {
				t.Errorf("%+v: want each message once, got\n%s", c, got)
			}
			s.run("message", "edit", fmt.Sprint(s.ann.View(chat).Position), "amended")
			tell("reset")
			if got := term.out.String(); strings.Count(got, "amended") != 1 {
				t.Errorf("%+v: want the edit once, got\n%s", c, got)
			}
			stop()
			_ = socket.CloseNow()
			following.Wait()
		}
	})
}

func TestTailShowsANumberThatComesLate(t *testing.T) {
	longtest.OrRace(t)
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

// divertLive gives the test the live sockets that a client opens. Its other calls reach the node.
func divertLive(t *testing.T, of *http.Client) <-chan *websocket.Conn {
	listener, sockets := newPipes(), make(chan *websocket.Conn, 1)
	t.Cleanup(func() { _ = listener.Close() })
	go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		socket, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"demes.v1"}})
		if err != nil {
			t.Error(err)
		}
		sockets <- socket
	}))
	of.Transport = diverted{of.Transport, &http.Transport{DialContext: listener.dial}}
	return sockets
}

type diverted struct{ calls, live http.RoundTripper }

func (d diverted) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/live") {
		return d.live.RoundTrip(r)
	}
	return d.calls.RoundTrip(r)
}
