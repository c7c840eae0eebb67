package daemon

import "testing"

func TestMemoryIsReturnedWhenTheNodeBecomesQuiet(t *testing.T) {
	const mb = 1 << 20
	u := usage{}
	for _, minute := range []struct {
		does  string
		takes uint64 // MB
		want  bool
	}{
		{"starts", 100, false},
		{"is quiet", 1, true},
		{"stays quiet", 1, false},
		{"is busy", 500, false},
		{"is busy again", 500, false},
		{"is quiet again", 10, true},
		{"takes a little each minute", 20, false},
		{"which adds up", 20, true},
	} {
		if got := u.becameQuiet(u.last + minute.takes*mb); got != minute.want {
			t.Errorf("when the node %s, its memory is returned: %v, want %v", minute.does, got, minute.want)
		}
	}
}
