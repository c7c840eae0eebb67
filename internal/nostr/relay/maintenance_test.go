package relay

import (
	"path/filepath"
	"slices"
	"testing"
)

func annsNotes(t *testing.T, r *testRelay, chat string) []int64 {
	return dial(t, r.url+"/"+chat+"/0").subscribe("all", fields{"authors": of(ann)})
}

func TestACopyOfARunningRelayHasItsNotes(t *testing.T) {
	r := startRelay(t, Config{})
	c := dial(t, r.url+"/chat/0")
	for created, want := range [][]int64{{0}, {1, 0}} {
		c.mustPost(signed(ann, int64(created), 10))
		file := filepath.Join(t.TempDir(), "copy.db")
		if err := r.CopyTo(file); err != nil {
			t.Fatal(err)
		}
		if got := annsNotes(t, startRelay(t, Config{File: file}), "chat"); !slices.Equal(got, want) {
			t.Errorf("the copy has %v, want %v", got, want)
		}
	}
}

func TestDeleteChatLeavesTheOtherChats(t *testing.T) {
	r := startRelay(t, Config{})
	for _, chat := range []string{"chat1", "chat2"} {
		dial(t, r.url+"/"+chat+"/0").mustPost(signed(ann, 1, 10))
	}
	if err := r.DeleteChat("chat1"); err != nil {
		t.Fatal(err)
	}
	if deleted, other := annsNotes(t, r, "chat1"), annsNotes(t, r, "chat2"); len(deleted) != 0 || len(other) != 1 {
		t.Errorf("the deleted chat has %v, and the other %v", deleted, other)
	}
	if sizes := r.Sizes(); len(sizes) != 1 {
		t.Errorf("the quotas count %v", sizes)
	}
}
