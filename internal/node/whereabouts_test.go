package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
)

// TestMembersMeetOnTheLocalNetwork has the members of a chat look for each other under
// one name, and somebody who is in none of its chats under no name.
func TestMembersMeetOnTheLocalNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, all := w.group("Alice", "Bob", "Carol")
		w.until("all three wait under the same name", func() bool {
			names := all[0].endpoint.Rendezvous()
			return len(names) == 1 && !slices.ContainsFunc(all, func(p *party) bool { return !slices.Equal(p.endpoint.Rendezvous(), names) })
		})
		if names := w.add("Di").endpoint.Rendezvous(); len(names) > 0 {
			t.Errorf("who is in no chat waits under %v", names)
		}
	})
}
