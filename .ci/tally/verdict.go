package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// verdict prints the skipped tests, the problems and the count. It returns errRed if there is a problem.
func verdict(out io.Writer, all results, allowed []allowance) error {
	count, covered := map[outcome]int{}, make([][]test, len(allowed))
	var problems []string
	for _, t := range all.counted() {
		r := all[t]
		count[r.outcome]++
		switch r.outcome {
		case failed:
			problems = append(problems, fmt.Sprintf("FAILED: %s", t))
		case skipped:
			if i := slices.IndexFunc(allowed, func(a allowance) bool { return a.covers(t, r.said) }); i >= 0 {
				covered[i] = append(covered[i], t)
			} else {
				problems = append(problems, fmt.Sprintf("SKIPPED, and not on the list: %s: %s", t, r.said))
			}
		}
	}
	for i, a := range allowed {
		if len(covered[i]) == 0 {
			problems = append(problems, "ON THE LIST, and not skipped: "+a.pattern)
			continue
		}
		fmt.Fprintf(out, "Skipped: %s\n", a.reason)
		for _, t := range covered[i] {
			fmt.Fprintf(out, "    %s\n", t)
		}
	}
	for _, problem := range problems {
		fmt.Fprintln(out, problem)
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", count[passed], count[failed], count[skipped])
	if len(problems) > 0 {
		return errRed
	}
	return nil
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
