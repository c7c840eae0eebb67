package council

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

var (
	meetingsOfThree = []string{"AB", "AC", "BA", "BC", "CA", "CB", "ABc", "BCa", "CAb"}
	meetingsOfFour  = []string{"ABD", "ACD", "ABCD"}

	threeVisit = scope{devices: "ABC", voters: "ABC", terms: 2, faults: 2}
	threeMeet  = scope{devices: "ABC", voters: "ABC", ahead: "A", meetings: meetingsOfThree, terms: 2, faults: 1}
	threeToOne = scope{devices: "ABC", voters: "ABC", removes: 'C', becomes: []string{"A", "B"}, meetings: meetingsOfThree, terms: 1, faults: 1}

	fourReplace = scope{devices: "ABCD", voters: "ABC", becomes: []string{"ABD"}, meetings: meetingsOfFour, terms: 2, faults: 1, depth: 7}
	fourByMail  = scope{devices: "ABCD", voters: "ABC", first: 'C', becomes: []string{"ABD"}, terms: 2, depth: 14}
	fourRemove  = scope{devices: "ABCD", voters: "ABC", removes: 'C', becomes: []string{"ABD"}, meetings: meetingsOfFour, terms: 2, faults: 1, depth: 8}
	fiveToThree = scope{devices: "ABCDE", voters: "ABCDE", ahead: "ACDE", becomes: []string{"ABC"}, meetings: []string{"ADEbc"}, terms: 2, faults: 1, depth: 5}
)

// safeTo returns the scope with a greater depth, and without the check of progress.
func (s scope) safeTo(depth int) scope {
	s.depth, s.safetyOnly = depth, true
	return s
}

func searchAll(t *testing.T, scopes map[string]scope) {
	for name, s := range scopes {
		t.Run(name, func(t *testing.T) {
			found := explore(s)
			t.Log(found)
			if found.fault != "" {
				t.Fail()
			}
		})
	}
}

func TestSearchOfOneTerm(t *testing.T) {
	searchAll(t, map[string]scope{"meetings": {devices: "ABC", voters: "ABC", meetings: []string{"AB"}, terms: 1, faults: 1}})
}

func TestSearchOfThreeDevices(t *testing.T) {
	longtest.Only(t)
	searchAll(t, map[string]scope{"visits": threeVisit, "meetings": threeMeet, "removal": threeToOne})
}

func TestSearchOfLargerCouncils(t *testing.T) {
	longtest.Only(t)
	searchAll(t, map[string]scope{
		"replacement": fourReplace, "replacement by mail": fourByMail, "removal": fourRemove, "shrinking": fiveToThree,
		"safety of a replacement": fourReplace.safeTo(11), "safety of shrinking": fiveToThree.safeTo(7),
	})
}

// These are known faults. A voter has missed the end of its replacement, and campaigns. Some voters ignore it, and
// others wait or vote for it. Voters would have to hear every member, which is unsafe while an order settles on its
// leader's word.
func TestSearchFindsTheOpenStalls(t *testing.T) {
	longtest.Only(t)
	four, founderGoes := fourReplace, fourReplace
	four.meetings = []string{"ACD"}
	founderGoes.first = 'C'
	for path, s := range map[string]scope{
		"start, A, C, A wants the change, ABD meet until point 18":             founderGoes,
		"start, A, B, A wants the change, ACD meet until point 20, C, B, D, C": four,
		"start, A, C, B, A wants the change, ADEbc meet until point 42, D":     fiveToThree,
	} {
		s.depth++
		if found := explore(s); !strings.HasPrefix(found.fault, stall) || found.path != path {
			t.Errorf("want a stall after: %s\ngot %v", path, found)
		}
	}
}
