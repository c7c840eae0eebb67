package cli

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestAMemberIsRemovedFromTheTerminal(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	_, people := h.group("ann", "bo")
	ann, bo := people[0], people[1]
	h.must(append(ann, "invite")...)
	hasLink := func(out string) bool { return strings.Contains(out, "10 people") }
	h.eventually("the link is open", hasLink, append(ann, "chat", "invites")...)

	h.wants(exitError, "", "", append(bo, "member", "remove", "ann", "--yes")...)
	h.wants(exitOK, "nothing was done", "no\n", append(ann, "member", "remove", "bo")...)
	if members := h.must(append(ann, "member", "list")...); !strings.Contains(members, " bo ") || !hasLink(h.must(append(ann, "chat", "invites")...)) {
		t.Fatalf("after a no, Bo or the link is gone:\n%s", members)
	}

	h.wants(exitOK, "Remove bo, and cancel all open invite links?", "yes\n", append(ann, "member", "remove", "bo")...)
	h.eventually("Bo is told", func(out string) bool { return strings.Contains(out, "removed") }, append(bo, "chats")...)
	h.eventually("Bo is out", func(out string) bool { return !strings.Contains(out, " bo ") }, append(ann, "member", "list")...)
	h.eventually("the link is cancelled", func(out string) bool { return !hasLink(out) }, append(ann, "chat", "invites")...)
}
