// Tally adds up the test results of all steps of .ci/run.
//
//	go test -json ARGS... | tally progress ARGS...    shows what has ended, and fails if a requested test is missing
//	tally verdict SKIPS CONDITIONS STEPS RESULTS...   counts, and fails on a failure or on a skip that SKIPS lacks
//	tally steps STEPS RESULTS...                      the same for a part of the run, where a skip is only counted
//
// A file of results is the output of "go test -json" (*.go.json), the JSON report of Vitest
// (*.vitest.json), or that of Playwright (*.playwright.json). Its name begins with that of its step.
// STEPS lists how the steps have ended: see readSteps. The verdict includes the lines of notes.txt beside it.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
)

var errRed = errors.New("the run has failed")

func main() {
	err := run(os.Args[1:], os.Stdin, os.Stdout)
	if err == nil {
		return
	}
	if !errors.Is(err, errRed) { // the verdict's count stays the last line
		fmt.Fprintln(os.Stderr, "tally:", err)
	}
	os.Exit(1)
}

func run(args []string, in io.Reader, out io.Writer) error {
	switch {
	case len(args) > 0 && args[0] == "progress":
		ended := results{}
		if err := readGo(in, out, ended); err != nil {
			return err
		}
		return ended.checkRequested(args[1:])
	case len(args) > 3 && args[0] == "verdict":
		allowed, err := readSkips(args[1], args[2])
		if err != nil {
			return err
		}
		return judge(out, args[3], args[4:], func(skips []skip) ([]string, []problem) { return judgeSkips(skips, allowed) })
	case len(args) > 1 && args[0] == "steps":
		// Another step may run what these have skipped, and only the whole run can tell.
		return judge(out, args[1], args[2:], func([]skip) ([]string, []problem) { return nil, nil })
	}
	return errors.New("usage: tally progress ARGS… | tally verdict SKIPS CONDITIONS STEPS RESULTS… | tally steps STEPS RESULTS…")
}

// judge reads the steps and their results, and prints the verdict.
func judge(out io.Writer, stepsFile string, resultFiles []string, rule skipRule) error {
	steps, err := readSteps(stepsFile)
	if err != nil {
		return err
	}
	all := results{}
	var explained []string
	for _, path := range resultFiles {
		if all.readFile(path) {
			explained = append(explained, stepOf(path))
		}
	}
	all.addSteps(steps, explained)
	return verdict(out, all, rule, append(readNotes(stepsFile), durations(steps)))
}
