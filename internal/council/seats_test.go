package council

import "testing"

func TestSeatsCorrectWhatALeaderWants(t *testing.T) {
	for name, c := range map[string]struct{ voters, regulars, browsers, absent, wanted, want string }{
		"among regulars nothing changes":        {"ABC", "ABCDE", "", "BC", "ADE", "ADE"},
		"a visitor gets one seat":               {"ABC", "ABC", "", "C", "ABD", "ABD"},
		"but no second":                         {"ABD", "ABC", "", "BC", "AED", "ABD"},
		"visitors make no council of five":      {"ABC", "AB", "", "", "ABCDE", "ABC"},
		"two regulars get a council of three":   {"ABCDE", "AE", "", "", "ABCDE", "ABE"},
		"regulars regain the majority":          {"ABC", "AD", "", "", "ABC", "ABD"},
		"one regular does not become the only":  {"ABC", "A", "", "C", "ABD", "ABD"},
		"an only voter does not yield to two":   {"A", "A", "", "", "ABC", "A"},
		"nor grow with a browser":               {"A", "ABC", "C", "", "ABC", "A"},
		"browsers keep the votes that they had": {"ABC", "ABC", "BC", "", "ABC", "ABC"},
		"a correction needs a quorum":           {"ABC", "BC", "", "BC", "ADE", ""},
	} {
		s := scope{devices: "ABCDE", regulars: c.regulars, browsers: c.browsers}
		if got := namesOf(s.seats('A', devicesNamed(c.voters), c.absent).Choose(devicesNamed(c.wanted))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
