package joinbox

import (
	"cmp"
	"crypto/ed25519"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxGuests bounds, for one chat, both the open join requests from relays and the responses other than welcomes
	// that are posted.
	maxGuests = 256
	// maxRequestsPerGuest bounds the open requests of one device, each of which is for another link.
	maxRequestsPerGuest = 8
	// maxResponses bounds the remembered responses of other devices. Beyond it, a request may be answered twice.
	maxResponses = 8 * maxGuests
)

// Inbox holds the join requests and the responses that were read from some boxes. It is not persisted.
type Inbox struct {
	Scope demes.ChatID // what its letters name as their chat
	Self  demes.DeviceID

	open      map[demes.DeviceID]*Guest // the newest request of each device
	responses map[response]heldResponse
	ownPosts  int // how many of the responses are this device's
}

// response identifies a response that the relays hold.
type response struct {
	key   demes.Hash // of the key in the request
	from  demes.DeviceID
	final bool // a welcome or a refusal
}

// heldResponse describes the newest copy of a response.
type heldResponse struct {
	covers uint64 // the number of the newest request that it answers
	until  timing.Wall
}

// Guest is an open request.
type Guest struct {
	Device demes.DeviceID
	Letter *wire.LetterBody
	Box    demes.Hash // the secret under which it was posted

	attempts   int         // submissions to the chat since its state last changed
	retryAt    timing.Mono // of the next submission
	yieldUntil timing.Mono // until then, another member that is online may welcome the device
	isPosting  func() bool // whether its response still waits for a relay; nil: there is none
	fallback   *Guest      // the request to try if this one ends without a membership, or nil
}

// Add records a join request, or a response to one, that was posted under a secret at some time.
func (in *Inbox) Add(raw []byte, box demes.Hash, postedAt timing.Wall) {
	body, from, err := wire.OpenLetter(raw, in.Scope)
	if err != nil {
		return
	}
	hasReplyKey := len(body.GetAsk().GetKey()) == wire.EnvelopeKeyBytes
	hasRoom := in.open[from] != nil || len(in.open) < maxGuests
	switch {
	case body.GetJoin() == nil || !hasReplyKey || len(raw) > wire.MaxJoinAsk:
		in.addResponse(body, from, postedAt)
	case from != in.Self && hasRoom:
		in.put(withRequest(in.open[from], &Guest{Device: from, Letter: body, Box: box}))
	}
}

func (in *Inbox) put(one *Guest) {
	if in.open == nil {
		in.open = map[demes.DeviceID]*Guest{}
	}
	in.open[one.Device] = one
}

// withRequest adds a request to those of a device, and returns the newest. A device repeats its request for each link
// that it has opened, so the newest may be that of a dead link. Its fallbacks are the newest of each other box.
func withRequest(newest, added *Guest) *Guest {
	all := []*Guest{added}
	for one := newest; one != nil; one = one.fallback {
		switch {
		case one.Box != added.Box:
			all = append(all, one)
		case one.Letter.GetNumber() >= added.Letter.GetNumber():
			return newest
		}
	}
	slices.SortStableFunc(all, byNumber)
	var head *Guest
	for _, one := range all[max(0, len(all)-maxRequestsPerGuest):] {
		one.fallback = head
		head = one
	}
	return head
}

func byNumber(a, b *Guest) int { return cmp.Compare(a.Letter.GetNumber(), b.Letter.GetNumber()) }

// addResponse records that the relays hold a letter with a response.
func (in *Inbox) addResponse(body *wire.LetterBody, from demes.DeviceID, postedAt timing.Wall) {
	if len(body.GetEnclosures()) == 0 || from != in.Self && len(in.responses) >= maxResponses {
		return
	}
	if in.responses == nil {
		in.responses = map[response]heldResponse{}
	}
	r := response{wire.HashOf(body.GetEnclosures()[0].GetKeyHash()), from, !body.GetMore()}
	held, exists := in.responses[r]
	if from == in.Self && !exists {
		in.ownPosts++
	}
	in.responses[r] = heldResponse{max(held.covers, body.GetNumber()), max(held.until, postedAt+session.LetterTTL)}
}

// AnsweredUntil returns until when the relays hold a response to a request from one of the given devices, or 0. final
// selects between final responses and those that tell the joiner to wait.
func (in *Inbox) AnsweredUntil(one *Guest, by []demes.DeviceID, final bool) (until timing.Wall) {
	key := demes.Sum(one.Letter.GetAsk().GetKey())
	for _, from := range by {
		if held := in.responses[response{key, from, final}]; held.covers >= one.Letter.GetNumber() {
			until = max(until, held.until)
		}
	}
	return until
}

// Open returns the open requests, oldest first.
func (in *Inbox) Open() (all []*Guest) {
	for _, d := range demes.SortedDevices(in.open) {
		all = append(all, in.open[d])
	}
	slices.SortStableFunc(all, byNumber)
	return all
}

// Response is the answer to a request, as two signed letters.
type Response struct {
	Whole []byte // for the guest's annex
	Label []byte // for the box of the request, where it tells the members and the server that the guest is answered
}

// Seal returns the response with a reply that is encrypted to the request's key. It returns false if that key cannot
// be used.
func (one *Guest) Seal(key ed25519.PrivateKey, reply *wire.JoinAnswer) (Response, bool) {
	sealed, err := wire.Enclose(one.Letter.GetAsk().GetKey(), reply)
	if err != nil {
		return Response{}, false
	}
	isWaiting := reply.GetState() == wire.JoinAnswer_WAITING
	letterWith := func(x *wire.Enclosure) []byte {
		return wire.SealLetter(key, &wire.LetterBody{Chat: one.Letter.GetChat(), Number: one.Letter.GetNumber(), More: isWaiting, Enclosures: []*wire.Enclosure{x}})
	}
	return Response{Whole: letterWith(sealed), Label: letterWith(sealed.Label())}, true
}
