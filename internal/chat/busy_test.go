package chat

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestOnlyABusyHostWaitsForAMessageToSettle(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 7)
	host, reader := r.host(), r.followers()[0]
	r.run(10_000) // no other timer is due soon
	for i := range replication.BusyThreshold {
		id := host.writes() // no voter gets a turn to answer
		if reader.chat.facts.Pending().Get(id) == nil {
			t.Fatalf("the host withholds a message while %d others are unsettled", i)
		}
	}
	id := host.writes()
	if reader.chat.facts.Pending().Get(id) != nil {
		t.Fatal("the busy host did not wait for the message to settle")
	}
	r.skipsTo(host.chat.replication.RelayAt())
	host.chat.Tick(r.clock())
	host.turn()
	if reader.chat.facts.Pending().Get(id) == nil {
		t.Error("a member without a vote does not get the message that has not settled")
	}
}
