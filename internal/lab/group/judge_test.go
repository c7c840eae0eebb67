package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

// talk makes a log of messages such as "a1 b1 a2": authors and their numbers.
func talk(member, words string) Log {
	log := Log{Member: member}
	for i, word := range strings.Fields(words) {
		position := uint64(i + 1)
		log.Messages = append(log.Messages, demes.MessageView{ID: word[:1] + "/" + word[1:], Text: word, Position: &position})
	}
	log.Head = demes.PageHead{Position: uint64(len(log.Messages)), Hash: words}
	return log
}

// sent is what two clients were promised.
func sent() [][]demes.MessageView {
	return [][]demes.MessageView{talk("", "a1 a2 a3").Messages, talk("", "b1 b2").Messages}
}

// sightings are the places of a log, as its member showed them.
func sightings(log Log, generation uint64) (out []Sighting) {
	for _, m := range log.Messages {
		out = append(out, Sighting{Member: log.Member, ID: m.ID, Position: *m.Position, Generation: generation})
	}
	return out
}

func TestJudge(t *testing.T) {
	const good = "a1 b1 a2 b2 a3"
	late := talk("Cy", good)
	late.Late, late.Messages = true, late.Messages[2:]
	gap := talk("Bo", good)
	gap.Messages = slices.Delete(gap.Messages, 2, 3)
	renamed := talk("Ann", good)
	renamed.Messages[4].ID = "a/4"
	head := talk("Bo", good)
	head.Head.Hash = "another"
	short := talk("Bo", "a1 b1 a2 b2")
	for _, test := range []struct {
		name string
		logs []Log
		seen []Sighting
		want string // part of the verdict; empty: nothing is wrong
	}{
		{"all is well", []Log{talk("Ann", good), talk("Bo", good), late}, sightings(talk("Ann", good), 1), ""},
		{"a newcomer is asked first", []Log{late, talk("Ann", good)}, nil, ""},
		{"what was never accepted may settle", []Log{talk("Ann", good+" b3")}, nil, ""},
		{"lost everywhere", []Log{talk("Ann", "a1 b1 a2 a3"), talk("Bo", "a1 b1 a2 a3")}, nil, `"b2" (b/2) was accepted and is lost`},
		{"lost at one member", []Log{talk("Ann", good), short}, nil, "Bo has 4 messages from position 1 on, Ann 5"},
		{"doubled under its id", []Log{talk("Ann", good+" a2")}, nil, "Ann has a/2 at the positions 3 and 6"},
		{"doubled under another id", []Log{{Member: "Ann", Messages: append(talk("", good).Messages, demes.MessageView{ID: "a/9", Text: "a2", Position: ptr(6)})}}, nil, `"a2" is settled twice`},
		{"settled under another id", []Log{renamed}, nil, `"a3" was accepted as a/3 and is settled as a/4`},
		{"moved at one member", []Log{talk("Ann", good), talk("Bo", "a1 a2 b1 b2 a3")}, nil, "position 2 is a/2"},
		{"moved everywhere since it was shown", []Log{talk("Ann", good)}, sightings(talk("Bo", "b1 a1"), 1), "b/1 moved from position 1, where Bo showed it, to 2"},
		{"moved by a change of generation", []Log{talk("Ann", good)}, sightings(talk("Bo", "b1 a1"), 0), ""},
		{"gone since it was shown", []Log{talk("Ann", good)}, sightings(talk("Bo", "c1"), 0), "c/1 was settled at position 1 at Bo and is gone"},
		{"an author's order turned round", []Log{talk("Ann", "a2 b1 a1 b2 a3")}, nil, `"a2" is at position 1, before "a1" at 3`},
		{"a gap", []Log{talk("Ann", good), gap}, nil, "Bo has a gap: position 4 after 2"},
		{"no beginning", []Log{{Member: "Ann", Messages: talk("", good).Messages[1:]}}, nil, "Ann begins with position 2"},
		{"another head", []Log{talk("Ann", good), head}, nil, "Bo has the head"},
	} {
		t.Run(test.name, func(t *testing.T) {
			err := History{Accepted: sent(), Sightings: test.seen, Generation: 1, Logs: test.logs}.Judge()
			if got := fmt.Sprint(err); (test.want == "") != (err == nil) || !strings.Contains(got, test.want) {
				t.Errorf("the verdict is %q, want %q", got, test.want)
			}
		})
	}
}

func ptr(position uint64) *uint64 { return &position }
