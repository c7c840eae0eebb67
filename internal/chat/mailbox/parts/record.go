package parts

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// maxFileParts is how many letters the largest file takes.
	maxFileParts = demes.MaxMailedInParts / chunks.Size
	// crossingTime is how long after a part was posted a request counts as having crossed it, in ms.
	crossingTime = 60_000
)

// fileRecord is what the mailbox has carried about one file. All times are numbers of letters.
type fileRecord struct {
	partRecord              // of the first part, where earlier releases stored it
	Rest       []partRecord `json:",omitempty"` // of the other parts, as far as anything is known

	Confirmed timing.Wall `json:",omitempty"` // the value of lastPrompt for which this device owes no receipt
	Queried   timing.Wall `json:",omitempty"` // the author's newest request for receipts
	Asked     timing.Wall `json:",omitempty"` // this device's last request: for the file or, as its author, for receipts
	Asks      int         `json:",omitempty"` // its requests since a part last arrived

	Requests  map[demes.DeviceID]fileRequest `json:",omitempty"`
	ReceiptAt timing.Wall                    `json:",omitempty"` // this device's last receipt
	Querying  bool                           `json:",omitempty"` // the holders repeat their receipts until this device posts its own
}

// partRecord is what the mailbox has carried about one part of a file.
type partRecord struct {
	Posted    timing.Wall `json:",omitempty"` // the newest letter that has the part
	Requested timing.Wall `json:",omitempty"` // the newest request by another device
	Requester string      `json:",omitempty"` // that device
}

// isRequested reports whether a request for the part has no response yet.
func (p partRecord) isRequested() bool { return p.Requested > p.Posted+crossingTime }

// isAwaited reports whether some device has requested parts of the file, and may still lack them.
func (r fileRecord) isAwaited() bool {
	isOpen, _ := r.openRequests()
	return isOpen || slices.ContainsFunc(r.parts(), partRecord.isRequested)
}

// parts returns a copy of the records of all parts that a file can have.
func (r fileRecord) parts() []partRecord {
	all := make([]partRecord, maxFileParts)
	all[0] = r.partRecord
	copy(all[1:], r.Rest)
	return all
}

// editPart returns a part's record for modification, and creates it if needed.
func (r *fileRecord) editPart(index int) *partRecord {
	if index == 0 {
		return &r.partRecord
	}
	for len(r.Rest) < index {
		r.Rest = append(r.Rest, partRecord{})
	}
	return &r.Rest[index-1]
}

// lastPrompt returns the newest letter that calls for a receipt: it has a part of the file, or requests one.
func (r fileRecord) lastPrompt() timing.Wall {
	number := r.Queried
	for _, p := range r.parts() {
		number = max(number, p.Posted)
	}
	return number
}

// recordRequest records that a device wants the parts in a bit mask, and reports whether that is news.
func (r *fileRecord) recordRequest(from demes.DeviceID, number timing.Wall, wanted uint32) (isNew bool) {
	for i, old := range r.parts() {
		if wanted&(1<<i) != 0 && number > old.Requested {
			p := r.editPart(i)
			p.Requested, p.Requester = number, from.String()
			isNew = true
		}
	}
	return isNew
}

// forgetLetters resets what was posted and what this device has requested, after the relays have lost it.
func (r *fileRecord) forgetLetters() {
	r.Asked, r.ReceiptAt = 0, 0
	for i := range 1 + len(r.Rest) {
		r.editPart(i).Posted = 0
	}
}
