package web

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

const (
	// englishWords has all texts that are translated. Those of the node have its context.
	englishWords = "locales/en.json"
	// neverShown lists the node's sentences that the page cannot meet.
	neverShown = "testdata/sentences-never-shown.json"
)

// shownFields are the fields in which the node sends words that the page shows.
var shownFields = []string{
	".Error.Title", ".Error.Detail", ".ProblemView.Title", ".ProblemView.Detail",
	"/internal/api/problem.Problem.Title", "/internal/api/problem.Problem.Detail",
	".Attempt.Result", ".JoinView.Waits", ".RelayView.Detail",
	"/internal/feature/mailbox/nostr.relayError.detail", "/internal/feature/mailbox/nostr.RelayState.Detail", "/internal/wire.JoinAnswer.Detail",
}

// values are no words to translate: what came from outside, the name of a field of the API, and a size.
var values = []string{"Shown.text", "BadField.location", "SizeText"}

// librarySentences are not in the source: what huma says about a field, if a user can cause it,
// the states of a wire.JoinAnswer, and the usual errors of a disk.
var librarySentences = []string{
	"knocking", "waiting", "refused", "permission denied", "read-only file system", "no space left on device", "input/output error",
	"{1} expected length <= {n2}", "{1} expected length >= {n2}", "{1} expected number <= {n2}", "{1} expected number >= {n2}",
	"{1} expected array length <= {n2}", "{1} expected array length >= {n2}", "request body is too large limit={n1} bytes",
}

func TestEverySentenceOfTheNodeIsTranslated(t *testing.T) {
	t.Parallel()
	node, err := readProgram("github.com/demes-chat/demes", "..", "/internal/daemon", values)
	if err != nil {
		t.Fatal(err)
	}
	said, err := node.sentences(shownFields)
	if err != nil {
		t.Fatal(err)
	}
	said = append(said, librarySentences...)

	listed := listedSentences(t)
	for _, sentence := range said {
		if !slices.Contains(listed, sentence) {
			t.Errorf("missing: %q", sentence)
		}
	}
	for _, sentence := range listed {
		if !slices.Contains(said, sentence) {
			t.Errorf("unused: %q", sentence)
		}
	}
	if t.Failed() {
		t.Logf(`Add each missing sentence to web/%s with the context "node", or to web/%s. Remove the unused ones.`, englishWords, neverShown)
	}
}

func listedSentences(t *testing.T) (listed []string) {
	var english map[string]any
	for path, into := range map[string]any{englishWords: &english, neverShown: &listed} {
		file, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(file, into); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(english)) {
		note, _ := english["@"+key].(map[string]any)
		if contexts, _ := note["context"].(string); slices.Contains(strings.Fields(contexts), "node") {
			listed = append(listed, key)
		}
	}
	return listed
}

// src/state/dissent.ts and the shell's wording.RepeatsDissent recognise these notices by their words.
func TestNoticesOfTwoOrdersKeepTheirWords(t *testing.T) {
	t.Parallel()
	core, err := readProgram("github.com/demes-chat/demes", "..", "/internal/chat", values)
	if err != nil {
		t.Fatal(err)
	}
	said, err := core.sentences([]string{"/internal/chat/session.Notice.Text"})
	if err != nil {
		t.Fatal(err)
	}
	for _, sentence := range []string{
		"{1} has this chat in a different order",
		"The members had this chat in two different orders", "This device has taken the other one",
		"{1} sent the members different versions of this chat", "The chat continues without it",
	} {
		if !slices.Contains(said, sentence) {
			t.Errorf("no notice says %q; they say %q", sentence, said)
		}
	}
}

func TestSentencesAreFoundHoweverTheyAreBuilt(t *testing.T) {
	t.Parallel()
	sample, err := readProgram("sample", "testdata", "/sentences", []string{"cut.text"})
	if err != nil {
		t.Fatal(err)
	}
	got, err := sample.sentences([]string{"/sentences.Error.Words"})
	want := []string{
		"A constant", "A literal", "A second result", "A second sentence", "Added later", "From a closure", "From a map", "From a table",
		"It has {n1} bytes, 5% more than {2}", "The name is empty", "The title is empty", "Waiting for {1}", "{1} is offline", "somebody",
	}
	slices.Sort(want)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}
