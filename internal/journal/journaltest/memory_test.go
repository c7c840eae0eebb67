package journaltest

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

func TestAPowerCutTakesBackRelaxedBatches(t *testing.T) {
	m, chat := NewMemoryStore(), demes.ChatID{1}
	put := func(name string, relaxed bool) {
		t.Helper()
		if err := m.Commit([]*journal.Batch{{Chat: chat, Relaxed: relaxed, Put: []journal.Put{{Key: storekey.StoredChat(name), Data: []byte{1}}}}}); err != nil {
			t.Fatal(err)
		}
	}
	put("early", true)
	put("safe", false)
	put("late", true)
	m.PowerCut()
	saved, err := m.Load(chat)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"early": true, "safe": true, "late": false} {
		if _, here := saved.Values[storekey.StoredChat(name)]; here != want {
			t.Errorf("%q is stored after a power cut: %v, want %v", name, here, want)
		}
	}
}

// With DEMES_LONG=1 the suite adds its large cases, and draws more histories.
func TestMemoryStoreKeepsTheContract(t *testing.T) {
	disks := map[string]*MemoryStore{}
	TestStore(t, func(_ *testing.T, dir string) journal.Store {
		if disks[dir] == nil {
			disks[dir] = NewMemoryStore()
		}
		disks[dir].Reopen()
		return disks[dir]
	})
}
