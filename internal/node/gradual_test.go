package node_test

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/node/runner"
)

// gradualScene is Bo in four chats with Ada. He restarts gradually, and gets no further than one chat after the first
// until resume is called.
type gradualScene struct {
	*nodetest.World
	ada, bo *nodetest.Person
	chats   []demes.ChatID // oldest first
	resume  func()
}

func newGradualScene(t *testing.T) *gradualScene {
	s := &gradualScene{World: nodetest.ForTest(t)}
	s.ada, s.bo = s.Add("Ada"), s.Add("Bo")
	for _, title := range []string{"One", "Two", "Three", "Four"} {
		s.chats = append(s.chats, s.Group(title, s.ada, s.bo))
	}
	return s
}

func (s *gradualScene) restart(t *testing.T, first demes.ChatID) {
	open := make(chan struct{})
	s.resume = func() { close(open) }
	s.bo.Config.Gradual = &runner.Gradual{First: first, Yield: func() {
		select {
		case <-open:
		case <-t.Context().Done():
		}
	}}
	s.bo.Start()
}

// holding returns the titles of the chats in which Ada knows that Bo has her latest message.
func (s *gradualScene) holding() (titles []string) {
	for _, id := range s.chats {
		v := s.ada.View(id)
		if slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Name == "Bo" && m.Held >= v.Position }) {
			titles = append(titles, v.Title)
		}
	}
	return titles
}

func (s *gradualScene) awaitHolding(t *testing.T, titles ...string) {
	t.Helper()
	time.Sleep(10 * time.Second)
	if got := s.holding(); !slices.Equal(got, titles) {
		t.Fatalf("Bo has caught up in %v, want %v", got, titles)
	}
}

func TestTheChatInViewStartsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newGradualScene(t)
		s.bo.Stop()
		for _, id := range s.chats {
			s.Settle(id, s.ada.Say(id, "News"), s.ada)
		}
		s.restart(t, s.chats[1])
		s.awaitHolding(t, "Two", "Four") // the first, then the newest

		listed := make(chan []demes.ChatView, 1)
		go func() {
			all, _ := s.bo.Chats(t.Context())
			listed <- all
		}()
		if v := s.bo.View(s.chats[0]); v.Title != "One" || v.EpochCode == "" {
			t.Errorf("a chat that is asked for ahead of its turn is %+v", v)
		}
		s.awaitHolding(t, "One", "Two", "Four")
		if len(listed) > 0 {
			t.Fatalf("the list came while a chat did not run: %+v", <-listed)
		}

		s.resume()
		if all := <-listed; len(all) != 4 || slices.ContainsFunc(all, func(v demes.ChatView) bool { return len(v.Members) != 2 || v.EpochCode == "" }) {
			t.Errorf("the first list is %+v", all)
		}
		s.awaitHolding(t, "One", "Two", "Three", "Four")
	})
}

func TestAChatThatWaitsForItsStartKeepsItsFiles(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newGradualScene(t)
		s.ada.Stop()
		content, file := bytes.Repeat([]byte("notes "), 100), demes.NewFile{Name: "notes.txt", Type: "text/plain"}
		sent, err := s.bo.FindMessage(t.Context(), s.chats[0], s.bo.Share(s.chats[0], file, content))
		if err != nil {
			t.Fatal(err)
		}
		s.bo.Stop()
		s.restart(t, s.chats[1])
		time.Sleep(time.Minute)
		id, _ := demes.ParseHash(sent.Files[0].ID)
		_, reader, err := s.bo.OpenFile(t.Context(), s.chats[0], id)
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		if got, err := io.ReadAll(reader); err != nil || !bytes.Equal(got, content) {
			t.Errorf("the file has %d bytes: %v", len(got), err)
		}
	})
}

func TestANodeClosesDuringAGradualStart(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newGradualScene(t)
		s.bo.Stop()
		s.restart(t, s.chats[0])
		s.bo.Stop() // during the head start
		s.bo.Config.Gradual = nil
		s.bo.Start()
		for _, id := range s.chats {
			s.Settle(id, s.bo.Say(id, "Back"), s.ada, s.bo)
		}
	})
}

func TestAStoredEpochCodeFollowsTheKeys(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newGradualScene(t)
		chat, codes := s.chats[0], map[string]bool{}
		for _, guest := range []string{"", "", "Cy"} { // computed, stored, outdated
			s.bo.Stop()
			if guest != "" {
				s.Add(guest).Enter(s.ada.Link(chat))
			}
			s.restart(t, chat)
			s.resume()
			s.Until("the codes are equal", func() bool { return s.bo.View(chat).EpochCode == s.ada.View(chat).EpochCode })
			codes[s.bo.View(chat).EpochCode] = true
		}
		if len(codes) != 2 {
			t.Errorf("the codes were %v, want two", codes)
		}
	})
}

func TestAShortVisitRemembersWhoHasAFile(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newGradualScene(t)
		chat := s.chats[0]
		s.bo.Stop()
		s.restart(t, chat)
		s.resume()
		sent := s.bo.Share(chat, demes.NewFile{Name: "notes.txt", Type: "text/plain"}, []byte("notes"))
		copies := func() int {
			m, err := s.bo.FindMessage(t.Context(), chat, sent)
			if err != nil {
				t.Fatal(err)
			}
			return m.Files[0].Copies
		}
		s.Until("Ada has the file", func() bool { return copies() == 2 })
		time.Sleep(2 * time.Second)
		s.bo.Kill()
		s.ada.Stop()
		s.bo.Start()
		if got := copies(); got != 2 {
			t.Errorf("after a kill, the file has %d copies", got)
		}
	})
}
