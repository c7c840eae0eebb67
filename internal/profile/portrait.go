package profile

import (
	"sync"

	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valuePortrait names the profile value that holds the user's picture, as a wire.Portrait without a certificate.
var valuePortrait = storekey.NewProfile("portrait", storekey.OfAccount, storekey.DeletedOnRestore)

// Portrait stores the user's profile picture. Among the user's devices, the most recent choice wins.
type Portrait struct {
	values Values

	mu       sync.Mutex
	picture  []byte // empty: none
	chosenMs int64  // 0: the user never had one
}

// OpenPortrait loads the user's profile picture. A corrupt picture is treated as absent, because it can be
// recovered from a chat later.
func OpenPortrait(values Values) (*Portrait, error) {
	raw, err := values.Value(valuePortrait)
	p, stored := &Portrait{values: values}, &wire.Portrait{}
	if wire.Unmarshal(raw, stored) == nil && wire.ValidPicture(stored.GetPicture()) {
		p.picture, p.chosenMs = stored.GetPicture(), stored.GetChosenMs()
	}
	return p, err
}

// Get returns the user's profile picture and the time it was chosen, in Unix ms.
func (p *Portrait) Get() (picture []byte, chosenMs int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.picture, p.chosenMs
}

// Choose persists a profile picture that the user selected on this device. The picture gets a later timestamp than
// the previous one, even if clocks are skewed.
func (p *Portrait) Choose(picture []byte, nowMs int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.set(picture, max(nowMs, p.chosenMs+1))
}

// Adopt persists a profile picture that the user chose on another device, if it is newer than the local one.
func (p *Portrait) Adopt(picture []byte, chosenMs int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if chosenMs <= p.chosenMs {
		return nil
	}
	return p.set(picture, chosenMs)
}

func (p *Portrait) set(picture []byte, chosenMs int64) error {
	if err := p.values.SetValue(valuePortrait, wire.Marshal(&wire.Portrait{Picture: picture, ChosenMs: chosenMs})); err != nil {
		return err
	}
	p.picture, p.chosenMs = picture, chosenMs
	return nil
}
