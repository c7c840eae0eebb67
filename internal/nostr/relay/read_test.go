package relay

import (
	"encoding/hex"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

func (c client) report(device [32]byte, until int64, authors ...nip01.Key) {
	c.write(nip01.Encode("READ", hex.EncodeToString(device[:]), until, of(authors...)))
	c.subscribe("after", fields{"ids": []string{}}) // the relay has handled it
}

func TestAFullPoolDropsOnlyWhatAllHaveRead(t *testing.T) {
	first, second, stranger := [32]byte{1}, [32]byte{2}, [32]byte{3}
	begin := time.Now().Unix() - 1000
	cfg := Config{Quota: 500_000, File: filepath.Join(t.TempDir(), "notes.db"), Readers: func(string) [][32]byte { return [][32]byte{first, second} }}
	r := startRelay(t, cfg)
	c, former := dial(t, r.url+"/chat/0"), dial(t, r.url+"/chat/old")
	c.mustPost(signed(bo, begin-2, 10))       // a guest's request, whose box no report covers
	former.mustPost(signed(ann, begin-1, 10)) // of a chat that has inherited the mailbox
	count, _ := c.fill(ann, begin)
	c.report(first, begin+100, ann)
	c.report(stranger, begin+100, ann)
	former.report(second, begin+100, ann)
	if ok, _ := c.post(signed(ann, begin+200, 50_000)); ok {
		t.Fatal("the pool has dropped a note that a member lacks")
	}
	_ = r.Close()

	r = startRelay(t, cfg)
	c = dial(t, r.url+"/chat/0")
	c.report(second, begin+3, ann)
	if more, _ := c.fill(ann, begin+200); more != 3 {
		t.Errorf("%d more notes fit, want the 3 that all have read", more)
	}
	left := c.subscribe("q", fields{"authors": of(ann, bo), "until": begin + 100})
	slices.Sort(left)
	if want := []int64{begin - 2, begin - 1, begin + 3}; len(left) != count-1 || !slices.Equal(left[:3], want) {
		t.Errorf("%v are left, want %d that begin with %v", left, count-1, want)
	}
	if pool, _ := r.grant("/chat/0"); !r.IsNearQuota(pool) {
		t.Error("unread notes fill the pool, and there is no warning")
	}
}
