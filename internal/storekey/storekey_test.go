package storekey

import (
	"encoding/json"
	"testing"

	"github.com/demes-chat/demes"
)

func TestANameCannotBeDeclaredTwice(t *testing.T) {
	for _, second := range []declaration{{name: "read"}, {name: "name:ann"}, {name: "re", isPrefix: true}, {name: "name:a", isPrefix: true}} {
		t.Run(second.name, func(t *testing.T) {
			keys := registry{{name: "read"}, {name: "name:", isPrefix: true}}
			keys.add(declaration{name: "reads", owner: OfChat})
			defer func() {
				if recover() == nil {
					t.Error("it was accepted")
				}
			}()
			second.owner = OfChat
			keys.add(second)
		})
	}
}

var (
	drafts  = NewPerChat("draft ", OfChat)
	secrets = NewPerChat("secret ", OfDevice)
)

func TestOnlyDeclaredValuesOfAChatAreInItsBackup(t *testing.T) {
	chat, other := demes.ChatID{1}, demes.ChatID{2}
	for key, want := range map[Profile]bool{
		drafts.Of(chat):                           true,
		drafts.Of(chat, "thread"):                 true,
		drafts.Of(other):                          false,
		drafts.Of(other, chat.String()):           false,
		secrets.Of(chat):                          false,
		StoredProfile("unknown " + chat.String()): false,
	} {
		if got := key.IsInBackupOf(chat); got != want {
			t.Errorf("%q: %v, want %v", key, got, want)
		}
	}
}

func TestKeysAreTheirNamesInJSON(t *testing.T) {
	const stored = `{"Chat":{"a":1,"b c":2},"Profile":{"d":3}}`
	var values struct {
		Chat    map[Chat]int
		Profile map[Profile]int
	}
	if err := json.Unmarshal([]byte(stored), &values); err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(values); string(again) != stored {
		t.Errorf("got %s, want %s", again, stored)
	}
}
