package transcript

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// signatureBatch is how many events wait until their signatures are checked together.
const signatureBatch = 512

// signatureQueue holds the events whose signatures are not checked yet.
type signatureQueue struct {
	events  []*demes.Event
	indexes []uint64 // of their entries
}

func (q *signatureQueue) add(index uint64, e *demes.Event) {
	q.events = append(q.events, e)
	q.indexes = append(q.indexes, index)
}

func (q *signatureQueue) checkIfFull() error {
	if len(q.events) < signatureBatch {
		return nil
	}
	return q.check()
}

// check verifies the queued signatures, and empties the queue if all are valid.
func (q *signatureQueue) check() error {
	errs, _ := wire.CheckSignatures(q.events, nil)
	for i, err := range errs {
		if err != nil {
			return fmt.Errorf("entry %d: is not what its author signed", q.indexes[i])
		}
	}
	*q = signatureQueue{}
	return nil
}
