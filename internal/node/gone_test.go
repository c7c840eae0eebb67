package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/storekey"
)

// secretChat is a chat in which everything that has to go contains the word "secret".
type secretChat struct {
	*world
	id  demes.ChatID
	all []*party
}

func newSecretChat(t *testing.T, names ...string) secretChat {
	w := newWorld(t)
	w.files = true
	id, all := w.group(names...)
	return secretChat{w, id, all}
}

func (s secretChat) do(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// calm lets all that is under way happen.
func (s secretChat) calm() { time.Sleep(time.Second) }

func (s secretChat) setTimer(seconds int64) {
	s.do(s.all[0].SetSettings(context.Background(), s.id, demes.SettingsChange{DisappearAfterS: &seconds}))
	s.calm()
}

// tell sends a text that is edited, a poll with a vote, and a file.
func (s secretChat) tell(by *party) (ids []demes.EventID) {
	ctx, t := context.Background(), s.t.(*testing.T)
	text := by.say(s.id, "a secret")
	s.do(by.EditMessage(ctx, s.id, eventID(t, text.ID), "a better secret"))
	poll, err := by.SendPoll(ctx, s.id, demes.NewPoll{Question: "Which secret?", Options: []string{"one secret", "none"}}, "")
	s.do(err)
	file, err := by.SendFile(ctx, s.id, demes.NewFile{Name: "secret.txt", Type: "text/plain"}, -1, strings.NewReader("quack"), "")
	s.do(err)
	s.calm()
	return []demes.EventID{eventID(t, text.ID), eventID(t, poll.ID), eventID(t, file.ID)}
}

// traces names the places in which a node has a secret.
func (s secretChat) traces(p *party) (places []string) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	look := func(place string, what any, err error) {
		s.do(err)
		if raw, _ := json.Marshal(what); bytes.Contains(raw, []byte("secret")) {
			places = append(places, place)
		}
	}
	look("messages", p.messages(s.id, 100), nil)
	hits, err := p.Search(ctx, demes.SearchQuery{Text: "secret", Limit: 10})
	look("search", hits, err)
	look("store", s.stored(p), nil)
	if files, _ := os.ReadDir(p.folder); len(files) > 0 {
		places = append(places, "files")
	}
	events, _ := p.Live(ctx, "", 0)
	for len(events) > 0 {
		if raw, _ := json.Marshal(<-events); bytes.Contains(raw, []byte("secret")) {
			return append(places, "live events")
		}
	}
	return places
}

// stored returns all contents in a node's store.
func (s secretChat) stored(p *party) (all string) {
	entries, err := p.store.From(s.id, 1, 1<<20)
	s.do(err)
	saved, err := p.store.Load(s.id)
	s.do(err)
	for _, entry := range entries {
		if entry.Event != nil {
			all += string(entry.Event.Plain)
		}
	}
	for _, e := range saved.Tail {
		all += string(e.Plain)
	}
	for _, item := range saved.Outbox {
		all += string(item.Payload)
	}
	return all
}

func (s secretChat) wantKept(p *party) {
	s.t.Helper()
	s.until(p.name+" has the file", func() bool { return slices.Contains(s.traces(p), "files") })
	if got := fmt.Sprint(s.traces(p)); got != "[messages search store files live events]" {
		s.t.Fatalf("%s has the secrets only in %s", p.name, got)
	}
}

func (s secretChat) wantGone(p *party) {
	s.t.Helper()
	got := s.traces(p)
	if slices.Equal(got, []string{"files"}) { // without their keys, until it is known that no reader lacks them
		time.Sleep(3 * time.Second)
		got = s.traces(p)
	}
	if len(got) > 0 {
		s.t.Errorf("%s still has secrets in %q", p.name, got)
	}
	if n := p.chat(s.id).Desk.Unread; n != 0 {
		s.t.Errorf("%s counts %d unread messages", p.name, n)
	}
}

func TestExpiredMessagesLeaveEveryDeviceAndEveryPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Left", "Removed", "Off")
		ann, left, removed, off := s.all[0], s.all[1], s.all[2], s.all[3]
		s.setTimer(20)
		s.tell(ann)
		for _, p := range s.all {
			s.wantKept(p)
		}
		if n := left.chat(s.id).Desk.Unread; n != 3 {
			t.Errorf("%d messages are unread, want 3", n)
		}
		time.Sleep(3 * time.Second) // all learn who has the file
		s.do(left.LeaveChat(context.Background(), s.id))
		ann.remove(s.id, removed.device())
		s.until("both are out", func() bool {
			return left.chat(s.id).Phase == demes.PhaseLeft && removed.chat(s.id).Phase == demes.PhaseRemoved
		})
		off.close()
		time.Sleep(20 * time.Second)
		for _, p := range s.all[:3] {
			if strings.Contains(s.stored(p), "secret") {
				t.Errorf("%s deletes nothing unless it is asked", p.name)
			}
		}
		off.open()
		for _, p := range []*party{off, ann, left, removed} {
			s.wantGone(p)
		}
	})
}

// TestManyExpiredMessagesAreGoneBeforeTheFirstAnswer has more than one turn deletes.
func TestManyExpiredMessagesAreGoneBeforeTheFirstAnswer(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann")
		ann := s.all[0]
		s.setTimer(60)
		for range contents.ExpireBatch + 1 {
			ann.say(s.id, "a secret")
		}
		s.calm()
		ann.close()
		time.Sleep(time.Minute)
		ann.open()
		ann.chat(s.id)
		if strings.Contains(s.stored(ann), "secret") {
			t.Error("the node answers while it has expired texts")
		}
	})
}

// unreadable is a store whose chats cannot be opened.
type unreadable struct{ node.Store }

func (u unreadable) Load(id demes.ChatID) (*journal.Saved, error) {
	saved, err := u.Store.Load(id)
	if err == nil {
		saved.Values[storekey.StoredChat("fold")] = []byte("of a newer release")
	}
	return saved, err
}

func TestATimerRunsInAChatThatCannotBeOpened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann")
		ann := s.all[0]
		s.setTimer(20)
		s.tell(ann)
		ann.close()
		ann.config.Store = unreadable{ann.store}
		ann.open()
		s.calm()
		if ann.chat(s.id).Problem == nil || !strings.Contains(s.stored(ann), "secret") {
			t.Fatal("want a stopped chat with its messages")
		}
		time.Sleep(20 * time.Second)
		if files, _ := os.ReadDir(ann.folder); len(files) > 0 || strings.Contains(s.stored(ann), "secret") {
			t.Errorf("texts or %d files are still there", len(files))
		}
	})
}

func TestWhatWillNeverBeSentExpires(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Bo", "Cy")
		ann, cy := s.all[0], s.all[2]
		s.setTimer(60)
		device := cy.device()
		cy.close()
		ann.remove(s.id, device)
		s.until("Cy is out", func() bool { return !ann.has(s.id, "Cy") && !s.all[1].has(s.id, "Cy") })
		ann.close()
		s.all[1].close()
		cy.open()
		s.tell(cy)
		ann.open()
		s.all[1].open()
		s.until("Cy is told", func() bool { return cy.chat(s.id).Phase == demes.PhaseRemoved })
		if !strings.Contains(s.stored(cy), "secret") {
			t.Fatal("it is gone before its time")
		}
		saved, err := cy.store.Load(s.id)
		s.do(err)
		if len(saved.Tail) > 0 { // Cy has signed them just before he heard of his removal (spec/contents.md#timers)
		}
		time.Sleep(time.Minute)
		s.wantGone(cy)
	})
}

// TestTheHistoryComesWithTheTimersOfItsTime: today's timer neither takes old messages nor saves new ones.
func TestTheHistoryComesWithTheTimersOfItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann")
		ann := s.all[0]
		ann.say(s.id, "from before")
		s.setTimer(20)
		s.tell(ann)
		s.setTimer(1)
		s.calm()
		bo := s.add("Bo")
		bo.join(ann.inviteWithHistory(s.id), "")
		s.until("Bo has the history", func() bool { return bo.reads(s.id, "from before") && bo.reads(s.id, "a better secret") })
		s.do(bo.MarkRead(context.Background(), s.id, 1))
		time.Sleep(20 * time.Second)
		s.wantGone(bo)
		if !bo.reads(s.id, "from before") {
			t.Error("a message from before the timer is gone")
		}
	})
}

// TestAnEditExpiresWhereItsMessageNeverCame: Bo joins between the two.
func TestAnEditExpiresWhereItsMessageNeverCame(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Cy")
		ann := s.all[0]
		s.setTimer(20)
		sent := ann.say(s.id, "a text")
		bo := s.add("Bo")
		bo.join(ann.invite(s.id), "")
		s.do(ann.EditMessage(context.Background(), s.id, eventID(t, sent.ID), "a secret"))
		s.until("Bo has the edit", func() bool { return strings.Contains(s.stored(bo), "secret") })
		time.Sleep(21 * time.Second)
		s.wantGone(bo)
	})
}

func TestWhatIsDeletedHereIsGoneAndStaysWithTheOthers(t *testing.T) {
	ctx := context.Background()
	for name, remove := range map[string]func(s secretChat, p *party, ids []demes.EventID){
		"one by one": func(s secretChat, p *party, ids []demes.EventID) {
			for _, id := range ids {
				s.do(p.DeleteHere(ctx, s.id, id))
			}
			for _, m := range p.messages(s.id, 10) {
				if !m.Deleted || !m.DeletedHere {
					s.t.Errorf("it is shown as %+v", m)
				}
			}
		},
		"the whole history": func(s secretChat, p *party, _ []demes.EventID) {
			s.do(p.ClearHistory(ctx, s.id))
			if left := p.messages(s.id, 10); len(left) != 0 || p.chat(s.id).Cleared != 3 {
				s.t.Errorf("it still lists %+v", left)
			}
			if lines, err := p.Changes(ctx, s.id); err != nil || len(lines) != 0 {
				s.t.Errorf("it still has the lines %+v: %v", lines, err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSecretChat(t, "Ann", "Bo", "Cy")
				ann, bo, cy := s.all[0], s.all[1], s.all[2]
				ids := s.tell(ann)
				s.wantKept(bo)
				remove(s, bo, ids)
				s.wantGone(bo)

				s.do(ann.EditMessage(ctx, s.id, ids[0], "a later secret"))
				s.calm()
				s.wantGone(bo)
				s.wantKept(cy)
				export, err := bo.Transcript(ctx, s.id, transcript.Part{})
				s.do(err)
				if len(export.Messages) != 3 {
					t.Errorf("the export has %d messages, want 3", len(export.Messages))
				}
				for _, m := range export.Messages {
					if !m.Hidden {
						t.Errorf("the export shows %+v", m)
					}
				}

				bo.close()
				bo.open()
				s.calm()
				s.wantGone(bo)
			})
		})
	}
}

// TestNobodyIsToldThatItWasDeletedHere: for a while, the only member who is online has cleared the history.
func TestNobodyIsToldThatItWasDeletedHere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Bo")
		ann, bo := s.all[0], s.all[1]
		s.tell(bo)
		s.do(ann.ClearHistory(context.Background(), s.id))
		ann.say(s.id, "afterwards")
		away := bo.device()
		bo.close()
		s.calm()
		if ann.chat(s.id).Host == nil || ann.chat(s.id).Host.Name != "Ann" {
			ann.continuesWithout(s.id, away)
		}
		cy := s.add("Cy")
		cy.join(ann.inviteWithHistory(s.id), "")
		s.until("Cy has what Ann has", func() bool { return cy.reads(s.id, "afterwards") })
		for _, m := range cy.messages(s.id, 10) {
			if m.Deleted {
				t.Errorf("Cy believes that it was deleted: %+v", m)
			}
		}
		bo.open()
		s.until("Cy gets it from Bo", func() bool { return cy.reads(s.id, "a better secret") })
		if after, _, _ := ann.Messages(context.Background(), s.id, 1, 0, 1); len(after) != 1 || after[0].Text != "afterwards" {
			t.Errorf("a page that begins in the cleared part has %+v", after)
		}
		s.wantGone(ann)
	})
}

// TestAClearedHistoryDoesNotComeBackWithALink also clears a chat that was left.
func TestAClearedHistoryDoesNotComeBackWithALink(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Bo", "Cy")
		ann, cy, ctx := s.all[0], s.all[2], context.Background()
		s.tell(ann)
		s.do(cy.LeaveChat(ctx, s.id))
		s.until("Cy is out", func() bool { return !ann.has(s.id, "Cy") })
		s.do(cy.ClearHistory(ctx, s.id))
		s.wantGone(cy)
		ann.say(s.id, "meanwhile")
		cy.join(ann.inviteWithHistory(s.id), "")
		s.until("Cy has the history", func() bool { return cy.reads(s.id, "meanwhile") })
		s.do(cy.MarkRead(ctx, s.id, 4))
		s.wantGone(cy)
		s.do(cy.ClearHistory(ctx, s.id))
		if all := s.stored(cy); strings.Contains(all, "meanwhile") {
			t.Error("the second clearing has left a text")
		}
	})
}

func TestAnUnsentMessageIsNotDeletedHere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecretChat(t, "Ann", "Bo")
		ann, bo, ctx := s.all[0], s.all[1], context.Background()
		ann.close()
		bo.close()
		bo.open()
		unsent := eventID(t, bo.say(s.id, "for Ann").ID)
		var problem *demes.Error
		if err := bo.DeleteHere(ctx, s.id, unsent); !errors.As(err, &problem) || problem.Code != demes.CodeWrongPhase {
			t.Errorf("got %v, want to be told that it is not sent yet", err)
		}
		unsent.Seq += 9
		if err := bo.DeleteHere(ctx, s.id, unsent); !errors.As(err, &problem) || problem.Code != demes.CodeUnknownMessage {
			t.Errorf("got %v for a message that does not exist", err)
		}
		s.do(bo.ClearHistory(ctx, s.id))
		ann.open()
		s.until("Ann gets it", func() bool { return ann.reads(s.id, "for Ann") })
	})
}
