package links

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func TestBeatsNameOnlySharedChats(t *testing.T) {
	table := NewTable(self, func() demes.Now { return demes.Now{Mono: 1000} })
	shared := map[demes.DeviceID]demes.ChatID{bo: ducks, cy: {8}}
	for member, id := range shared {
		c := table.Chat(id, func() {})
		c.SetContacts(wanted(member))
		c.SetHosting(&wire.Hosting{Chat: id[:], Host: self[:]}, nil, nil)
	}
	for member, id := range shared {
		if told := table.plan().hosting[member]; len(told) != 1 || !bytes.Equal(told[0].GetChat(), id[:]) {
			t.Errorf("a member of the chat %s is told of %v", id, told)
		}
	}
}
