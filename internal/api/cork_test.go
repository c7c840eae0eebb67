package api

import (
	"bufio"
	"net"
	"testing"
)

func TestHeldEventsLeaveWithTheNextOne(t *testing.T) {
	node, page := net.Pipe() // one read gets one write
	c := &cork{conn: node, out: bufio.NewWriterSize(node, maxCorked)}
	go func() {
		defer node.Close()
		for _, text := range []string{"one ", "two ", "three"} {
			c.hold(text != "three")
			_, _ = c.Write([]byte(text))
		}
	}()
	got := make([]byte, 100)
	if n, err := page.Read(got); string(got[:n]) != "one two three" {
		t.Errorf("the first write has %q (%v), want all three events", got[:n], err)
	}
}
