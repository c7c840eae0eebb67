package parts

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// maxFileAge is for how long after its message a file is posted unrequested, and is requested by later members, in ms.
const maxFileAge = 30 * day

// Lookup is the chat's answer to Config.LookUp.
type Lookup struct {
	Origins  map[demes.Hash]Origin
	Unserved []demes.DeviceID // the askers that are out, or have said farewell
}

// Origin is what the chat says about the message of a file.
type Origin struct {
	IsListed   bool // the message is readable and has the file: it is not deleted, expired or void
	IsOut      bool // a relay has the message. Or none is to get it, and another device has it or a guest gets it with the history
	HasReduced bool // a reduced copy travels in the file's place
	IsImport   bool
	IsHistory  bool // the message is older than this device's membership
	SentAt     timing.Wall
	Size       int64
	Original   demes.Hash                // the photo of which the file is the reduced copy, or else the file itself
	Audience   map[demes.DeviceID]Reader // only for a message of this account
	Readers    map[demes.DeviceID]Reader // the same, only for a message of this device
}

// Reader is a device that may read the message of a file.
type Reader struct {
	Joined    timing.Wall // 0 if it was a member when the message settled
	ReadsMail bool
	Person    []demes.DeviceID // all devices of its person; nil unless that person counts for the message's ticks
}

// isRecent reports whether a message is younger than maxFileAge.
func (m *Planner) isRecent(o Origin) bool { return m.wall-o.SentAt < maxFileAge }

// isWanted reports whether this device requests a file if it lacks it. A newcomer does not fetch years of photos.
func (m *Planner) isWanted(o Origin) bool { return m.isRecent(o) || o.IsImport || !o.IsHistory }

// ForgetReaders drops the cached readers of this account's files. Call it when the members or their letters may have
// changed those.
func (m *Planner) ForgetReaders() {
	for id, o := range m.origins {
		if o.Audience != nil {
			delete(m.origins, id)
		}
	}
}

// loadOrigins looks up the messages of the files that this device may have to post or request, unless they are cached.
// It returns false if the chat did not respond.
func (m *Planner) loadOrigins(files ...File) bool {
	files = slices.DeleteFunc(slices.Clone(files), func(f File) bool {
		o, isCached := m.origins[f.ID]
		isFinal := isCached && (o.IsOut || o.IsListed && !m.isRecent(o))
		isInvolved := !f.Here || f.MayBeOwn || m.get(f.ID).isAwaited()
		return isFinal || !isInvolved
	})
	if len(files) == 0 {
		return true
	}
	found := m.LookUp(files, nil)
	if found == nil {
		return false
	}
	for id, o := range found.Origins {
		m.origins[id] = o
	}
	return true
}
