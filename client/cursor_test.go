package client

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestCursorYieldsEachMessageOnce(t *testing.T) {
	at := func(position uint64, author byte, seq uint64) demes.MessageView {
		id := demes.EventID{Device: demes.DeviceID{author}, Seq: seq}
		return demes.MessageView{ID: id.String(), State: demes.StateSettled, Position: &position}
	}
	encrypted, provisional, void, deleted := at(12, 'a', 6), at(0, 'c', 1), at(0, 'c', 2), at(16, 'c', 3)
	encrypted.Problem = &demes.ProblemView{Code: demes.CodeNoKeys}
	provisional.State, provisional.Position = demes.StateSent, nil
	void.State, void.Position = demes.StateFailed, nil
	deleted.Deleted = true
	c := newCursor(10)
	for _, step := range []struct {
		what    string
		message demes.MessageView
		yielded bool
	}{
		{"history", at(10, 'a', 4), false},
		{"a new message", at(11, 'a', 5), true},
		{"the same again", at(11, 'a', 5), false},
		{"one that cannot be decrypted", encrypted, false},
		{"its author's next one", at(13, 'a', 7), true},
		{"still not decrypted", encrypted, false},
		{"decrypted", at(12, 'a', 6), true},
		{"decrypted, again", at(12, 'a', 6), false},
		{"another message at a position that was taken back", at(11, 'b', 1), true},
		{"a known message at a new position", at(14, 'a', 5), false},
		{"a provisional one", provisional, true},
		{"the same again", provisional, false},
		{"settled", at(15, 'c', 1), false},
		{"its place taken back", provisional, false},
		{"a void one", void, false},
		{"a deleted one", deleted, false},
	} {
		if got := c.advance(step.message); got != step.yielded {
			t.Errorf("%s: yielded %v, want %v", step.what, got, step.yielded)
		}
	}
}
