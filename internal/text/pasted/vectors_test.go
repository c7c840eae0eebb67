package pasted

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// linkVector is what a reader learns from a link in spec/vectors/links.json.
type linkVector struct {
	Link, Chat, Inviter string
	Mailbox             bool
}

// readAsVector returns the invite link in a text, or else the problem, as the vectors name it.
func readAsVector(t *testing.T, text string) (linkVector, string) {
	t.Helper()
	found, err := Find(text)
	switch {
	case found.Kind != Invite:
		return linkVector{}, "none"
	case title(err) == "This text has several different links":
		return linkVector{}, "several"
	case err != nil:
		return linkVector{}, "damaged"
	}
	l, err := wire.GetLink(found.Text)
	if err != nil {
		t.Fatal(err)
	}
	hasRelays := func(c *wire.Contact) bool { return len(c.GetRelays()) > 0 }
	return linkVector{found.Text, demes.ChatID(l.GetChat()).String(), l.GetContacts()[0].GetName(), slices.ContainsFunc(l.GetContacts(), hasRelays)}, ""
}

func TestTheLinkVectors(t *testing.T) {
	raw, err := os.ReadFile("../../../spec/vectors/links.json")
	if err != nil {
		t.Fatal(err)
	}
	var vectors struct {
		Links map[string]linkVector
		Texts []struct{ Name, Text, Link, Problem string }
	}
	if err := json.Unmarshal(raw, &vectors); err != nil || len(vectors.Texts) == 0 {
		t.Fatalf("%d texts: %v", len(vectors.Texts), err)
	}
	for _, v := range vectors.Texts {
		if got, problem := readAsVector(t, v.Text); got != vectors.Links[v.Link] || problem != v.Problem {
			t.Errorf("%s: got %+v and the problem %q, want %+v and %q", v.Name, got, problem, vectors.Links[v.Link], v.Problem)
		}
	}
}
