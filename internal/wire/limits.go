package wire

import "github.com/demes-chat/demes"

// Limits on network messages. Each limits the memory that one peer can make this node
// use (spec/wire.md#limits).
const (
	// MaxFrame limits one frame. A commit with demes.MaxLargeCommitPayload fits, also behind a batch.
	MaxFrame = 2 << 20
	// MaxQueue limits the frames that wait for one connected device. A peer that does not
	// read loses frames, and asks for them again later.
	MaxQueue = 8 << 20
	// MaxBeat limits one heartbeat. The hosts of 1,700 chats fit.
	MaxBeat = 256 << 10
	// MaxAccountFile limits a sealed account file at a server, so that it fits a JoinAsk.
	MaxAccountFile = 60 << 10
	// MaxJoinAsk and MaxJoinAnswer limit the messages of the join protocol.
	MaxJoinAsk    = 64 << 10
	MaxJoinAnswer = 6 << 20
	// NoEnd, in Unix ms, is the end of join requests that need no invite. Other rules decide
	// who may join without one, and a date would shut out a device whose clock is slow.
	NoEnd = 253_402_300_799_000
	// MaxSealing is the most that an event adds to its plaintext: body, signature,
	// encryption and padding.
	MaxSealing = demes.MaxEventBody + 4<<10
	// MaxRestriction is the most that a restricted payload adds to its MLS message: a key for mls.MaxCover nodes.
	MaxRestriction = 120 << 10
	// MaxBatch is the size of the parts in which the settled log is sent.
	MaxBatch = 256 << 10

	// MaxLacksExceptions is how many ranges of Positions.Except count.
	MaxLacksExceptions = 7
	// MaxAddresses limits the addresses of one device.
	MaxAddresses = 16
)

// Target is where to send a request of the join protocol.
type Target struct {
	Address string
	Device  []byte // the device expected there, 32 bytes; empty: any

	Addresses []string // instead of Address: several of Device, of which the first to connect is used
}

// BrowserMayAsk reports whether a browser sends a request of the join protocol over a link. A server relays only between
// members, so that is a request to a server, or a join request to a device that is already connected.
func BrowserMayAsk(to Target, raw []byte) bool {
	ask := &JoinAsk{}
	if Unmarshal(raw, ask) != nil {
		return false
	}
	isForServer := ask.GetServe() != nil || ask.GetAccountFile() != nil || len(ask.GetHoldings()) > 0
	needsNoDial := to.Address == "" && len(to.Addresses) == 0
	return isForServer || ask.GetRequest() != nil && needsNoDial
}

// PunchRequestMs is how long a request for a hole punch is answered. It exceeds the longest interval at which an awake
// device reads the DHT.
const PunchRequestMs = 6 * 60_000
