package profile

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestTheNameIsAGuessUntilTheUserConfirmsIt(t *testing.T) {
	open := func(when string, values Values, name string, want bool) *Profile {
		t.Helper()
		p, err := Open(values, name, demes.Now{Wall: 1_800_000_000_000})
		if err != nil {
			t.Fatal(err)
		}
		if p.IsNameGuessed() != want {
			t.Errorf("%s, the name is a guess: %v, want %v", when, !want, want)
		}
		return p
	}
	values := Draft{}
	open("at the first start", values, "", true)
	if p := open("at the second start", values, "", true); p.SetName(p.Name()) != nil || p.IsNameGuessed() {
		t.Error("the name cannot be confirmed")
	}
	open("after it was confirmed", values, "", false)

	named, replaced := Draft{}, Draft{}
	open("with a name given", named, "Ann", false)
	open("before another account comes", replaced, "", true)
	if err := Replace(replaced, named); err != nil {
		t.Fatal(err)
	}
	open("with the name of another account", replaced, "", false)
}
