package wire

import "github.com/demes-chat/demes/internal/identity/signature"

// Checker opens certificates, credentials and join requests, which several layers of a chat each verify. It skips
// the signatures that are in its cache. The zero value has no cache.
type Checker struct{ Cache *signature.Cache }

// NewChecker returns a Checker with an empty cache. It and its copies are for one goroutine at a time.
func NewChecker() Checker { return Checker{Cache: &signature.Cache{}} }

// verify checks a signature of an Ed25519 public key over body.
func (ch Checker) verify(public []byte, label Label, body, signature []byte) bool {
	return ch.Cache.Valid(signed(public, label, body, signature))
}
