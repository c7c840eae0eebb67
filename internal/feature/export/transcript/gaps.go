package transcript

import (
	"cmp"
	"fmt"
)

// A file says what it lacks. None of that is proven.

// Unsettled counts what the file's maker had, and could not prove: it had no place in the order.
type Unsettled struct {
	Messages int `json:"messages"`
	Changes  int `json:"changes"` // edits, deletions, reactions, votes and the like
}

// Absent is a member whose signature a signed file lacks.
type Absent struct {
	Name string `json:"name"`
	Why  Reason `json:"why"`
}

// Reason says why somebody did not sign.
type Reason string

// The reasons.
const (
	Offline   Reason = "offline"
	CameLater Reason = "came_later"
	NoAnswer  Reason = "no_answer"
)

var reasons = map[Reason]string{Offline: "they were not online", CameLater: "the file begins before they joined"}

// AddUnsigned records that a member did not sign the file, which then needs the full format.
func (h *Header) AddUnsigned(name string, why Reason) {
	h.Format = max(h.Format, formatFull)
	h.Unsigned = append(h.Unsigned, Absent{name, why})
}

// Gaps returns a line for each thing that the file lacks.
func (h *Header) Gaps() (lines []string) {
	if u := h.Unsettled; h.Format >= formatStated && u.Messages == 0 && u.Changes != 0 {
		lines = append(lines, fmt.Sprintf("Not proven: edits, votes and other changes that have no place in the chat's order yet: %d.", u.Changes))
	} else if u != (Unsettled{}) {
		lines = append(lines, fmt.Sprintf("This file leaves out what has no place in the chat's order yet, and so cannot be proven. Messages: %d. Edits, votes and other changes: %d.", u.Messages, u.Changes))
	}
	if h.Beyond != 0 {
		lines = append(lines, fmt.Sprintf("These messages have changed since, too much later for one file to prove it. Edits, votes and reactions that it lacks: %d.", h.Beyond))
	}
	for _, who := range h.Unsigned {
		lines = append(lines, fmt.Sprintf("%s did not sign: %s.", who.Name, cmp.Or(reasons[who.Why], "their device did not confirm these messages")))
	}
	return lines
}

// Lacks is what the maker of a file tells its user, who then need not read the file again.
type Lacks struct {
	Gaps         []string `json:"gaps,omitempty"`
	HasUnsettled bool     `json:"has_unsettled,omitempty"` // a later export can prove more
}

// Lacks returns what a file lacks, once it is written.
func (m *Transcript) Lacks() Lacks {
	return Lacks{Gaps: m.Gaps(), HasUnsettled: m.Unsettled != (Unsettled{}) || m.NotProven().Unsettled > 0}
}
