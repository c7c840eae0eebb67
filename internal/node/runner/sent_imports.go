package runner

import (
	"github.com/demes-chat/demes"
)

// importChecks is how many messages sentImports inspects in one call, since the chat is blocked meanwhile.
const importChecks = 500

// sentImports finds the messages that share an import among a chat's messages with files. It inspects each of them
// once. Only the chat's goroutine uses it.
type sentImports struct {
	unchecked  map[demes.EventID]bool
	candidates map[demes.EventID]bool // they share an import, or were unknown when they were inspected
}

func newSentImports() sentImports {
	return sentImports{unchecked: map[demes.EventID]bool{}, candidates: map[demes.EventID]bool{}}
}

// update records that the files of a message have changed.
func (s sentImports) update(event demes.EventID, files []sentFile) {
	delete(s.unchecked, event)
	delete(s.candidates, event)
	if len(files) == 1 {
		s.unchecked[event] = true
	}
}

// list returns the messages that share an import. find looks up a message. If isComplete is false, messages are
// left to inspect, and the caller must call again.
func (s sentImports) list(find func(demes.EventID) (demes.MessageView, bool, error)) (shared []demes.MessageView, isComplete bool, err error) {
	checks := 0
	for event := range s.unchecked {
		if checks == importChecks {
			break
		}
		checks++
		delete(s.unchecked, event)
		s.candidates[event] = true
	}
	for event := range s.candidates {
		v, known, err := find(event)
		switch {
		case err != nil:
			return nil, false, err
		case !known || len(v.Files) == 0: // it may become readable
		case v.Files[0].Type != demes.ImportType:
			delete(s.candidates, event)
		case v.State != demes.StateFailed:
			shared = append(shared, v)
		}
	}
	return shared, len(s.unchecked) == 0, nil
}
