package council

import "testing"

func TestProves(t *testing.T) {
	settled := func(name byte, index uint64) Ack { return Ack{deviceNamed(name), index, 1, index} }
	appended := func(name byte, index, term uint64) Ack { return Ack{deviceNamed(name), index, term, 0} }
	for name, c := range map[string]struct {
		voters string
		acks   []Ack
		want   bool
	}{
		"an only voter":           {"A", []Ack{settled('A', 5)}, true},
		"no council":              {"", []Ack{settled('A', 5)}, false},
		"one voter twice":         {"ABC", []Ack{settled('A', 5), settled('A', 6)}, false},
		"a member without a vote": {"ABC", []Ack{settled('A', 5), settled('D', 5)}, false},
		"a later head":            {"ABC", []Ack{settled('A', 5), appended('B', 9, 3)}, true},
		"an earlier head":         {"ABC", []Ack{settled('A', 5), settled('B', 4)}, false},
		"half":                    {"ABCD", []Ack{settled('A', 5), settled('B', 5)}, false},
		"one term":                {"ABCDE", []Ack{settled('A', 5), appended('B', 5, 3), appended('C', 5, 3)}, true},
		"two terms":               {"ABCDE", []Ack{settled('A', 5), appended('B', 5, 3), appended('C', 5, 4)}, false},
	} {
		if got := Proves(devicesNamed(c.voters), c.acks, 5); got != c.want {
			t.Errorf("%s: entry 5 is proven: %v, want %v", name, got, c.want)
		}
	}
}

func TestSucceeds(t *testing.T) {
	for name, c := range map[string]struct {
		former, voters, signers string
		want                    bool
	}{
		"a new voter and a former one":   {"ABC", "ABD", "AD", true},
		"only former voters have signed": {"ABC", "ABD", "AB", false},
		"only the new voter has":         {"ABC", "ABD", "D", false},
		"an only vote is passed on":      {"A", "B", "B", true},
		"three of five remain":           {"ABCDE", "ABC", "AB", true},
	} {
		var acks []Ack
		for _, d := range devicesNamed(c.signers) {
			acks = append(acks, Ack{Signer: d, Index: 5, Settled: 5})
		}
		if got := Succeeds(devicesNamed(c.former), devicesNamed(c.voters), acks, 5); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
