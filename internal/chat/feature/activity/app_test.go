package activity_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/wire"
)

func large(letter string, size int) *wire.AppUpdate {
	return &wire.AppUpdate{Payload: `"` + strings.Repeat(letter, (size-2)/len(letter)) + `"`, Info: letter}
}

func TestUpdatesOfAnySizeArriveWholeAmongOthers(t *testing.T) {
	size := rapid.OneOf(rapid.IntRange(2, wire.MaxAppPayload), rapid.SampledFrom([]int{demes.MaxText, demes.MaxText + 1, 2 * demes.MaxText, wire.MaxAppPayload}))
	rapid.Check(t, func(t *rapid.T) {
		sent := []*wire.AppUpdate{large("a", size.Draw(t, "one")), large("€", size.Draw(t, "other"))}
		left := [][]*wire.Action{wire.AppActions(sent[0]), wire.AppActions(sent[1])}
		var parts activity.Parts
		for len(left[0])+len(left[1]) > 0 {
			by := rapid.IntRange(0, 1).Draw(t, "by")
			if len(left[by]) == 0 {
				by = 1 - by
			}
			got, _ := parts.Add(demes.EventID{Device: demes.DeviceID{byte(by)}}, left[by][0])
			left[by] = left[by][1:]
			if (got != nil) != (len(left[by]) == 0) || got != nil && (got.Payload != sent[by].Payload || got.Info != sent[by].Info) {
				t.Fatalf("with %d parts to come, %d of %d bytes have arrived", len(left[by]), len(got.GetPayload()), len(sent[by].Payload))
			}
		}
	})
}

// FuzzParts picks the parts of an update in any order. Only all of them in their order are one.
func FuzzParts(f *testing.F) {
	for _, picks := range []string{"0123", "013", "0213", "123", "010123", "01233", "3"} {
		f.Add(picks)
	}
	update := large("a", 3*demes.MaxText)
	actions := wire.AppActions(update)
	f.Fuzz(func(t *testing.T, picks string) {
		var parts activity.Parts
		var order []byte
		for _, pick := range []byte(picks) {
			order = append(order, '0'+pick%4)
			got, _ := parts.Add(demes.EventID{}, actions[pick%4])
			if (got != nil) != strings.HasSuffix(string(order), "0123") || got != nil && got.Payload != update.Payload {
				t.Fatalf("the parts %s make an update of %d bytes", order, len(got.GetPayload()))
			}
		}
	})
}
