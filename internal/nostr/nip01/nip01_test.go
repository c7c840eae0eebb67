package nip01

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

func TestTheIDCoversHTMLCharactersUnescaped(t *testing.T) {
	e := Event{Author: "ab", CreatedAt: 1, Kind: KindAuth, Tags: [][]string{{"challenge", "<&>"}}}
	if got, want := string(e.serialize()), `[0,"ab",1,22242,[["challenge","<&>"]],""]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDifficultyCountsBits(t *testing.T) {
	for id, want := range map[string]int{"ff00": 0, "002f00": 10, "000000000e9d": 36} {
		if got := (&Event{ID: id}).Difficulty(); got != want {
			t.Errorf("%s has %d zero bits, want %d", id, got, want)
		}
	}
}

func TestMiningCommitsToItsTargetAndCanBeCanceled(t *testing.T) {
	k, e := NewKey([]byte{1}), Event{Tags: ExpiresAt(7), Content: "hello"}
	polls := 0
	if k.Mine(&e, 200, func() bool { polls++; return polls == 3 }) || len(e.Tags) != 1 {
		t.Fatalf("canceled mining has made %+v", e)
	}
	if !k.Mine(&e, 12, func() bool { return false }) || !e.Verify() || e.Difficulty() < 12 {
		t.Fatalf("mining has made %+v", e)
	}
	if e.Tags[0][2] != "12" || e.Tag("expiration") != "7" {
		t.Errorf("the tags are %v", e.Tags)
	}
}

// BenchmarkMine measures 16 bits for the smallest and the largest event of a mailbox.
func BenchmarkMine(b *testing.B) {
	for _, kib := range []int{1, 40} {
		b.Run(fmt.Sprint(kib, "KiB"), func(b *testing.B) {
			for b.Loop() {
				hashes := -hashesPerPoll // the average number of hashes, whatever the luck
				NewKey([]byte{1}).Mine(&Event{Content: strings.Repeat("A", kib<<10*4/3)}, 256, func() bool {
					hashes += hashesPerPoll
					return hashes >= 1<<16
				})
			}
		})
	}
}

func TestAKeyIsTheSameWithoutTheTable(t *testing.T) {
	for n := range byte(20) {
		seed := sha256.Sum256([]byte{n})
		want, e := NewKey(seed[:]).Author, Event{Content: "hello"}
		NewKeyWithoutTable(seed[:]).Sign(&e)
		if e.Author != want || !e.Verify() {
			t.Errorf("seed %x gives %s, want %s with a valid signature", seed, e.Author, want)
		}
	}
}
