package inventory

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

var kinds = []Kind{Dispatch, Enclosure, Pointer, Resent, Welcome}

// copiesOf returns when a device that looks hourly posts a copy of an obligation, until long after its end.
func copiesOf(o Obligation, self demes.DeviceID) (times []timing.Wall) {
	var table Table
	table.Put(o)
	for now := timing.Wall(0); now < o.Ends+60*day; now += day / 24 {
		table.SetHorizon(Horizon(self, now))
		for _, due := range table.Due(o.Kind) {
			due.Hold(now + 14*day)
			times = append(times, now)
		}
	}
	return times
}

func TestAnObligationIsRepeatedWeeklyUntilACopyOutlastsIt(t *testing.T) {
	const ends = 183 * day
	for _, kind := range kinds {
		for _, self := range []demes.DeviceID{{0}, {255}} {
			times := copiesOf(Obligation{Key: Key{Kind: kind}, Ends: ends}, self)
			for i := 1; i < len(times); i++ {
				if pause := times[i] - times[i-1]; pause < 7*day-maxStagger || pause > 7*day {
					t.Fatalf("%s: copy %d comes after %d ms, want a week or up to half a day less", kind, i, pause)
				}
			}
			if outlasting := slices.IndexFunc(times, func(at timing.Wall) bool { return at+14*day >= ends }); outlasting != len(times)-1 {
				t.Errorf("%s: copy %d of %d is the first to outlast it, want the last", kind, outlasting+1, len(times))
			}
		}
	}
}

func TestOfTwoDevicesOneReplacesACopyFirst(t *testing.T) {
	o := Obligation{Key: Key{Kind: Resent}, HeldUntil: 14 * day, Ends: 20 * day}
	if early, late := copiesOf(o, demes.DeviceID{200}), copiesOf(o, demes.DeviceID{100}); early[0] >= late[0] {
		t.Errorf("they post at %v and %v", early, late)
	}
}

func TestAnOlderCopyDoesNotShortenTheHold(t *testing.T) {
	o := Obligation{HeldUntil: 14 * day}
	o.Hold(day)
	if o.HeldUntil != 14*day {
		t.Errorf("it is held until %d", o.HeldUntil)
	}
}

func TestALossAtTheRelaysMakesAllButWelcomesAndEndedOnesDue(t *testing.T) {
	var table Table
	for _, kind := range kinds {
		table.Put(Obligation{Key: Key{Kind: kind}, HeldUntil: day, Ends: 30 * day})
		table.Put(Obligation{Key: Key{Kind: kind, Topic: "ended"}, HeldUntil: day})
		if due := table.Due(kind); len(due) > 0 {
			t.Errorf("without a horizon, %+v is due although the relays hold it", *due[0])
		}
	}
	table.MarkLost()
	for _, o := range table.Rows {
		if want := o.Kind != Welcome && o.Topic == ""; table.IsDue(o) != want {
			t.Errorf("%+v is due: %t", *o, !want)
		}
	}
}

func TestATableHasOneRowForEachKeyAlsoAfterARestart(t *testing.T) {
	keys := []Key{{Resent, demes.DeviceID{2}, ""}, {Dispatch, demes.DeviceID{2}, "b"}, {Resent, demes.DeviceID{1}, ""}, {Dispatch, demes.DeviceID{2}, "a"}}
	var table, loaded Table
	for i, key := range slices.Repeat(keys, 2) {
		table.Put(Obligation{Key: key, Version: uint64(i), Detail: []byte{1}, HeldUntil: day, Ends: 2 * day})
	}
	raw, _ := json.Marshal(table) // never fails
	if err := json.Unmarshal(raw, &loaded); err != nil || !reflect.DeepEqual(loaded, table) {
		t.Fatalf("%s does not load as it was stored: %v", raw, err)
	}
	for i, key := range keys {
		if o := loaded.Find(key); o == nil || o.Version != uint64(len(keys)+i) {
			t.Errorf("%v finds %+v, want its last version", key, o)
		}
		loaded.Delete(key)
		if loaded.Find(key) != nil || len(loaded.Rows) != len(keys)-i-1 {
			t.Errorf("without %v, the table has %d rows", key, len(loaded.Rows))
		}
	}
}
