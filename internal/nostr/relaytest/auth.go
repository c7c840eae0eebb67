package relaytest

import (
	"crypto/rand"
	"slices"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// SignIn is a relay's policy on authentication (NIP-42). The zero value demands none.
type SignIn int

// The policies. Each applies to posting and to reading.
const (
	AnyKey      SignIn = iota + 1 // any key will do, and only the first counts, as in strfry
	AuthorsKey                    // an event's author must be the key that has authenticated last
	MembersOnly                   // no key will do
)

// Signers returns the public keys that clients have tried to authenticate with, in order.
func (r *Relay) Signers() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.signers)
}

// checkSigner returns why the client may not post as author, or may not read if author is "". It returns "" if the
// client may. It sends the challenge when that is first needed.
func (s *session) checkSigner(author string) string {
	policy := s.relay.faults.SignIn
	if policy != 0 && s.challenge == "" {
		s.challenge = rand.Text()
		s.send("AUTH", s.challenge)
	}
	switch {
	case policy != 0 && s.signer == "":
		return "auth-required: who are you?"
	case policy == AuthorsKey && author != "" && author != s.signer:
		return "restricted: post your own events"
	}
	return ""
}

// authenticate handles the client's response e to the challenge. signed is set if the signature of e is valid.
func (s *session) authenticate(e *nip01.Event, signed bool) {
	r := s.relay
	r.signers = append(r.signers, e.Author)
	answersChallenge := e.Tag("challenge") == s.challenge && e.Tag("relay") == r.URL
	reason := ""
	switch {
	case !signed || e.Kind != nip01.KindAuth || !answersChallenge:
		reason = "error: failed to authenticate"
	case r.faults.SignIn == MembersOnly:
		reason = "restricted: members only"
	case r.faults.SignIn == AnyKey && s.signer != "":
		reason = "error: already authenticated"
	default:
		s.signer = e.Author
	}
	s.send("OK", e.ID, reason == "", reason)
}
