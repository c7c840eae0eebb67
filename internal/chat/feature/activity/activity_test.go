package activity_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/wire"
)

// TestActions writes each person as a letter: "a0" chooses option 0, "a-0" gives it back.
func TestActions(t *testing.T) {
	for _, test := range []struct {
		name    string
		poll    *wire.Poll
		actions string
		want    string // who has each option, and behind a + who was late
	}{
		{"a vote counts once", &wire.Poll{}, "a0 b0 a0", "ab |"},
		{"the last vote counts", &wire.Poll{}, "a0 b0 a1", "b | a"},
		{"a vote is taken back", &wire.Poll{}, "a0 b0 a-0 b-1", "b |"},
		{"several answers", &wire.Poll{Several: true}, "a0 a1 b1 a-0", " | ab"},
		{"three tickets for four", &wire.Poll{Several: true, Places: 3}, "d0 b0 a0 c0", "dba+c |"},
		{"tapping again keeps the place", &wire.Poll{Several: true, Places: 1}, "a0 b0 a0", "a+b |"},
		{"the next in line gets what is given back", &wire.Poll{Several: true, Places: 1}, "a0 b0 c0 a-0", "b+c |"},
		{"who comes back is last", &wire.Poll{Several: true, Places: 1}, "a0 b0 a-0 a0", "b+a |"},
		{"no such option", &wire.Poll{Several: true, Places: 1}, "a2 a4294967295 a1", " | a"},
	} {
		test.poll.Options = []string{"one", "two"}
		s := activity.BeginPoll(&wire.Activity{Kind: &wire.Activity_Poll{Poll: test.poll}})
		s.Apply(demes.AccountID{'a'}, &wire.Action{}) // of an unknown kind
		for _, word := range strings.Fields(test.actions) {
			choice := &wire.Choice{Back: word[1] == '-'}
			if _, err := fmt.Sscan(strings.TrimPrefix(word[1:], "-"), &choice.Option); err != nil {
				t.Fatal(err)
			}
			s.Apply(demes.AccountID{word[0]}, &wire.Action{Kind: &wire.Action_Choice{Choice: choice}})
		}
		var got []string
		for i := range test.poll.Options {
			have, late := s.Places(i)
			words := letters(have)
			if len(late) > 0 {
				words += "+" + letters(late)
			}
			got = append(got, words)
		}
		if have := strings.TrimRight(strings.Join(got, " | "), " "); have != test.want {
			t.Errorf("%s: got %q, want %q", test.name, have, test.want)
		}
	}
	if activity.BeginPoll(&wire.Activity{}) != nil {
		t.Error("an activity of an unknown kind has a state")
	}
}

func letters(people []demes.AccountID) (out string) {
	for _, person := range people {
		out += string(person[:1])
	}
	return out
}

// TestAnAppTakesUpdatesUntilItIsFull: the same updates count on every device, whatever comes after.
func TestAnAppTakesUpdatesUntilItIsFull(t *testing.T) {
	if activity.BeginApp(&wire.Activity{}) != nil {
		t.Error("an activity of another kind is an app")
	}
	begin := &wire.Activity{Kind: &wire.Activity_App{App: &wire.App{Name: "Ducks"}}}
	for _, test := range []struct{ size, want int }{
		{1, activity.MaxUpdates},
		{demes.MaxText, activity.MaxUpdateBytes/demes.MaxText + 1},
	} {
		app, took := activity.BeginApp(begin), 0
		update := &wire.AppUpdate{Payload: strings.Repeat("1", test.size), Summary: "first", Document: "Pond"}
		for app.Apply(update) {
			took++
			update.Summary, update.Document = "", ""
		}
		if took != test.want || app.Apply(&wire.AppUpdate{Payload: "1", Summary: "late"}) || app.Summary != "first" || app.Document != "Pond" {
			t.Errorf("of %d bytes each, it took %d updates, want %d; it says %q in %q", test.size, took, test.want, app.Summary, app.Document)
		}
		if !app.Full() || activity.BeginApp(begin).Apply(nil) {
			t.Error("it is full, and nothing is no update")
		}
	}
}
