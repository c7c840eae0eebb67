package preferences

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

// TestDesksConvergeWhateverTheOrderAndTheClocks also checks that a change counts more than all that its device knew.
func TestDesksConvergeWhateverTheOrderAndTheClocks(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		yes := func() *bool { return new(random.IntN(2) == 0) }
		var desks [3]Preferences
		for step := range 30 {
			at := random.IntN(len(desks))
			d, now := desks[at], StampOf(demes.DeviceID{byte(at)}, random.Int64N(5))
			changes := []demes.DeskChange{
				{Draft: new(fmt.Sprint(step))}, {Pinned: yes()}, {Archived: yes()}, {MarkedUnread: yes()}, {MutedUntil: new(time.Unix(int64(step), 0))},
				{Notify: new([]demes.NotifyLevel{demes.NotifyAll, demes.NotifyNone}[step%2])},
			}
			id := fmt.Sprint(random.IntN(3))
			next := d.With(changes[random.IntN(len(changes))], now).WithStars(map[string]Star{id: {At: now.After(d.Stars[id].At), Off: *yes()}})
			if !reflect.DeepEqual(d.Merged(next), next) {
				t.Fatalf("seed %d: %+v does not replace %+v", seed, next, d)
			}
			desks[at] = next.Merged(desks[random.IntN(len(desks))])
		}
		one, other := desks[0].Merged(desks[1]).Merged(desks[2]), desks[2].Merged(desks[1].Merged(desks[0]))
		if !reflect.DeepEqual(one, other) || one.Pinned && one.Archived {
			t.Fatalf("seed %d: one device has %+v, and another %+v", seed, one, other)
		}
	}
}

func TestADeskOfAnEarlierReleaseReachesOtherDevices(t *testing.T) {
	old := Preferences{Draft: "hi", Pinned: true}.Stamped(StampOf(demes.DeviceID{}, 0))
	other := Preferences{Notify: demes.NotifyNone}.Stamped(StampOf(demes.DeviceID{1}, 0))
	if got := other.Merged(old); got.Draft != "hi" || !got.Pinned || got.Notify != demes.NotifyNone {
		t.Errorf("merged: %+v", got)
	}
}

func TestBeyondTheLimitStarsThatWereRemovedAreForgottenFirst(t *testing.T) {
	stars := map[string]Star{"removed": {At: 1 << 40, Off: true}}
	for n := range MaxStars {
		stars[fmt.Sprint(n)] = Star{At: Stamp(n + 1)}
	}
	if d := (Preferences{}).WithStars(stars); len(d.Stars) != MaxStars || d.CountStars() != MaxStars {
		t.Errorf("%d entries, of which %d are stars", len(d.Stars), d.CountStars())
	}
}

func read(raw []byte) (d Preferences, err error) {
	if err := json.Unmarshal(raw, &d); err != nil {
		return d, err
	}
	return d, d.Check()
}

func TestAMalformedDeskIsRefused(t *testing.T) {
	for _, raw := range []string{
		`[]`, `{"notify":"loud"}`, `{"pinned":true,"archived":true}`, `{"stars":{"x":{"at":1}}}`, `{"at":{"draft":18446744073709551615}}`,
		`{"draft":"` + strings.Repeat("a", MaxDraft+1) + `"}`,
	} {
		if _, err := read([]byte(raw)); err == nil {
			t.Errorf("%.60s is taken", raw)
		}
	}
}
