package main

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The verdict has at most so many lines of so many characters: often only the end of a run's output is shown.
const (
	maxLines      = 22
	maxLineLength = 300
)

// problem is a reason for the run to fail.
type problem struct {
	title  string
	output string
	atEnd  bool // whether the last lines of output explain it, rather than the first
}

// skip is a test that no step has run.
type skip struct {
	test   test
	output string
}

// A skipRule returns lines about the skips that are right, and a problem for each that is not.
type skipRule func([]skip) ([]string, []problem)

// judgeSkips wants an entry of the list for each skip, and a skip for each entry.
func judgeSkips(skips []skip, allowed []allowedSkip) (lines []string, problems []problem) {
	covered := make([]int, len(allowed))
	for _, s := range skips {
		if i := slices.IndexFunc(allowed, func(a allowedSkip) bool { return a.covers(s.test, s.output) }); i >= 0 {
			covered[i]++
		} else {
			problems = append(problems, problem{title: fmt.Sprintf("SKIPPED, and not on the list: %s: %s", s.test, s.output)})
		}
	}
	for i, a := range allowed {
		if covered[i] == 0 {
			problems = append(problems, problem{title: "ON THE LIST, and not skipped: " + a.pattern})
		} else {
			lines = append(lines, fmt.Sprintf("Skipped %d: %s", covered[i], a.reason))
		}
	}
	return lines, problems
}

// verdict prints the skips, the problems, the summary and the count. It returns errRed if there is a problem.
func verdict(out io.Writer, all results, rule skipRule, summary []string) error {
	count := map[outcome]int{}
	var failedSteps, failedTests []problem
	var unrun []skip
	for _, t := range all.counted() {
		r := all[t]
		count[r.outcome]++
		switch {
		case r.outcome == failed && t.pkg == stepPackage:
			failedSteps = append(failedSteps, problem{fmt.Sprintf("FAILED: %s", t), r.output, true})
		case r.outcome == failed:
			failedTests = append(failedTests, problem{fmt.Sprintf("FAILED: %s", t), r.output, false})
		case r.outcome == skipped:
			unrun = append(unrun, skip{t, r.output})
		}
	}
	failures := append(failedSteps, failedTests...) // what a linter or the compiler says often explains the rest
	lines, skips := rule(unrun)
	end := append(summary, fmt.Sprintf("%d passed, %d failed, %d skipped", count[passed], count[failed], count[skipped]))
	room := max(maxLines-len(lines)-len(end), 2)
	// A step that fails early leaves many tests unrun, so the failures get their room first.
	forFailures := describe(failures, room-min(len(skips), room/4))
	lines = slices.Concat(lines, forFailures, describe(skips, max(room-len(forFailures), 1)), end)
	fmt.Fprintln(out, strings.Join(lines, "\n"))
	if len(failures)+len(skips) > 0 {
		return errRed
	}
	return nil
}

// describe returns at most room lines about problems, and gives each the same share.
func describe(problems []problem, room int) (lines []string) {
	if len(problems) > room {
		return append(describe(problems[:room-1], room-1), fmt.Sprintf("and %d more, such as %s", len(problems)-room+1, shorten(problems[room-1].title)))
	}
	for _, p := range problems {
		lines = append(lines, p.lines(room/len(problems))...)
	}
	return lines
}

// lines returns the title and as much of the explanation as fits. In one line, they share it.
func (p problem) lines(room int) []string {
	var said []string
	for line := range strings.Lines(p.output) {
		line = shorten(line)
		if line != "" {
			said = append(said, "    "+line)
		}
	}
	keep := min(len(said), max(room-1, 2))
	if p.atEnd {
		said = said[len(said)-keep:]
	}
	lines := append([]string{shorten(p.title)}, said[:keep]...)
	if len(lines) > room {
		lines = append(lines[:room-1], shorten(strings.Join(lines[room-1:], " ")))
	}
	return lines
}

var colours = regexp.MustCompile(`\x1b\[[\d;]*m`)

// shorten returns a text as one short line without colours.
func shorten(text string) string {
	line := []rune(strings.Join(strings.Fields(colours.ReplaceAllString(text, "")), " "))
	if len(line) > maxLineLength {
		return string(line[:maxLineLength-1]) + "…"
	}
	return string(line)
}

// counted lists the tests in order, without those that only sum up their subtests: a parent
// passes even if all its subtests are skipped, and fails with each of them.
func (r results) counted() []test {
	own := maps.Clone(r)
	for t, child := range r {
		for parent := t; parent.name != ""; {
			parent.name = parent.name[:max(strings.LastIndex(parent.name, "/"), 0)]
			if o := r[parent].outcome; o == passed || o == failed && child.outcome == failed {
				delete(own, parent)
			}
		}
	}
	return slices.SortedFunc(maps.Keys(own), func(a, b test) int { return strings.Compare(a.String(), b.String()) })
}
