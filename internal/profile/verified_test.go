package profile

import (
	"errors"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// memory holds values of a profile.
type memory map[storekey.Profile][]byte

func (m memory) Value(name storekey.Profile) ([]byte, error) { return m[name], nil }

func (m memory) SetValue(name storekey.Profile, data []byte) error {
	m[name] = data
	return nil
}

// TestWhoComesBackByItselfIsNotVerified has a device whose safety number was
// compared come back with new keys that its device key alone vouches for.
func TestWhoComesBackByItselfIsNotVerified(t *testing.T) {
	s, err := OpenVerified(memory{})
	if err != nil {
		t.Fatal(err)
	}
	member := demes.MemberView{Account: "bo", Device: "laptop"}
	view := func() *demes.ChatView { return &demes.ChatView{ID: "chat", Members: []demes.MemberView{member}} }
	if err := s.Mark("bo", []demes.ChatView{*view()}, time.UnixMilli(1_600_000_000_000)); err != nil {
		t.Fatal(err)
	}
	v := view()
	s.Annotate(v)
	if !v.Members[0].Verified {
		t.Fatal("nothing has changed, and the mark is gone")
	}
	at := time.UnixMilli(1_700_000_000_000)
	member.RejoinedAt = &at
	v = view()
	s.Annotate(v)
	if v.Members[0].Verified {
		t.Error("it came back with other keys, and the mark stays")
	}
	if verified, changed := s.State("bo"); verified || !changed {
		t.Errorf("verified %v, changed %v; want a change to be told", verified, changed)
	}
}

// unreadable holds values that can be written, but not read.
type unreadable struct{ memory }

func (unreadable) Value(storekey.Profile) ([]byte, error) { return nil, errors.New("the disk fails") }

func TestAnotherDeviceGetsTheMarksWhileTheStoreCannotBeRead(t *testing.T) {
	values := memory{}
	s, err := OpenVerified(values)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Encode(); got != nil {
		t.Errorf("without marks it gets %s, want nothing", got)
	}
	s.values = unreadable{values}
	if err := s.Mark("bo", nil, time.UnixMilli(1_600_000_000_000)); err != nil {
		t.Fatal(err)
	}
	if got, want := string(s.Encode()), string(values[valueVerified]); got != want {
		t.Errorf("it gets %q, want %q", got, want)
	}
}

func TestAnOldCopyUndoesNoDecision(t *testing.T) {
	fast, _ := OpenVerified(memory{})
	slow, _ := OpenVerified(memory{})
	merge := func(into *Verified, raw []byte) {
		t.Helper()
		if _, err := into.Merge(raw); err != nil {
			t.Fatal(err)
		}
	}
	_ = fast.Mark("bo", nil, time.UnixMilli(9_000))
	old := fast.Encode()
	merge(slow, old)
	if verified, _ := slow.State("bo"); !verified {
		t.Fatal("the mark has not arrived")
	}
	_ = slow.Unmark("bo", time.UnixMilli(1_000))
	merge(slow, old)
	merge(fast, slow.Encode())
	for _, s := range []*Verified{fast, slow} {
		if verified, changed := s.State("bo"); verified || changed {
			t.Errorf("verified %v, changed %v; want neither", verified, changed)
		}
	}
}
