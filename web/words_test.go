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

// shownFields are the fields and parameters in which the node sends words that the page shows.
var shownFields = []string{
	".Error.Title", ".Error.Detail",
	"/internal/api/problem.Problem.Title", "/internal/api/problem.Problem.Detail",
	".ProblemOf.title", ".ProblemOf.detail", "/internal/api/problem.Problem.CodedDetail",
	".Attempt.CodedResult", ".JoinView.CodedWaits", ".ChatView.CodedWaiting", ".RelayView.CodedDetail",
	"/internal/feature/mailbox/nostr.relayError.detail", "/internal/feature/mailbox/nostr.RelayState.Detail",
}

// values are no words to translate: what came from outside, the name of a field of the API, and a size.
var values = []string{"Shown.text", "BadField.location", "SizeText"}

// librarySentences are not in the source: what huma says about a field, if a user can cause it,
// the states of a wire.JoinAnswer, and the usual errors of a disk.
var librarySentences = []string{
	"knocking", "waiting", "refused", "permission denied", "read-only file system", "no space left on device", "input/output error",
	"{sentence}.", // the page ends each sentence with it
	"{1} expected length <= {n2}", "{1} expected length >= {n2}", "{1} expected number <= {n2}", "{1} expected number >= {n2}",
	"{1} expected array length <= {n2}", "{1} expected array length >= {n2}", "request body is too large limit={n1} bytes",
}

func TestEverySentenceOfTheNodeIsTranslated(t *testing.T) {
	t.Parallel()
	node, err := readProgram("github.com/demes-chat/demes", "..", "/internal/daemon", values)
	if err != nil {
		t.Fatal(err)
	}
	if literals, err := node.sentences([]string{".ProblemView.Title", ".ProblemView.Detail"}); err != nil || len(literals) > 0 {
		t.Errorf("%q have no codes: make a ProblemView with Error.View (%v)", literals, err)
	}
	said, err := node.sentences(shownFields)
	if err != nil {
		t.Fatal(err)
	}
	said = append(said, librarySentences...)

	translated, hidden := listedSentences(t)
	listed := slices.Concat(translated, hidden)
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
	for _, sentence := range translated {
		if node.inline[sentence] {
			t.Errorf("%q has no code: build it with demes.Wordsf", sentence)
		}
	}
	if t.Failed() {
		t.Logf(`Add each missing sentence to web/%s with the context "node", or to web/%s. Remove the unused ones.`, englishWords, neverShown)
	}
}

func listedSentences(t *testing.T) (translated, hidden []string) {
	var english map[string]any
	for path, into := range map[string]any{englishWords: &english, neverShown: &hidden} {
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
			translated = append(translated, key)
		}
	}
	return translated, hidden
}

// src/state/dissent.ts and the shell's wording.RepeatsDissent recognise these notices by their codes or words.
func TestNoticesOfTwoOrdersKeepTheirWords(t *testing.T) {
	t.Parallel()
	core, err := readProgram("github.com/demes-chat/demes", "..", "/internal/chat", values)
	if err != nil {
		t.Fatal(err)
	}
	said, err := core.sentences([]string{"/internal/chat/session.Notice.Text", "/internal/chat/session.Notice.Words"})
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
