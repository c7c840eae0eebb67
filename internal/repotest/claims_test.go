package repotest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

const (
	securityPage = "spec/security.md" // docs/security.md is its short form
	// untested stands in place of a claim's tests, before the reason.
	untested = "no test; "
)

var (
	securityAnchor = regexp.MustCompile(`\(\.\./spec/security\.md#([a-z0-9-]+)\)`)
	// pageTest is a test of the page: its file, and words of its name or of one of its steps.
	pageTest = regexp.MustCompile("`(web/[^`: ]+): ([^`]+)`")
)

// TestEveryClaimNamesItsTests checks that each claim names tests that exist or says why it has
// none, and that each heading of securityPage has claims or is said to make none.
func TestEveryClaimNamesItsTests(t *testing.T) {
	t.Chdir(root)
	text, err := os.ReadFile(testsPage)
	if err != nil {
		t.Fatal(err)
	}
	number := 0
	index, covered, heading := readTests(t), map[string]bool{}, ""
	cover := func(line string) {
		for _, m := range securityAnchor.FindAllStringSubmatch(line, -1) {
			covered[m[1]] = true
		}
	}
	for line := range strings.Lines(string(text)) {
		number++
		switch {
		case strings.HasPrefix(line, "#"):
			heading = line
		case strings.HasPrefix(line, "No claim of their own"):
			cover(line)
		case strings.HasPrefix(line, "- "):
			cover(heading)
			_, tests := splitRow(line)
			checkClaim(t, index, number, tests)
		}
	}
	for _, section := range anchors(t, securityPage)[1:] { // the first is the title
		if !covered[section] {
			t.Errorf("%s has no claims for %s#%s", testsPage, securityPage, section)
		}
	}
}

func checkClaim(t *testing.T, index testIndex, line int, tests string) {
	t.Helper()
	if strings.HasPrefix(tests, untested) {
		return
	}
	onPage := pageTest.FindAllStringSubmatch(tests, -1)
	for _, m := range onPage {
		if source, err := os.ReadFile(m[1]); err != nil || !strings.Contains(string(source), m[2]) {
			t.Errorf("%s:%d: there is no %q in %s", testsPage, line, m[2], m[1])
		}
	}
	if rest := pageTest.ReplaceAllString(tests, ""); len(onPage) == 0 || strings.Contains(rest, "`") {
		for _, named := range readNamedTests(t, line, rest) {
			index.check(t, line, named)
		}
	}
}
