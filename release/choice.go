package main

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes/internal/project"
)

// choose returns those of all that a list with commas names, or all if it is empty.
func choose[T any](all []T, list, kind string, names func(T) []string) ([]T, error) {
	wanted := strings.Fields(strings.ReplaceAll(list, ",", " "))
	if len(wanted) == 0 {
		return all, nil
	}
	var chosen []T
	var known []string
	for _, one := range all {
		known = append(known, names(one)...)
		if slices.ContainsFunc(names(one), func(name string) bool { return slices.Contains(wanted, name) }) {
			chosen = append(chosen, one)
		}
	}
	slices.Sort(known)
	for _, name := range wanted {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no %s %q; choose from %s", kind, name, strings.Join(slices.Compact(known), ", "))
		}
	}
	return chosen, nil
}

var threeNumbers = regexp.MustCompile(`^v?((0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*))$`)

// parseVersion reads a version or its tag. It takes only what every format can hold and order:
// an MSI has three numbers, up to 255.255.65535.
func parseVersion(text string) (string, error) {
	parts := threeNumbers.FindStringSubmatch(text)
	if parts == nil {
		return "", fmt.Errorf("the version %q is not three numbers, such as %s", text, project.NextVersion)
	}
	for i, bits := range []int{8, 8, 16} {
		if _, err := strconv.ParseUint(parts[2+i], 10, bits); err != nil {
			return "", fmt.Errorf("the version %s is too high for Windows' installer, which counts up to 255.255.65535", parts[1])
		}
	}
	return parts[1], nil
}
