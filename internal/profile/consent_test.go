package profile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

type noChats struct{}

func (noChats) Has(demes.ChatID) bool       { return false }
func (noChats) IsDeleted(demes.ChatID) bool { return false }

func newConsent(t *testing.T, stored choices) *Consent {
	t.Helper()
	c, err := OpenConsent(Draft{valueConsent: stored.encode()}, demes.AccountID{}, noChats{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *Consent) tell(t *testing.T, to *Consent) {
	t.Helper()
	raw := c.Encode()
	if err := to.Merge(raw); err != nil || len(raw) > wire.MaxFrame*3/4 {
		t.Fatalf("a part of %d bytes: %v", len(raw), err)
	}
}

func TestUnblockingCountsAlsoWithASlowClock(t *testing.T) {
	fast, slow, cy := newConsent(t, choices{}), newConsent(t, choices{}), demes.AccountID{1}
	_ = fast.SetBlocked(cy, "Cy", true, demes.Now{Wall: 9_000})
	fast.tell(t, slow)
	_ = slow.SetBlocked(cy, "Cy", false, demes.Now{Wall: 1_000})
	fast.tell(t, slow)
	slow.tell(t, fast)
	if fast.IsBlocked(cy) || slow.IsBlocked(cy) {
		t.Error("Cy is still blocked")
	}
}

func TestTheFullestListOfBlocksReachesAnotherDevice(t *testing.T) {
	stored := choices{Blocks: map[string]block{}, Requests: map[string]request{}}
	name := strings.Repeat("<", demes.MaxName) // the longest in JSON
	for n := range MaxBlocked {
		id := demes.Sum(fmt.Append(nil, n))
		stored.Blocks[demes.AccountID(id).String()] = block{Name: name, At: 1 << 60}
		if n < MaxChats {
			stored.Requests[demes.ChatID(id).String()] = request{By: demes.PersonView{Account: demes.AccountID(id).String(), Name: name}, At: 1 << 60, Accepted: true}
		}
	}
	full, other := newConsent(t, stored), newConsent(t, choices{})
	full.tell(t, other)
	if len(other.Blocked()) != MaxBlocked {
		t.Errorf("the other device has %d blocks", len(other.Blocked()))
	}
	if err := full.SetBlocked(demes.AccountID{1}, "", true, demes.Now{}); err == nil {
		t.Error("one more person is blocked")
	}
	if other.Merge([]byte(`{"blocks":{"nobody":{}}}`)) == nil || other.Merge([]byte(`[`)) == nil {
		t.Error("a malformed part is taken")
	}
}
