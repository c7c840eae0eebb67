package joinbox

import (
	"crypto/ed25519"

	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// AddPrekey treats a prekey as a request that its device has posted to the box of an invite of this device.
func (b *Boxes) AddPrekey(raw []byte, invite ed25519.PrivateKey) {
	chat, now := b.facts.ChatID(), b.facts.Now().Wall
	box := wire.InviteSecret(chat, invite.Public().(ed25519.PublicKey))
	letter, _, device, err := wire.OpenPrekey(raw)
	if err != nil {
		b.Step(raw, box, timing.Wall(now)) // an offer of the last release has stored a request for this chat
		return
	}
	if b.guests.open[device] != nil {
		return
	}
	letter.Chat, letter.Number, letter.Believes = chat[:], uint64(now), [][]byte{b.facts.RawSelf()}
	letter.GetJoin().GetRequest().Bind(chat, invite)
	b.guests.Scope, b.guests.Self = chat, b.facts.Self()
	b.guests.put(&Guest{Device: device, Letter: letter, Box: box})
	b.guests.isCurrent = false
}
