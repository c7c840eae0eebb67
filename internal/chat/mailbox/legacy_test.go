package mailbox

import (
	"encoding/json"
	"os"
	"reflect"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// loaded returns a mailbox that has only a stored state.
func loaded(t *testing.T, raw []byte) *Mailbox {
	log := sessiontest.Chat(t, 2)
	m := mailboxOf(sessiontest.As(log, log.A[1]))
	if err := json.Unmarshal(raw, m.state()); err != nil {
		t.Fatal(err)
	}
	m.restoreLegacy(raw)
	return m
}

// legacyMailbox loads what the types of release 0.0.7 have encoded. Device 1 has two open requests, those of 2 are
// answered, 3 has confirmed its answer, 4 has a request without a service, and 5 is a straggler. 1 and 2 have a dispatch each.
func legacyMailbox(t *testing.T) *Mailbox {
	raw, err := os.ReadFile("testdata/state-0.0.7.json")
	if err != nil {
		t.Fatal(err)
	}
	return loaded(t, raw)
}

func TestTheRecordsOfRelease7BecomeObligations(t *testing.T) {
	m := legacyMailbox(t)
	key := func(kind inventory.Kind, reader byte, topic string) inventory.Key {
		return inventory.Key{Kind: kind, Reader: demes.DeviceID{reader}, Topic: topic}
	}
	const dispatchedUntil = 1000 + letterTTL // from its last repetition
	served, leafKey := timing.Wall(m.wall()+serviceTimeout), demes.Hash{3}
	want := []inventory.Obligation{
		{Key: key(inventory.Dispatch, 1, "two words"), Version: dispatch.VersionOf(demes.Hash{1, 2}), Detail: leafKey[:], HeldUntil: dispatchedUntil, Ends: 4000},
		{Key: key(inventory.Dispatch, 2, "delivered"), Version: dispatch.VersionOf(demes.Hash{4}), Detail: make([]byte, 32), HeldUntil: dispatchedUntil},
		{Key: key(inventory.Enclosure, 1, ""), Detail: []byte("new"), Ends: served},
		{Key: key(inventory.Enclosure, 2, ""), Detail: []byte("old"), HeldUntil: 3000, Ends: served},
		{Key: key(inventory.Pointer, 5, ""), Ends: timing.Wall(m.wall() + cutOffTimeout)},
		{Key: key(inventory.Resent, 1, ""), Version: 11, Ends: served},
		{Key: key(inventory.Resent, 2, ""), Version: 22, HeldUntil: 2000, Ends: served},
		{Key: key(inventory.Resent, 4, ""), Version: 44, Ends: served},
	}
	for _, o := range want {
		if got := m.obligations.Owed.Find(o.Key); !reflect.DeepEqual(got, &o) {
			t.Errorf("the table has %+v, want %+v", got, o)
		}
	}
	if got := len(m.obligations.Owed.Rows); got != len(want) {
		t.Errorf("the table has %d rows, want %d", got, len(want))
	}
}

func TestTheServicesAndThePositionOfRelease7GoOn(t *testing.T) {
	m := legacyMailbox(t)
	for reader, want := range map[byte]service{
		2: {Since: 600, UpTo: 3, Spent: 9},
		3: {},
		4: {Since: m.wall(), UpTo: m.facts.State().Head.Index},
	} {
		if got := m.readers.stored.Recipients[demes.DeviceID{reader}].Service; got != want {
			t.Errorf("device %d has the service %+v, want %+v", reader, got, want)
		}
	}
	if got := m.boxes.newest().Cursor; got["wss://relay.example"] != 77 {
		t.Errorf("the position is %v", got)
	}
}

func TestTheRecordsOfRelease7AreConvertedOnce(t *testing.T) {
	m := legacyMailbox(t)
	m.obligations.Owed = inventory.Table{} // all are confirmed
	raw, _ := json.Marshal(m.state())      // never fails
	for _, o := range loaded(t, raw).obligations.Owed.Rows {
		t.Errorf("after a restart, %+v is owed again", *o)
	}
}

// turnedOff is what release 0.0.8 stores of a mailbox that is off, with an interim box.
const turnedOff = `{
	"Boxes": [{"ID": 1, "Relays": ["wss://relay.example"], "Index": 2}, {"ID": 2, "Index": 3}],
	"Interim": {"ID": 3, "Relays": ["wss://relay.example"]},
	"HasInventory": true, "LookedAt": 1000, "ListensUntil": 2000
}`

func TestAMailboxThatRelease8HadOffIsReadOnceMore(t *testing.T) {
	m := loaded(t, []byte(turnedOff))
	if got, want := m.boxes.stored.DrainsUntil, m.wall()+letterTTL; got != want {
		t.Errorf("it is read until %d, want %d", got, want)
	}
	m.boxes.stored.DrainsUntil = 0
	raw, _ := json.Marshal(m.state()) // never fails
	again := loaded(t, raw).boxes
	if again.stored.DrainsUntil != 0 {
		t.Error("after a restart, it is read again")
	}
	if leads := again.distinctLeads(0); len(again.stored.Leads) != 1 || len(leads) != 1 || leads[0].ID != 3 {
		t.Errorf("the leads are %+v, want the interim box", again.stored.Leads)
	}
}

// Updated members may have posted an offer to its annex, which the earlier release has read past.
func TestTheFirstRunAfterAnUpdateReadsTheBoxFromItsStart(t *testing.T) {
	m := legacyMailbox(t)
	m.boxes.setEnabled(true)
	m.numbering.Last = 1
	cursor := func() map[string]int64 { boxes := m.Plan().Boxes; return boxes[len(boxes)-1].Cursor }
	if got := cursor(); got != nil {
		t.Errorf("it reads on from %v", got)
	}
	m.numbering.recordPosted(2, 0)
	if cursor() == nil {
		t.Error("later runs read from the start too")
	}
}
