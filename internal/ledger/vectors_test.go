package ledger_test

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"testing"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/ledger/vectors"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

func init() {
	if vectors.Dir() != "" {
		ledgertest.AtEnd = func(s *ledgertest.Script) { vectors.Export(s.T, s.Tried, s.State) }
	}
}

func readVectors(t *testing.T, name string) (all []vectors.Vector) {
	file, err := os.Open("../../spec/vectors/" + name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for lines := json.NewDecoder(file); lines.More(); {
		var v vectors.Vector
		if err := lines.Decode(&v); err != nil {
			t.Fatal(err)
		}
		all = append(all, v)
	}
	if len(all) == 0 {
		t.Fatalf("%s is empty", name)
	}
	return all
}

func TestTheVectorsOfTheSpecificationHold(t *testing.T) {
	longtest.Only(t)
	if vectors.Dir() != "" {
		t.Skip("the vectors are being written")
	}
	recorded := readVectors(t, "chat.jsonl")
	for _, want := range slices.Concat(recorded, readVectors(t, "tampered.jsonl"), readVectors(t, "rules.jsonl")) {
		var entries [][]byte
		for _, step := range slices.Concat(recorded[0].Steps[:want.After], want.Steps) {
			entries = append(entries, step.Entry)
		}
		chat, err := hex.DecodeString(want.Chat)
		if err != nil {
			t.Fatal(err)
		}
		got := vectors.Replay(want.Name, demes.ChatID(chat), entries)
		for i, step := range got.Steps[want.After:] {
			if !reflect.DeepEqual(step, want.Steps[i]) {
				t.Errorf("%s, step %d: %s %s, state %s; want %s %s, state %s", want.Name, i+1,
					step.Outcome, step.Why, step.State, want.Steps[i].Outcome, want.Steps[i].Why, want.Steps[i].State)
				break
			}
		}
		if !slices.Equal(got.Members, want.Members) || want.State != nil && !slices.Equal(got.State, want.State) {
			t.Errorf("%s ends with other members, or in another state", want.Name)
		}
	}
}

// TestEdgesThatAReaderCouldMisread has the vectors for rules whose text once allowed two readings.
func TestEdgesThatAReaderCouldMisread(t *testing.T) {
	t.Run("records", func(t *testing.T) {
		s := ledgertest.NewScript(t, 6)
		host, other := s.A[0], s.A[1]
		rules := func(n uint32) *wire.RecordBody {
			return &wire.RecordBody{Kind: &wire.RecordBody_Rules{Rules: &wire.RulesRecord{Rules: n}}}
		}
		s.Joins(other)
		s.Record(host, 1, ledgertest.HostRecord(s.A[:6]...), ledger.Ignored)
		s.Record(host, 1, ledgertest.HostRecord(s.A[:5]...), ledger.Consumed)
		s.Record(other, 1, ledgertest.PlanRecord(), ledger.Ignored)
		s.Record(host, 1, ledgertest.PlanRecord(ledger.Rank{Device: s.A[5].ID, ScoreUs: -1}, ledger.Rank{Device: host.ID}, ledger.Rank{Device: host.ID}), ledger.Consumed)
		s.Record(host, 1, rules(2), ledger.Ignored)
		s.Record(host, 1, rules(3), ledger.Consumed)
	})
	t.Run("64 entries end the wait between two renewals", func(t *testing.T) {
		s := ledgertest.NewScript(t, 0)
		s.Commits(s.A[0], "")
		for range ledger.GapEntries - 2 {
			s.ApplyEvent(s.A[0], 99, nil, ledger.VoidKind)
		}
		s.Commits(s.A[0], ledger.VoidRate)
		s.Commits(s.A[0], "")
	})
	t.Run("a dropped payload", func(t *testing.T) {
		s := ledgertest.NewScript(t, 0)
		s.Starts()
		e := s.ContentEvent(s.A[0], demes.KindMessage, &wire.MessageContent{Text: "gone"})
		e.Payload = nil
		s.Apply(e, ledger.Consumed, "")
	})
}

// Members with different tables would disagree whether a name is valid, and so about the state.
func TestUnicodeHasTheFormatCharactersOfItsVersion15(t *testing.T) {
	n := 0
	for r := range rune(unicode.MaxRune + 1) {
		if unicode.Is(unicode.Cf, r) {
			n++
		}
	}
	if n != 170 {
		t.Errorf("Unicode %s has %d format characters: give wire.Unseen a table of the earlier 170", unicode.Version, n)
	}
}
