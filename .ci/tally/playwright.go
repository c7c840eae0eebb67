package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// playwrightSuite is a file or a group of tests in Playwright's JSON report.
type playwrightSuite struct {
	Suites []playwrightSuite
	Specs  []struct {
		Title, File string
		Tests       []struct { // one for each browser
			ProjectName, Status string
			Results             []playwrightResult
		}
	}
}

type playwrightResult struct {
	Errors      []struct{ Message string }
	Annotations []struct{ Type, Description string } // the reason for a skip, or the last step
}

func readPlaywright(in io.Reader, r results) error {
	var report struct {
		playwrightSuite
		playwrightResult // errors outside the tests, as of a file that does not load
	}
	if err := json.NewDecoder(in).Decode(&report); err != nil {
		return err
	}
	if len(report.Errors) > 0 {
		r.add(test{pkg: "web/e2e"}, failed, explain(report.playwrightResult))
	}
	report.addTo(r)
	return nil
}

func (s playwrightSuite) addTo(r results) {
	for _, inner := range s.Suites {
		inner.addTo(r)
	}
	for _, spec := range s.Specs {
		for _, one := range spec.Tests {
			name := fmt.Sprintf("%s [%s]", spec.Title, one.ProjectName)
			ended := cmp.Or(map[string]outcome{"expected": passed, "skipped": skipped}[one.Status], failed)
			r.add(test{"web/e2e/tests/" + spec.File, name}, ended, explain(one.Results...))
		}
	}
}

var (
	placeInTest   = regexp.MustCompile(`/e2e/tests/([^\s:]+:\d+)`)
	sourceOrStack = regexp.MustCompile(`\n(?: +at |[ >]+\d+ \|)`)
)

// explain returns a line for each error and annotation. An error begins with its innermost place in a test.
func explain(runs ...playwrightResult) string {
	var lines []string
	for _, run := range runs {
		for _, e := range run.Errors {
			message := colours.ReplaceAllString(e.Message, "")
			line := sourceOrStack.Split(message, 2)[0]
			if place := placeInTest.FindStringSubmatch(message); place != nil {
				line = place[1] + " " + line
			}
			lines = append(lines, shorten(line))
		}
		for _, a := range run.Annotations {
			lines = append(lines, a.Type+": "+a.Description)
		}
	}
	return strings.Join(lines, "\n")
}
