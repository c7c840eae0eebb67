package notify

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestEachScreenIsToldOnce(t *testing.T) {
	const frozen = Ability("frozen") // answers a minute late that it is allowed
	for _, test := range []struct {
		name, system string // the system works, fails, is missing, or knows that the page is hidden
		pages        []Offer
		want         string
	}{
		{"no page", "works", nil, "system"},
		{"a tab without permission", "works", []Offer{{"", Unable}}, "system"},
		{"two tabs with permission", "works", []Offer{{"", Allowed}, {"", Allowed}}, "page 0"},
		{"the permitted one of two", "works", []Offer{{"", Unable}, {"", Allowed}}, "page 1"},
		{"a tab that the user looks at", "works", []Offer{{"", Allowed}, {"", Seen}}, "page 1"},
		{"a frozen tab", "works", []Offer{{"", frozen}}, "system"},
		{"a frozen tab beside another", "works", []Offer{{"", frozen}, {"", Allowed}}, "page 1"},
		{"a system that fails", "fails", []Offer{{"", Unable}, {"", Unable}}, "page 0"},
		{"no system", "missing", []Offer{{"", Unable}}, "page 0"},
		{"a phone in the pocket", "hidden", []Offer{{"", Unable}}, "system"},
		{"two tabs on another computer", "works", []Offer{{"far", Allowed}, {"far", Allowed}}, "page 0, system"},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, id := NewChooser(func() int { return len(test.pages) }, test.system != "missing"), StreamID{"run", 7}
				var all sync.WaitGroup
				told := make([]string, len(test.pages)+1)
				if test.system != "missing" {
					all.Go(func() {
						c.NotifySystem(t.Context(), id, test.system == "hidden", func() bool {
							if test.system != "fails" {
								told[len(test.pages)] = "system"
							}
							return test.system != "fails"
						})
					})
				}
				for i, offer := range test.pages {
					synctest.Wait()
					all.Go(func() {
						if offer.Can == frozen {
							time.Sleep(time.Minute)
							offer.Can = Allowed
						}
						if c.Answer(t.Context(), id, offer) {
							told[i] = fmt.Sprint("page ", i)
						}
					})
				}
				all.Wait()
				if got := strings.Join(slices.DeleteFunc(told, func(who string) bool { return who == "" }), ", "); got != test.want {
					t.Errorf("told by %q, want %q", got, test.want)
				}
			})
		})
	}
}
