package mailbox

import "github.com/demes-chat/demes/internal/chat/mailbox/joinbox"

// storedJoinBoxes names an embedded field of storedState.
type storedJoinBoxes = joinbox.Stored

// storedState refers to what each part keeps across a restart. It is stored as one JSON object, under the names of
// their fields. So a name must be unique among the parts, and never changes.
type storedState struct {
	*storedSignals
	*numbering
	*obligations
	*storedBoxes
	*storedReaders
	*storedBacklog
	*storedRequest
	*storedCatchUp
	*storedJoinBoxes
	*storedSides
	*storedCopyCheck
	*storedAnswers
	*storedRepeater
	*storedWriter

	HasInventory bool // always true; see legacyState
}

// state returns the stored state, to encode or to decode it.
func (m *Mailbox) state() *storedState {
	return &storedState{
		storedSignals:   &m.signals.stored,
		numbering:       m.numbering,
		obligations:     m.obligations,
		storedBoxes:     &m.boxes.stored,
		storedReaders:   &m.readers.stored,
		storedBacklog:   &m.backlog.stored,
		storedRequest:   &m.requester.stored,
		storedCatchUp:   &m.catchUp.stored,
		storedJoinBoxes: &m.storedJoinBoxes,
		storedSides:     &m.sides.stored,
		storedCopyCheck: &m.copyCheck.stored,
		storedAnswers:   &m.answers.stored,
		storedRepeater:  &m.repeater.stored,
		storedWriter:    &m.writer.stored,
		HasInventory:    true,
	}
}

// reset makes each part forget a membership that has ended: all that it has stored, and what letters have told it.
// The consent, the timers and the queued farewell remain.
func (m *Mailbox) reset() {
	m.signals.reset()
	m.numbering.reset()
	m.obligations.reset()
	m.rejoins.reset()
	m.boxes.reset()
	m.readers.reset()
	m.backlog.reset()
	m.requester.reset()
	m.catchUp.reset()
	m.joinBoxes.Reset()
	m.sides.reset()
	m.copyCheck.reset()
	m.answers.reset()
	m.repeater.reset()
	m.writer.reset()
	m.inbox.reset()
}
