package dispatch

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// dispatchContext returns the encryption context for a dispatch (a frame for a single device). The context names
// the chat and the sender, so that no other member can claim to have sent the frame.
func dispatchContext(chat demes.ChatID, from demes.DeviceID) []byte {
	return slices.Concat([]byte("DeMes 1 dispatch\x00"), chat[:], from[:])
}

// encryptDispatch encrypts a frame with its expiry to the member at one leaf of the chat's MLS group
// (spec/mail.md#dispatches).
func encryptDispatch(group *mls.Observer, to mls.LeafIndex, chat demes.ChatID, from demes.DeviceID, d *wire.Dispatch) ([]byte, error) {
	return group.EncryptTo(to, dispatchContext(chat, from), wire.Marshal(d))
}

// decryptDispatch decrypts what encryptDispatch has encrypted. It fails unless this member is the recipient and from is
// the sender.
func decryptDispatch(group *mls.Group, chat demes.ChatID, from demes.DeviceID, sealed []byte) (*wire.Dispatch, error) {
	plain, err := group.DecryptDirect(dispatchContext(chat, from), sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt dispatch: %w", err)
	}
	d := &wire.Dispatch{}
	return d, wire.Unmarshal(plain, d)
}
