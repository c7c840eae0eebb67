package web

import (
	"encoding/json"
	"go/ast"
	"go/token"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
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
	"/internal/nostr.relayError.detail", "/internal/nostr.RelayState.Detail",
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
	checkSubjects(t, node, translated)
}

func readJSON(t *testing.T, path string, into any) {
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(file, into); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}

func listedSentences(t *testing.T) (translated, hidden []string) {
	var english map[string]any
	readJSON(t, englishWords, &english)
	readJSON(t, neverShown, &hidden)
	for _, key := range slices.Sorted(maps.Keys(english)) {
		note, _ := english["@"+key].(map[string]any)
		if contexts, _ := note["context"].(string); slices.Contains(strings.Fields(contexts), "node") {
			translated = append(translated, key)
		}
	}
	return translated, hidden
}

// The shell, the API and the page say the same.
func TestNoSentenceOfTheNodeHasOtherEnglish(t *testing.T) {
	t.Parallel()
	var english map[string]any
	readJSON(t, englishWords, &english)
	translated, _ := listedSentences(t)
	for _, sentence := range translated {
		if english[sentence] != sentence {
			t.Errorf("%s has %q for %q: reword the sentence in the node, and rename its key", englishWords, english[sentence], sentence)
		}
	}
}

// lacksSubject matches a sentence whose translation depends on a noun that stands before it.
var lacksSubject = regexp.MustCompile(`^(It|Its|They|Their)\b|^\w+ it (again|in parts)$`)

// checkSubjects reports the translated sentences that lack their subject although several texts have them.
func checkSubjects(t *testing.T, node *program, translated []string) {
	places := map[string][]string{}
	for _, file := range node.syntax {
		for found := range ast.Preorder(file) {
			literal, is := found.(*ast.BasicLit)
			if !is || literal.Kind != token.STRING {
				continue
			}
			text, _ := strconv.Unquote(literal.Value)
			for _, sentence := range sentenceEnd.Split(verb.ReplaceAllString(text, anyText), -1) {
				places[sentence] = append(places[sentence], node.files.Position(literal.Pos()).String())
			}
		}
	}
	placeholder := regexp.MustCompile(`\{n?\d\}`)
	for _, sentence := range translated {
		at := places[placeholder.ReplaceAllString(sentence, anyText)]
		if len(at) > 1 && lacksSubject.MatchString(sentence) {
			t.Errorf("%q is shared, so it must name its subject: %s", sentence, at)
		}
	}
}

// The page and the shell act on these kinds, and src/state/dissent.ts takes the host's name from the first value.
func TestNoticesOfTwoOrdersHaveKinds(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	core, err := readProgram("github.com/demes-chat/demes", "..", "/internal/chat", values)
	if err != nil {
		t.Fatal(err)
	}
	said, err := core.sentences([]string{"/internal/chat/session.Notice.Line", "/internal/chat/session.Notice.Words"})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"dissent", "reordered", "dishonest", "{1} sent the members different versions of this chat"} {
		if !slices.Contains(said, want) {
			t.Errorf("no notice has %q; they have %q", want, said)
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
