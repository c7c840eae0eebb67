package view

import (
	"bytes"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueEpochCode holds the hash of an epoch's authenticator, and then its code.
var valueEpochCode = storekey.NewPerChat("epoch code ", storekey.OfDevice)

// epochCode caches the code of one MLS epoch, which takes milliseconds to compute.
type epochCode struct {
	epoch  demes.Hash // of the authenticator
	digits string
}

// epochCodeOf returns the code that members compare to confirm that they share the same keys, or "" if the chat has
// none.
func (f *Feed) epochCodeOf(c *chat.Chat) string {
	_, secret := c.Keys().Authenticator()
	if len(secret) == 0 {
		return ""
	}
	if epoch := demes.Sum(secret); epoch != f.code.epoch {
		f.code = epochCode{epoch, f.loadOrComputeCode(epoch, secret)}
	}
	return f.code.digits
}

// loadOrComputeCode ignores errors of the store, since the code can be computed again.
func (f *Feed) loadOrComputeCode(epoch demes.Hash, secret []byte) string {
	if !f.cfg.PersistsCodes || f.Hidden() {
		return identity.Code(secret)
	}
	stored, _ := f.cfg.Store.Value(valueEpochCode.Of(f.id))
	if digits, isCurrent := bytes.CutPrefix(stored, epoch[:]); isCurrent {
		return string(digits)
	}
	digits := identity.Code(secret)
	_ = f.cfg.Store.SetValue(valueEpochCode.Of(f.id), append(epoch[:], digits...))
	return digits
}
