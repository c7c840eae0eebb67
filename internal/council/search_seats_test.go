package council

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// In these scopes a leader wants whoever is at hand, and the real Seats corrects that.
var (
	visitorsCome   = scope{devices: "ABCDE", voters: "ABC", regulars: "AB", becomes: []string{"ADE"}, meetings: []string{"ACDE"}, terms: 1, faults: 1, depth: 4}
	browsersCome   = scope{devices: "ABC", voters: "A", regulars: "ABC", browsers: "BC", becomes: []string{"ABC"}, meetings: []string{"ABC"}, terms: 2, faults: 1, depth: 6}
	regularsRegain = scope{devices: "ABCD", voters: "ABC", regulars: "AD", becomes: []string{"ABC"}, meetings: []string{"ABD"}, terms: 2, faults: 1, depth: 5}
)

func TestSearchOfTheChoiceOfVoters(t *testing.T) {
	longtest.Only(t)
	searchAll(t, map[string]scope{"visitors": visitorsCome, "browsers": browsersCome, "regulars": regularsRegain})
}

func (v *visitor) constrain(wanted string) []demes.DeviceID {
	if v.scope.regulars == "" {
		return devicesNamed(wanted)
	}
	return v.scope.seats(v.name, v.group.Voters(), "").Choose(devicesNamed(wanted))
}

func (s *scope) seats(leader byte, voters []demes.DeviceID, absent string) Seats {
	describe := func(d demes.DeviceID) Candidate {
		isIn := func(names string) bool { return strings.IndexByte(names, d[0]) >= 0 }
		return Candidate{Account: demes.AccountID{d[0]}, IsRegular: isIn(s.regulars), IsBrowser: isIn(s.browsers), IsPresent: !isIn(absent), IsPinned: d[0] == leader}
	}
	return Seats{Voters: voters, Reserve: devicesNamed(s.devices), Describe: describe, Planted: s.bugs}
}

// dispensable returns the devices that may all be lost together: the visitors and browsers, if the others begin with a
// majority.
func (s *scope) dispensable() string {
	lost := namesWithout(s.devices, s.regulars) + s.browsers
	if 2*len(namesWithout(s.voters, lost)) < len(s.voters) {
		return "-"
	}
	return lost
}

func namesWithout(names, others string) string {
	for _, name := range others {
		names = strings.ReplaceAll(names, string(name), "")
	}
	return names
}
