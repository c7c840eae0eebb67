package changes_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// settle passes the entries that a device lacks to its changes, and ends the turn.
func settle(d *sessiontest.Device, c *changes.Changes) session.Output {
	for _, next := range d.Unapplied() {
		before := c.Before(next.Event)
		d.Settled = func(entry *journal.Entry) { c.Settled(before, entry) }
		d.Apply(next)
	}
	return d.Turn()
}

// wantLines compares all changes, each as its kind and the position of the message before it.
func wantLines(t *testing.T, c *changes.Changes, want ...string) {
	t.Helper()
	var got []string
	for _, views := range c.Between(0, 1000) {
		for _, v := range views {
			got = append(got, fmt.Sprint(v.Kind, " after ", v.AfterPosition))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the changes %q, want %q", got, want)
	}
}

// visit has the founder's device see somebody join, write and be removed.
func visit(t *testing.T) (*sessiontest.Device, *changes.Changes) {
	s := sessiontest.Chat(t, 1)
	d := sessiontest.As(s, s.A[0])
	c := d.NewChanges()
	c.Begin()
	s.Joins(s.A[1])
	s.SendMessage(s.A[1], "hello", "")
	s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
	settle(d, c)
	return d, c
}

func TestChangesStandBetweenTheMessagesAfterARestart(t *testing.T) {
	d, c := visit(t)
	wantLines(t, c, "joined after 0", "removed after 1")

	restarted := d.NewChanges()
	if !restarted.Restore(d.Saved().Values) {
		t.Error("the log has to be read again")
	}
	wantLines(t, restarted, "joined after 0", "removed after 1")
}

func TestChangesAreTakenBackWithTheirEntries(t *testing.T) {
	d, c := visit(t)
	c.Unsettle(d.State().Head.Index - 1)
	wantLines(t, c, "joined after 0")

	restarted := d.NewChanges()
	restarted.Restore(d.Saved().Values)
	wantLines(t, restarted, "joined after 0")
}

func TestOnlyAnEventWithEffectIsAnnouncedAsAChange(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d := sessiontest.As(s, s.A[0])
	c := d.NewChanges()

	s.GivesRole(s.A[1], s.A[2], demes.RoleAdmin, ledger.VoidRight)
	if got := settle(d, c).Notices; len(got) != 0 {
		t.Errorf("a member gives a role without the right: got %v, want no notice", got)
	}
	s.GivesRole(s.A[0], s.A[2], demes.RoleAdmin, "")
	if got := settle(d, c).Notices; len(got) != 1 || got[0].Kind != session.NoticeChanges {
		t.Errorf("the founder gives a role: got %v, want one notice of changes", got)
	}
	wantLines(t, c, "role after 0")
}

func TestDamagedChangesAreRebuiltFromTheLog(t *testing.T) {
	d, _ := visit(t)
	d.Put(storekey.StoredChat(fmt.Sprint("change:", d.State().Head.Index)), []byte("damaged"))

	c := d.NewChanges()
	if c.Restore(d.Saved().Values) {
		t.Fatal("a damaged record was not noticed")
	}
	if err := c.Rebuild(ledger.New(d.ChatID())); err != nil {
		t.Fatal(err)
	}
	wantLines(t, c, "joined after 0", "removed after 1")
}

func TestAChangeShowsNoStampThatWasHeldBack(t *testing.T) {
	const hour = 3_600_000
	for name, c := range map[string]struct{ sent, clock, want int64 }{ // in ms after the stamp
		"sent before the stamp":     {-hour, hour, 0},
		"sent after the stamp":      {hour, 2 * hour, hour},
		"sent after the own clock":  {3 * hour, 2 * hour, 2 * hour},
		"sent after any hold's end": {2 * wire.InviteBoxMs, 2 * wire.InviteBoxMs, wire.InviteBoxMs},
	} {
		t.Run(name, func(t *testing.T) {
			s := sessiontest.Chat(t, 2)
			d := sessiontest.As(s, s.A[1])
			live := d.NewChanges()
			draft := s.Draft(s.A[0], demes.KindSettings, wire.Marshal(&wire.Settings{DisappearAfterMs: hour}))
			draft.SentAt = s.Now + c.sent
			s.Apply(s.Write(s.A[0], draft), ledger.Consumed, "")
			stamp, before := s.State.LogMs, s.State.Head.Index-1
			d.Wait(stamp + c.clock - d.Facts.Now().Wall)
			announced := settle(d, live).Notices[0].Changes

			restarted := d.NewChanges()
			restarted.Restore(d.Saved().Values)
			want := demes.ChangeTime(stamp + c.want)
			for _, got := range [][]demes.ChangeView{announced, live.Shown(before), restarted.Shown(before)} {
				if len(got) != 1 || !got[0].At.Equal(want) {
					t.Errorf("got %+v, want one change at %v", got, want)
				}
			}
			for _, exported := range restarted.Between(before, before+1) {
				if !exported[0].At.Equal(demes.ChangeTime(stamp)) {
					t.Errorf("an export would have %v, want the log time", exported[0].At)
				}
			}
		})
	}
}
