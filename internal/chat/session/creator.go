package session

import "github.com/demes-chat/demes/internal/wire"

// Creator returns the device that created the chat, and its account. The founder's role may have passed to another.
func (f *Facts) Creator() wire.AccountDevice {
	found := &wire.Found{}
	_ = wire.Unmarshal(f.Found().GetPayload(), found) // the ledger has accepted it
	return wire.Certified(found.GetCert())
}
