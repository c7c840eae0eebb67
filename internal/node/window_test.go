package node_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestWhatAnybodyWritesRightAfterARemovalIsNotForTheRemoved has a second member write as soon as the removal is
// accepted, and for the next seconds. Among four people it takes those to replace a voter, because Dave is away.
func TestWhatAnybodyWritesRightAfterARemovalIsNotForTheRemoved(t *testing.T) {
	longtest.OrRace(t)
	for _, names := range [][]string{{"Ann", "Ben", "Cat"}, {"Ann", "Ben", "Cat", "Dave"}} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			id, all := w.group(names...)
			ann, ben, cat := all[0], all[1], all[2]
			for _, away := range all[3:] {
				away.close()
				time.Sleep(30 * time.Second)
			}
			ann.remove(id, cat.device())
			var said []string
			for i := range 6 {
				time.Sleep(50 * time.Millisecond)
				said = append(said, ben.say(id, fmt.Sprint("after ", i)).Text)
				time.Sleep(time.Second)
			}
			w.haveSettled(id, []*party{ann, ben}, said...)
			for _, m := range cat.messages(id, 100) {
				if !m.Discarded {
					t.Errorf("of %d people, the removed one is shown %q (%v)", len(names), m.Text, m.Problem)
				}
			}
			cat.wantUnread(id, 0, "after the removal")
		})
	}
}

// wantSaved checks the texts of an export, with and without proof.
func wantSaved(t *testing.T, p *party, id demes.ChatID, part transcript.Part, want ...string) {
	t.Helper()
	m, err := p.Transcript(t.Context(), id, part)
	p.ok(err)
	m, err = transcript.Check(m.JSON())
	p.ok(err)
	var got []string
	p.ok(m.EachSaid(func(said transcript.Said) error {
		got = append(got, said.Text)
		return nil
	}))
	if !slices.Equal(got, want) {
		t.Errorf("%+v has %q, want %q", part, got, want)
	}
}

func TestWhoCameBackExportsEachPart(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Ben")
		ann, ben := all[0], all[1]
		ann.say(id, "one")
		ann.say(id, "two")
		w.haveSettled(id, all, "one", "two")
		ben.ok(ben.LeaveChat(t.Context(), id))
		w.until("Ben is out", func() bool { return !ann.lists(id, ben.device()) })
		ann.say(id, "three")
		ben.comesBy(ann, id, false)
		wantSaved(t, ben, id, transcript.Part{Signed: true}, "one", "two")
		ann.say(id, "four")
		w.haveSettled(id, all, "four")
		wantSaved(t, ben, id, transcript.Part{}, "one", "two", "four")
		wantSaved(t, ben, id, transcript.Part{Hide: []uint64{1}}, "two", "four")
		for _, c := range []struct {
			from, to uint64
			want     []string
			code     demes.Code
		}{
			{want: []string{"four"}}, {from: 3, want: []string{"four"}}, {from: 1, to: 2, want: []string{"one", "two"}},
			{to: 3, want: []string{"one", "two"}}, {from: 2, to: 2, want: []string{"two"}},
			{from: 1, code: demes.CodeBadInput}, {from: 2, to: 4, code: demes.CodeBadInput},
			{from: 3, to: 3, code: demes.CodeUnknownMessage}, {from: 5, code: demes.CodeUnknownMessage},
		} {
			m, err := ben.Transcript(t.Context(), id, transcript.Part{From: c.from, To: c.to})
			if c.code != "" || err != nil {
				if !errors.Is(err, &demes.Error{Code: c.code}) {
					t.Errorf("%d to %d: %v, want %q", c.from, c.to, err, c.code)
				}
				continue
			}
			var got []string
			for _, message := range m.Messages {
				got = append(got, message.Text)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%d to %d has %q, want %q", c.from, c.to, got, c.want)
			}
		}
	})
}
