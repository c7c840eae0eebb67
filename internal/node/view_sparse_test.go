package node_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// lull is longer than any notification is held, and than a returning device needs to catch up.
const lull = 40 * time.Second

// sparseUser is a device in a sparse chat, with what its user has seen by the test's own account.
type sparseUser struct {
	*nodetest.Person
	read     map[string]bool // ids of messages
	came     map[string]bool // messages of others that it has listed
	notified atomic.Int64    // the sum of the counts in its notifications
}

// sparseChat is a chat of real nodes that are seldom online together.
type sparseChat struct {
	t     *testing.T
	w     *nodetest.World
	id    demes.ChatID
	users []*sparseUser
	box   *nodetest.Person // the keeper; nil: there is none
	words int
}

func newSparseChat(t *testing.T, people int, keeper bool) *sparseChat {
	s := &sparseChat{t: t, w: nodetest.ForTest(t)}
	var all []*nodetest.Person
	for _, name := range []string{"Ann", "Bo", "Cy", "Di", "Ed"}[:people] {
		all = append(all, s.w.Add(name))
		s.users = append(s.users, &sparseUser{Person: all[len(all)-1], read: map[string]bool{}, came: map[string]bool{}})
	}
	s.id = s.w.Group("Ducks", all...)
	if keeper {
		s.box = s.w.Add("Box", func(cfg *node.Config) { cfg.Keeper = true })
		link, _, err := all[0].InviteKeeper(t.Context(), s.id)
		s.ok(err)
		s.box.Enter(link)
	}
	time.Sleep(lull)
	for _, p := range all {
		p.Kill()
	}
	return s
}

func (s *sparseChat) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// start starts devices, and lets them catch up.
func (s *sparseChat) start(users ...*sparseUser) {
	for _, u := range users {
		u.Start()
		events, _ := u.Live(s.t.Context(), "", 0)
		go func() {
			for e := range events {
				if n, is := e.Detail.(demes.NotifyView); is && n.Change == nil && !n.Corrects {
					u.notified.Add(int64(n.Count))
				}
			}
		}()
	}
	time.Sleep(lull)
}

func (s *sparseChat) list(u *sparseUser) []demes.MessageView {
	messages, _, err := u.Messages(s.t.Context(), s.id, 0, 0, 1000)
	s.ok(err)
	return messages
}

// write sends a word that no other message has.
func (s *sparseChat) write(u *sparseUser) demes.EventID {
	s.words++
	return u.Say(s.id, fmt.Sprintf("word%dx", s.words))
}

// readTo has a user read the first n messages.
func (s *sparseChat) readTo(u *sparseUser, n int) {
	messages := s.list(u)[:n]
	last, err := demes.ParseEventID(messages[n-1].ID)
	s.ok(err)
	s.ok(u.MarkReadThrough(s.t.Context(), s.id, 0, &last))
	for _, m := range messages {
		u.read[m.ID] = true
	}
}

// judge compares what a user is shown, counted, notified of and finds with the messages that the device has.
func (s *sparseChat) judge(u *sparseUser) {
	t, listed, unread := s.t, map[string]bool{}, 0
	t.Helper()
	for _, m := range s.list(u) {
		if listed[m.ID] {
			t.Errorf("listed: %s has %q twice", u.Name, m.Text)
		}
		listed[m.ID] = true
		if !m.Mine {
			u.came[m.ID] = true
		}
		if !m.Mine && !u.read[m.ID] {
			unread++
		}
		if m.State == demes.StatePending && s.box != nil {
			t.Errorf("sent: %q of %s waits to be sent beside a keeper", m.Text, u.Name)
		}
		if m.Position != nil {
			continue
		}
		hits, err := u.Search(t.Context(), demes.SearchQuery{Text: m.Text, Limit: 10})
		s.ok(err)
		if len(hits) != 1 {
			t.Errorf("found: %s has %d hits for %q, which is %s", u.Name, len(hits), m.Text, m.State)
		}
	}
	if got := u.View(s.id).Desk.Unread; got != unread {
		t.Errorf("counted: %s has %d unread messages, want %d", u.Name, got, unread)
	}
	if got := int(u.notified.Load()); got != len(u.came) {
		t.Errorf("notified: %s was told of %d messages, and %d have come", u.Name, got, len(u.came))
	}
	export, err := u.Transcript(t.Context(), s.id, transcript.Part{})
	s.ok(err)
	unproven := export.NotProven().Unsettled + export.NotProven().Aside
	if len(export.Messages)+unproven != len(listed) {
		t.Errorf("exported: %s's file has %d messages and %d without proof, of %d", u.Name, len(export.Messages), unproven, len(listed))
	}
}

// visit has some users online together. They write and read, and are judged before and after.
func (s *sparseChat) visit(r *rand.Rand, users []*sparseUser) {
	s.start(users...)
	for _, u := range users {
		s.judge(u)
	}
	for _, u := range users {
		for range r.IntN(3) {
			s.write(u)
		}
	}
	time.Sleep(lull)
	for _, u := range users {
		s.judge(u)
		if n := len(s.list(u)); n > 0 && r.IntN(2) == 0 {
			s.readTo(u, max(1, n-r.IntN(3)))
			s.judge(u)
		}
	}
	time.Sleep(lull)
	for _, u := range users {
		if r.IntN(2) == 0 {
			u.Stop()
		} else {
			u.Kill()
		}
	}
	time.Sleep(time.Duration(r.IntN(300)) * time.Minute)
}

func TestWhatADeviceHoldsIsShownCountedAndNotifiedOnce(t *testing.T) {
	longtest.AndRace(t)
	seeds := 1
	if os.Getenv("DEMES_LONG") != "" {
		seeds = 6
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := rand.New(rand.NewPCG(uint64(seed), 0))
				s := newSparseChat(t, 2+(seed+3)%4, seed%2 == 0)
				for range 12 {
					users := slices.Clone(s.users)
					r.Shuffle(len(users), func(i, j int) { users[i], users[j] = users[j], users[i] })
					s.visit(r, users[:1+r.IntN(5)/3])
				}
				s.start(s.users...)
				for _, u := range s.users {
					s.judge(u)
					if v := u.View(s.id); int(v.Position) != s.words || v.Head != s.users[0].View(s.id).Head {
						t.Errorf("%s is at position %d of %d, or at another head\n%s", u.Name, v.Position, s.words, s.w)
					}
				}
			})
		})
	}
}

// TestALongWaitNotifiesOnce has more messages than are remembered by their ids.
func TestALongWaitNotifiesOnce(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSparseChat(t, 3, true)
		ann, bo := s.users[0], s.users[1]
		s.start(ann)
		for range 600 {
			s.write(ann)
		}
		time.Sleep(lull)
		ann.Stop()
		s.start(bo)
		s.start(ann)
		if v := bo.View(s.id); v.Position != 600 || v.Desk.Unread != 600 || bo.notified.Load() != 600 {
			t.Errorf("notified: of %d settled messages, %d are unread, and Bo was told of %d", v.Position, v.Desk.Unread, bo.notified.Load())
		}
	})
}

func TestWhatWasReadAheadIsReadOnOtherDevicesAndToldWhenItSettles(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSparseChat(t, 3, true)
		ann, bo, cy := s.users[0], s.users[1], s.users[2]
		s.start(ann, bo, cy)
		phone := &sparseUser{Person: s.w.AddDevice(bo.Person, "Bo's phone"), read: map[string]bool{}, came: map[string]bool{}}
		phone.Enter(bo.Link(s.id))
		time.Sleep(lull)
		for _, u := range []*sparseUser{ann, bo, cy, phone} {
			u.Kill()
		}
		s.start(ann)
		s.write(ann)
		s.write(ann)
		time.Sleep(lull)
		ann.Stop()

		s.start(bo, phone)
		s.readTo(bo, 1)
		maps.Copy(phone.read, bo.read)
		time.Sleep(time.Second)
		s.judge(phone)
		if list := s.list(phone); list[0].Position != nil || !list[0].ReadAhead || list[1].ReadAhead {
			t.Fatalf("the phone lists %+v", list)
		}

		s.start(ann, cy)
		s.judge(bo)
		s.judge(phone)
		for _, m := range ann.View(s.id).Members {
			if m.Name == "Bo" && m.Read != 1 {
				t.Errorf("Ann sees that Bo has read up to %d, want 1", m.Read)
			}
		}
	})
}

func TestSignsAndBoardAreTrueWithoutAMajority(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newSparseChat(t, 3, true), t.Context()
		ann, bo, cy := s.users[0], s.users[1], s.users[2]
		shows := func(u *sparseUser, pins ...demes.EventID) {
			t.Helper()
			v := u.View(s.id)
			if v.Title != "Geese" || v.Description != "On Sundays" || fmt.Sprint(v.Pins) != fmt.Sprint(pins) {
				t.Errorf("%s sees %q, %q and the pins %v, want %v", u.Name, v.Title, v.Description, v.Pins, pins)
			}
		}
		s.box.Stop()
		s.start(ann)
		first, second := s.write(ann), s.write(ann)
		s.ok(ann.Retitle(ctx, s.id, "Geese"))
		s.ok(ann.SetDescription(ctx, s.id, "On Sundays"))
		s.ok(ann.Pin(ctx, s.id, first, true))
		s.ok(ann.Pin(ctx, s.id, second, true))
		shows(ann, second, first)
		state := func() demes.MessageState { return s.list(ann)[0].State }
		if state() != demes.StatePending {
			t.Errorf("a message that nobody has is %s", state())
		}

		s.box.Start()
		time.Sleep(lull)
		s.box.Stop()
		ann.Stop()
		s.start(ann)
		if state() != demes.StateSent {
			t.Errorf("after a restart, a message that the keeper has is %s", state())
		}
		s.ok(ann.DeleteMessage(ctx, s.id, second))
		shows(ann, first)
		s.box.Start()
		time.Sleep(lull)
		ann.Stop()

		s.start(bo)
		shows(bo, first)
		if desk := bo.View(s.id).Desk; desk.Unread != 1 || desk.UnreadUnsettled != 1 {
			t.Errorf("Bo's desk is %+v, want the message that is not deleted", desk)
		}
		s.start(ann, cy)
		for _, u := range s.users {
			shows(u, first)
		}
	})
}

// TestMembersInDifferentEpochsReadEachOtherWithoutAHost has Di miss a change of keys, by more than a day.
func TestMembersInDifferentEpochsReadEachOtherWithoutAHost(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSparseChat(t, 4, false)
		s.start(s.users...)
		at := slices.IndexFunc(s.users, func(u *sparseUser) bool {
			return slices.ContainsFunc(u.View(s.id).Members, func(m demes.MemberView) bool { return m.Name == u.Name && !m.Council })
		})
		away, others := s.users[at], slices.Delete(slices.Clone(s.users), at, at+1)
		away.Kill()
		s.w.Add("Ed").Enter(others[0].Link(s.id))
		s.w.Settle(s.id, s.write(others[1]), others[0].Person)
		time.Sleep(lull)
		s.w.Close()
		time.Sleep(48 * time.Hour)

		s.start(away, others[0])
		s.write(away)
		s.write(others[0])
		time.Sleep(lull)
		if here, there := away.View(s.id), others[0].View(s.id); here.Epoch == there.Epoch || there.Host != nil {
			t.Fatalf("both are in epoch %d, or have a host\n%s", here.Epoch, s.w)
		}
		for _, u := range []*sparseUser{away, others[0]} {
			if list := s.list(u); len(list) != 3 || slices.ContainsFunc(list, func(m demes.MessageView) bool { return m.Text == "" }) {
				t.Errorf("%s cannot read all three messages: %+v", u.Name, list)
			}
		}
	})
}

func TestASettingThatWaitsIsNotUndoneByTheNext(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSparseChat(t, 3, false)
		ann := s.users[0]
		s.start(ann)
		s.ok(ann.SetSettings(t.Context(), s.id, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		s.ok(ann.SetSettings(t.Context(), s.id, demes.SettingsChange{AdminsInvite: new(true)}))
		s.start(s.users[1:]...)
		if got := ann.View(s.id).Settings; got.DisappearAfterS != 3600 || !got.AdminsInvite {
			t.Errorf("the settings are %+v, want both changes", got)
		}
	})
}

// TestAGuestIsNotRefusedWhileACommitMayAddIt has the link cancelled after Cy has let the guest in, and before that has settled.
func TestAGuestIsNotRefusedWhileACommitMayAddIt(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newSparseChat(t, 3, true), t.Context()
		ann, bo, cy := s.users[0], s.users[1], s.users[2]
		s.start(ann, bo, cy)
		link := ann.Link(s.id)
		time.Sleep(lull)
		ann.Kill()
		bo.Kill()
		guest := s.w.Add("Guest")
		_, err := guest.Join(ctx, link, "", "")
		s.ok(err)
		time.Sleep(lull)
		cy.Stop()
		s.start(ann)
		s.ok(ann.RemoveMember(ctx, s.id, cy.DeviceID))
		time.Sleep(lull)
		ann.Stop()
		s.start(cy)
		time.Sleep(2 * lull)
		cy.Stop()

		s.start(ann, bo)
		time.Sleep(2 * lull)
		listed := slices.ContainsFunc(ann.View(s.id).Members, func(m demes.MemberView) bool { return m.Name == "Guest" })
		if _, err := guest.Chat(ctx, s.id); listed != (err == nil) {
			t.Errorf("Ann lists the guest: %v; its chat: %v", listed, err)
		}
	})
}
