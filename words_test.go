package demes_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

func TestWordsAreSentAsCodesAndValues(t *testing.T) {
	at := time.Date(2027, 1, 2, 15, 4, 0, 0, time.UTC)
	names := demes.Wordsf("%d of %s", 2, demes.ListValue([]string{"Dr. Roy", "Bo"}, ", "))
	for words, want := range map[demes.Words]string{
		"":                   `[]`,
		"Wait. Open a.b now": `[{"code":"Wait","stop":true},{"code":"Open a.b now"}]`,
		demes.Wordsf("Ask %s. %d%% are done.", "Dr. Roy.", 5): `[{"code":"Ask {1}","values":[{"text":"Dr. Roy."}],"stop":true},` +
			`{"code":"{n1}% are done","values":[{"text":"5","number":5}],"stop":true}]`,
		demes.Wordsf("Until %s", demes.Value{Text: "noon", Time: &at}): `[{"code":"Until {1}","values":[{"text":"noon","time":"2027-01-02T15:04:00Z"}]}]`,
		demes.Wordsf("For %s", names): `[{"code":"For {1}","values":[{"text":"2 of Dr. Roy, Bo","words":[{"code":"{n1} of {2}",` +
			`"values":[{"text":"2","number":2},{"text":"Dr. Roy, Bo","list":["Dr. Roy","Bo"]}]}]}]}]`,
	} {
		if got, err := json.Marshal(words); err != nil || string(got) != want {
			t.Errorf("%s gives %s, %v; want %s", words, got, err, want)
		}
	}
}

func TestAnyValueStaysAValue(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{". ", ".", "\x00", `{"text":"x"}`, "{1}", "{n2}", "%s", `"`, "\\", "علی", "\n", " "}
	const format = "It is %s, number %d. Ask %.9q."
	for range 500 {
		name := ""
		for range random.IntN(6) {
			name += pieces[random.IntN(len(pieces))]
		}
		sent := demes.ProblemOf(demes.CodeBadInput, "No", demes.Wordsf(format, name, -7, name)).View()
		if want := fmt.Sprintf(format, name, -7, name); sent.Detail != want {
			t.Fatalf("the detail is %q, want %q", sent.Detail, want)
		}
		var got demes.ProblemView
		raw, _ := json.Marshal(sent)
		if err := json.Unmarshal(raw, &got); err != nil || got != *sent {
			t.Fatalf("%s is read as %#v, %v", raw, got, err)
		}
		if all := got.DetailWords().Sentences(); len(all) != 2 || all[0].Code != "It is {1}, number {n2}" || all[0].Values[0].Text != name {
			t.Fatalf("%q gives %+v", name, all)
		}
	}
}

func TestEveryProblemHasTheCodesOfItsCurrentText(t *testing.T) {
	problem := demes.ProblemOf(demes.CodeUnreachable, demes.Wordsf("%s is offline", "Ann"), "Wait.")
	problem.Title = "Nobody is online"
	const want = `{"code":"unreachable","title":"Nobody is online","detail":"Wait.",` +
		`"coded_title":[{"code":"Nobody is online"}],"coded_detail":[{"code":"Wait","stop":true}]}`
	if got, err := json.Marshal(problem.View()); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}
