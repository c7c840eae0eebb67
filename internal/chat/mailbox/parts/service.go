package parts

import (
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// A device that has asked for a file or a receipt is served until it names that file in holds
// (spec/mail.md#answers).

// fileRequest is the newest request of one device about one file.
type fileRequest struct {
	At      timing.Wall // the number of its letter
	Parts   uint32      `json:",omitempty"` // a bit mask of the parts that it still waits for
	Receipt bool        `json:",omitempty"` // it still waits for a receipt
}

// beginService records a request, and renews its device's budget. It ignores a letter that is read again.
func (m *Planner) beginService(id demes.Hash, from demes.DeviceID, request fileRequest) {
	r := m.edit(id)
	if request.At <= r.Requests[from].At {
		return
	}
	if r.Requests == nil {
		r.Requests = map[demes.DeviceID]fileRequest{}
	}
	r.Requests[from] = request
	delete(m.stored.Spent, from)
}

// endService closes a device's request from before a time. A tombstone remains, against replays.
func (r fileRecord) endService(d demes.DeviceID, before timing.Wall) {
	if request, exists := r.Requests[d]; exists && request.At < before {
		r.Requests[d] = fileRequest{At: request.At}
	}
}

// chargeServices charges a new copy of a part, whoever has posted it, to the devices that wait for it.
func (m *Planner) chargeServices(r *fileRecord, index, size int) {
	for d := range r.Requests {
		if !m.awaitsPart(*r, d, index) {
			continue
		}
		if m.stored.Spent == nil {
			m.stored.Spent = map[demes.DeviceID]int{}
		}
		m.stored.Spent[d] += size
	}
}

// awaitsPart reports whether a device has an open request for a part, and budget left.
func (m *Planner) awaitsPart(r fileRecord, d demes.DeviceID, index int) bool {
	return r.Requests[d].Parts&(1<<index) != 0 && m.stored.Spent[d] < session.ServiceBudget
}

// openRequests reports whether some device waits for parts of the file, and whether one waits for a receipt.
func (r fileRecord) openRequests() (forParts, forReceipt bool) {
	for _, request := range r.Requests {
		forParts = forParts || request.Parts != 0
		forReceipt = forReceipt || request.Receipt
	}
	return forParts, forReceipt
}

// isRunningOut reports whether this device should replace a letter that was posted at some time.
func (m *Planner) isRunningOut(posted timing.Wall) bool {
	return posted+session.LetterTTL <= inventory.Horizon(m.self, m.wall)
}

// expireServices deletes the requests that have timed out, and the budgets of devices without any.
func (m *Planner) expireServices() {
	oldest, askers := m.wall-session.ServiceTimeout, map[demes.DeviceID]bool{}
	for _, r := range m.stored.Files {
		maps.DeleteFunc(r.Requests, func(_ demes.DeviceID, request fileRequest) bool { return request.At <= oldest })
		for d := range r.Requests {
			askers[d] = true
		}
	}
	maps.DeleteFunc(m.stored.Spent, func(d demes.DeviceID, _ int) bool { return !askers[d] })
}

// verifyAskers closes the requests about some files whose devices are out, or have said farewell. It returns false if
// that has outdated the agenda, or the chat did not respond.
func (m *Planner) verifyAskers(ids ...demes.Hash) (isUnchanged bool) {
	askers := map[demes.DeviceID]bool{}
	for _, id := range ids {
		for d, request := range m.get(id).Requests {
			if request.Parts != 0 || request.Receipt {
				askers[d] = true
			}
		}
	}
	if len(askers) == 0 {
		return true
	}
	found := m.LookUp(nil, demes.SortedDevices(askers))
	if found == nil {
		return false
	}
	for _, d := range found.Unserved {
		for _, r := range m.stored.Files {
			r.endService(d, r.Requests[d].At+1)
		}
		m.reviewAt = m.mono + 1
	}
	return len(found.Unserved) == 0
}
