package pins_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/pins"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// chat is as much of a chat as pins need. It has every message that is not gone.
type chat struct {
	feature.Writer
	feature.Log
	member    bool // the user may not pin
	gone      demes.EventID
	settled   []feature.Change
	unsettled []feature.Change
	kept      journal.Values
}

func (c *chat) May(*wire.Amend) bool                     { return !c.member }
func (c *chat) Persist(name storekey.Chat, value []byte) { c.kept = journal.Values{name: value} }
func (c *chat) MayHave(demes.EventID) bool               { return true }
func (c *chat) Shows(demes.EventID) bool                 { return true }
func (c *chat) IsDeleted(id demes.EventID) bool          { return id == c.gone }
func (c *chat) Unsettled() []feature.Change              { return c.unsettled }

func (c *chat) Submit(change *wire.Amend) error {
	c.unsettled = append(c.unsettled, feature.Change{Says: change})
	return nil
}

func (c *chat) ChangesOf(id demes.EventID) []feature.Change {
	return slices.DeleteFunc(slices.Clone(c.settled), func(one feature.Change) bool { return one.Target() != id })
}

func (c *chat) settle(p *pins.Pins, index, seq uint64, on bool) {
	change := feature.Change{Entry: journal.Entry{Index: index}, Says: wire.PinAmend(message(seq), on)}
	c.settled = append(c.settled, change)
	p.Settled(change)
}

func message(seq uint64) demes.EventID { return demes.EventID{Device: demes.DeviceID{1}, Seq: seq} }

func wantList(t *testing.T, when string, p *pins.Pins, want ...uint64) {
	t.Helper()
	var got []uint64
	for _, id := range p.List() {
		got = append(got, id.Seq)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s: messages %v are pinned, want %v", when, got, want)
	}
}

func TestPinsFollowTheOrderAndNotTheirArrival(t *testing.T) {
	c := &chat{}
	p := pins.New(c, c)
	c.settle(p, 20, 2, true)
	c.settle(p, 30, 3, false)
	c.settle(p, 10, 1, true)
	c.settle(p, 15, 3, true)
	wantList(t, "after two late changes", p, 2, 1)
	p.Unsettle(19)
	wantList(t, "after the log was taken back", p, 1)
	p.Deleted(message(1))
	wantList(t, "after the message was deleted", p)
}

func TestPinsAreRestoredWithoutWhatHasExpired(t *testing.T) {
	c := &chat{}
	p := pins.New(c, c)
	for seq := range uint64(3) {
		c.settle(p, 10+seq, 1+seq, true)
	}
	c.gone, p = message(2), pins.New(c, c)
	p.Restore(c.kept)
	wantList(t, "after a restart", p, 3, 1)
}

func TestOnePinTooManyUnpinsTheOldestByAChange(t *testing.T) {
	c := &chat{}
	p := pins.New(c, c)
	for seq := range uint64(demes.MaxPins) {
		c.settle(p, 10+seq, 1+seq, true)
	}
	if err := p.Set(message(999), true); err != nil {
		t.Fatal(err)
	}
	if len(c.unsettled) != 2 || c.unsettled[0].Target() != message(1) || c.unsettled[0].Says.GetBoard().GetPin() {
		t.Errorf("submitted %v, want the oldest unpinned and then the new pin", c.unsettled)
	}
	if list := p.List(); len(list) != demes.MaxPins || list[0] != message(999) {
		t.Errorf("before that settles, the list is %v", list)
	}
}

func TestWhoMayNotPinSubmitsNothing(t *testing.T) {
	c := &chat{member: true}
	if err := pins.New(c, c).Set(message(1), true); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) || len(c.unsettled) > 0 {
		t.Errorf("got %v, and %d changes", err, len(c.unsettled))
	}
}
