package move

import (
	"bytes"
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// inheritedValue holds, by the hash of each name, the hashes of the values that the old device has supplied for a chat.
var inheritedValue = storekey.NewPerChat("inherited ", storekey.OfDevice)

// inheritValues copies the old device's values of a chat. One that this device has written itself stays.
func (h *heir) inheritValues(ctx context.Context, from demes.DeviceID, own Chat, values []*wire.MoveManifest_Value) error {
	inherited, key := map[string][]demes.Hash{}, inheritedValue.Of(own.Key)
	if err := profile.LoadJSON(h.cfg.Values, key, &inherited); err != nil {
		return err
	}
	for _, theirs := range values {
		name, slot := storekey.StoredProfile(theirs.GetName()), demes.Sum([]byte(theirs.GetName())).String()
		current, err := h.cfg.Values.Value(name)
		if err != nil {
			return err
		}
		hash := demes.Sum(current)
		isOwn := len(current) > 0 && !slices.Contains(inherited[slot], hash)
		if isOwn || bytes.Equal(hash[:], theirs.GetHash()) {
			continue
		}
		data, err := h.read(ctx, from, own.Key, &wire.MoveFetch{Value: theirs.GetName()})
		if err != nil {
			return err
		}
		inherited[slot] = []demes.Hash{hash, demes.Sum(data)} // a crash may leave either
		if err := profile.SaveJSON(h.cfg.Values, key, inherited); err != nil {
			return err
		}
		if err := h.cfg.Chats.SetValue(ctx, own.Key, name, data); err != nil {
			return err
		}
	}
	return nil
}
