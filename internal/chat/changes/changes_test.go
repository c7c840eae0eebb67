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
