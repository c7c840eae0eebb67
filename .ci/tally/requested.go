package main

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// checkRequested compares the results with the arguments of "go test", which itself passes when it has
// nothing to run. Some test must have run, and each alternative of -run must match a test.
func (r results) checkRequested(args []string) error {
	if i := slices.Index(args, "-run"); i >= 0 && i+1 < len(args) {
		for _, pattern := range alternatives(args[i+1]) {
			wanted, err := regexp.Compile(pattern)
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(slices.Collect(maps.Keys(r)), func(t test) bool { return wanted.MatchString(t.name) }) {
				return fmt.Errorf("no test matches %s", pattern)
			}
		}
	}
	for _, t := range r.counted() {
		if r[t].outcome != skipped {
			return nil
		}
	}
	return errors.New("no test has run")
}

var innermostGroup = regexp.MustCompile(`\(([^()]*)\)`)

// alternatives expands a pattern such as ^Test(A|B)$ into ^TestA$ and ^TestB$, sorted. Its groups must have no quantifier.
func alternatives(pattern string) (all []string) {
	group := innermostGroup.FindStringSubmatchIndex(pattern)
	if group == nil {
		return slices.Sorted(strings.SplitSeq(pattern, "|"))
	}
	for choice := range strings.SplitSeq(pattern[group[2]:group[3]], "|") {
		all = append(all, alternatives(pattern[:group[0]]+choice+pattern[group[1]:])...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
