package council

import (
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

var (
	meetingsOfThree = []string{"AB", "AC", "BA", "BC", "CA", "CB", "ABc", "BCa", "CAb"}
	meetingsOfFour  = []string{"ABD", "ACD", "ABCD"}

	threeVisit = scope{devices: "ABC", voters: "ABC", terms: 2, faults: 2}
	threeMeet  = scope{devices: "ABC", voters: "ABC", ahead: "A", meetings: meetingsOfThree, terms: 2, faults: 1}
	threeToOne = scope{devices: "ABC", voters: "ABC", removes: 'C', becomes: []string{"A", "B"}, meetings: meetingsOfThree, terms: 1, faults: 1}

	fourReplace = scope{devices: "ABCD", voters: "ABC", becomes: []string{"ABD"}, meetings: meetingsOfFour, terms: 2, faults: 1, depth: 8}
	fourByMail  = scope{devices: "ABCD", voters: "ABC", first: 'C', becomes: []string{"ABD"}, terms: 2, depth: 14}
	fourRemove  = scope{devices: "ABCD", voters: "ABC", removes: 'C', becomes: []string{"ABD"}, meetings: meetingsOfFour, terms: 2, faults: 1, depth: 8}
	fiveToThree = scope{devices: "ABCDE", voters: "ABCDE", ahead: "ACDE", becomes: []string{"ABC"}, meetings: []string{"ADEbc"}, terms: 2, faults: 1, depth: 6}
	founderGoes = scope{devices: "ABCD", voters: "ABC", first: 'C', becomes: []string{"ABD"}, meetings: meetingsOfFour, terms: 2, faults: 1, depth: 6}

	threeProve = scope{devices: "ABC", voters: "ABC", proofs: true, meetings: []string{"AB"}, terms: 1, faults: 1}
	threeLie   = scope{devices: "ABC", voters: "ABC", proofs: true, liar: 'C', terms: 2, faults: 2}
	fourProve  = scope{devices: "ABCD", voters: "ABC", proofs: true, becomes: []string{"ABD"}, meetings: meetingsOfFour, terms: 2, faults: 1, depth: 5}
	fiveLie    = scope{devices: "ABCDE", voters: "ABCDE", proofs: true, liar: 'E', terms: 2, faults: 2, depth: 4}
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
	longtest.Only(t)
	searchAll(t, map[string]scope{"meetings": {devices: "ABC", voters: "ABC", meetings: []string{"AB"}, terms: 1, faults: 1}})
}

func TestSearchOfThreeDevices(t *testing.T) {
	longtest.Only(t)
	searchAll(t, map[string]scope{"visits": threeVisit, "meetings": threeMeet, "removal": threeToOne, "proofs": threeProve, "liar": threeLie})
}

func TestSearchOfLargerCouncils(t *testing.T) {
	longtest.Only(t)
	searchAll(t, map[string]scope{
		"replacement": fourReplace, "replacement by mail": fourByMail, "removal": fourRemove, "shrinking": fiveToThree,
		"replacement of the founder": founderGoes, "proofs": fourProve, "liar": fiveLie,
		"safety of a replacement": fourReplace.safeTo(11), "safety of shrinking": fiveToThree.safeTo(7),
	})
}
