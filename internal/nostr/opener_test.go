package nostr

import "testing"

func TestAnOpenerJoinsFragmentsInAnyOrder(t *testing.T) {
	const text = "a welcome"
	opener, buffer, l := NewOpener(secret), &Fragments{}, newLabel([]byte(text), 0)
	offsets := []int{6, 0, 0, 3}
	for i, offset := range offsets {
		letter, isWhole := opener.Open(opener.keys.seal(l, offset, []byte(text[offset:offset+3]), 1, EventTTL), buffer)
		if isWhole != (i == len(offsets)-1) || isWhole && string(letter) != text {
			t.Fatalf("note %d gives %q, %t", i, letter, isWhole)
		}
	}
	if buffer.partial.cost != 0 {
		t.Errorf("%d bytes stay buffered", buffer.partial.cost)
	}
}
