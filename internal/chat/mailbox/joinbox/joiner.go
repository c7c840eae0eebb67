package joinbox

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/hpke"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Joiner is one attempt of a device to join by mail. The caller passes it the letters in its route's box, and posts
// Request whenever that box is read and lacks it.
type Joiner struct {
	device  ed25519.PrivateKey
	route   wire.MailRoute
	request *wire.JoinAsk
	key     hpke.PrivateKey

	waiting *wire.JoinAnswer // the newest response that says to wait
	hint    *wire.JoinAnswer // orphanedHint, once somebody has posted it
	answer  *wire.JoinAnswer
	from    demes.DeviceID

	requestAt, withdrawalAt uint64 // the numbers of the newest of each that the box has

	memo   *wire.PushMemo // the newest that the box has for the route's server
	memoAt uint64         // the number of its letter
}

// NewJoiner returns the attempt of a device. seed determines the key that decrypts the response.
func NewJoiner(device ed25519.PrivateKey, route wire.MailRoute, request *wire.JoinAsk, seed []byte) *Joiner {
	return &Joiner{device: device, route: route, request: request, key: wire.EnvelopeKey(seed)}
}

// Request returns the signed letter with the request.
func (j *Joiner) Request(now timing.Wall) []byte {
	letter := &wire.LetterBody{Chat: j.route.Scope[:], Number: max(uint64(now), j.withdrawalAt+1), Join: j.request, Ask: &wire.EnclosureAsk{Key: j.key.PublicKey().Bytes()}}
	for _, d := range j.route.Believes {
		letter.Believes = append(letter.Believes, d[:])
	}
	for _, account := range j.route.BelievesAccounts {
		letter.BelievesAccounts = append(letter.BelievesAccounts, account[:])
	}
	return wire.SealLetter(j.device, letter)
}

// Withdrawal returns the signed letter that takes the request back: a newer one that asks for nothing.
func (j *Joiner) Withdrawal(now timing.Wall) []byte {
	ask := &wire.EnclosureAsk{Key: j.key.PublicKey().Bytes()}
	return wire.SealLetter(j.device, &wire.LetterBody{Chat: j.route.Scope[:], Number: max(uint64(now), j.requestAt+1), Join: &wire.JoinAsk{}, Ask: ask})
}

// IsPosted reports whether the box has the request with all its revocations, and no later withdrawal.
func (j *Joiner) IsPosted() bool { return j.requestAt > j.withdrawalAt }

// SealGuestMemo returns the signed letter that gives the route's server a memo, or nil if the box has that. Post it after
// the request.
func (j *Joiner) SealGuestMemo(memo *wire.PushMemo, now timing.Wall) []byte {
	if bytes.Equal(wire.Marshal(memo), wire.Marshal(j.memo)) {
		return nil
	}
	sealed, err := wire.SealGuestMemo(j.device, j.route.Server, j.route.Scope, memo)
	if err != nil { // the link names no valid key
		return nil
	}
	return wire.SealLetter(j.device, &wire.LetterBody{Chat: j.route.Scope[:], Number: max(uint64(now), j.memoAt+1), GuestMemo: sealed})
}

// Step handles a letter.
func (j *Joiner) Step(raw []byte) {
	body, from, err := wire.OpenLetter(raw, j.route.Scope)
	if err != nil {
		return
	}
	key := j.key.PublicKey().Bytes()
	for _, one := range body.GetEnclosures() {
		answer := &wire.JoinAnswer{}
		decrypted := one.IsFor(key) && one.Open(j.key, answer) == nil
		switch {
		case !decrypted:
		case !j.route.Accepts(from, answer.GetCert()):
			// Any holder of the link can post this, so none of its fields is passed on.
			byLink := j.request.GetRequest() != nil && !j.request.GetReturns()
			if hint := orphanedHint(); byLink && answer.GetCode() == hint.GetCode() {
				j.hint = hint
			}
		case answer.GetState() == wire.JoinAnswer_WAITING:
			j.waiting = answer
		case j.answer.GetState() != wire.JoinAnswer_WELCOME: // an acceptance is never overwritten by a later response
			j.answer, j.from = answer, from
		}
	}
	isCurrent := len(body.GetJoin().GetRevocations()) == len(j.request.GetRevocations())
	isOwn := from == demes.DeviceID(j.device.Public().(ed25519.PublicKey))
	if isOwn && body.GetGuestMemo() != nil && body.GetNumber() > j.memoAt {
		j.memo, _ = wire.OpenGuestMemo(j.device, j.route.Server, j.route.Scope, body.GetGuestMemo()) // nil: it is posted anew
		j.memoAt = body.GetNumber()
	}
	switch {
	case !isOwn || !bytes.Equal(body.GetAsk().GetKey(), key):
	case isWithdrawal(body):
		j.withdrawalAt = max(j.withdrawalAt, body.GetNumber())
	case isCurrent:
		j.requestAt = max(j.requestAt, body.GetNumber())
	}
}

// Result returns the welcome or refusal and its sender, or nil. A refusal counts only when the box is read to its end,
// because another member may have welcomed the device.
func (j *Joiner) Result(isRead bool) (*wire.JoinAnswer, demes.DeviceID) {
	if j.answer.GetState() != wire.JoinAnswer_WELCOME && !isRead {
		return nil, demes.DeviceID{}
	}
	return j.answer, j.from
}

// Waiting returns the newest response that says to wait, or nil.
func (j *Joiner) Waiting() *wire.JoinAnswer { return cmp.Or(j.hint, j.waiting) }

// isWithdrawal reports whether a letter takes back its sender's earlier requests in the same box.
func isWithdrawal(l *wire.LetterBody) bool { return l.GetJoin() != nil && proto.Size(l.GetJoin()) == 0 }
