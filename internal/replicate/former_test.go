package replicate

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestAFormerMemberKeepsTheFilesOfEachReport(t *testing.T) {
	d := &Drive{others: map[source]*holding{}, former: map[source]*holding{}}
	by, files := source{device: demes.DeviceID{1}, chat: demes.ChatID{2}}, []demes.Hash{{3}, {4}}
	for _, id := range files {
		d.holdingOf(by).assumed[id] = true
		d.pruneFormerMembers(map[demes.ChatID]Chat{by.chat: {Open: true}})
	}
	for i, id := range files {
		if !d.hasHeld(by, id) {
			t.Errorf("the file of report %d is forgotten", i+1)
		}
	}
}
