package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// step is a step of .ci/run that has ended.
type step struct {
	name            string
	status, seconds int
	output          string
}

// readSteps reads a line "NAME STATUS SECONDS" for each step. Its output is in NAME.log beside that file.
func readSteps(path string) (steps []step, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		var s step
		if _, err := fmt.Sscan(line, &s.name, &s.status, &s.seconds); err != nil {
			return nil, fmt.Errorf("%s: %q: %w", path, line, err)
		}
		output, _ := os.ReadFile(filepath.Join(filepath.Dir(path), s.name+".log")) // a step that never began has none
		s.output = string(output)
		steps = append(steps, s)
	}
	return steps, nil
}

// readNotes returns the lines of notes.txt beside the file of steps. They say what the run has left out.
func readNotes(stepsFile string) []string {
	text, _ := os.ReadFile(filepath.Join(filepath.Dir(stepsFile), "notes.txt")) // the file is optional
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}

// stepOf returns the step that has written a file of results: "race" for race.go.json and race-mls.go.json.
func stepOf(path string) string {
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	name, _, _ = strings.Cut(name, "-")
	return name
}

// addSteps adds each failed step as a failed test, unless one of its own tests says more.
func (r results) addSteps(steps []step, explained []string) {
	for _, s := range steps {
		if s.status != 0 && !slices.Contains(explained, s.name) {
			r.add(test{stepPackage, s.name}, failed, fmt.Sprintf("%s\nexit status %d", strings.TrimSpace(s.output), s.status))
		}
	}
}

// stepPackage stands in place of a package in the name of a failed step.
const stepPackage = "step"

// durations returns one line with the minutes and seconds of each step.
func durations(steps []step) string {
	var all []string
	for _, s := range steps {
		one := fmt.Sprintf("%s %d:%02d", s.name, s.seconds/60, s.seconds%60)
		if s.status != 0 {
			one += " FAILED"
		}
		all = append(all, one)
	}
	return "Steps: " + strings.Join(all, ", ")
}
