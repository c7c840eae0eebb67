package account

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var errValueStays = errors.New("the value does not move with this chat")

// movesWith reports whether a move copies a value of the profile with a chat. It copies what a backup does, except what
// is merged instead: the preferences, and the holders of files.
func movesWith(id demes.ChatID, name storekey.Profile) bool {
	isMerged := name == profile.PreferencesValue.Of(id) || name == replicate.StateValue.Of(id)
	return name.IsInBackupOf(id) && !isMerged
}

// valueHashes describes those of the named values that move with a chat, sorted by name.
func (mc *MovingChats) valueHashes(id demes.ChatID, names []storekey.Profile) (all []*wire.MoveManifest_Value, _ error) {
	moving := slices.DeleteFunc(slices.Clone(names), func(name storekey.Profile) bool { return !movesWith(id, name) })
	slices.SortFunc(moving, storekey.Profile.Compare)
	for _, name := range moving {
		data, err := mc.cfg.Store.Value(name)
		if err != nil {
			return nil, err
		}
		if hash := demes.Sum(data); len(data) > 0 {
			all = append(all, &wire.MoveManifest_Value{Name: name.String(), Hash: hash[:]})
		}
	}
	return all, nil
}

func (mc *MovingChats) writeValue(id demes.ChatID, name storekey.Profile, to io.Writer) error {
	if !movesWith(id, name) {
		return errValueStays
	}
	data, err := mc.cfg.Store.Value(name)
	if err != nil {
		return err
	}
	_, err = to.Write(data)
	return err
}

// SetValue stores a value, unless its name has the id of a message that this device lacks or has deleted. It writes on
// the chat's goroutine, so that the value cannot outlive that message.
func (mc *MovingChats) SetValue(ctx context.Context, id demes.ChatID, name storekey.Profile, data []byte) error {
	if !movesWith(id, name) {
		return errValueStays
	}
	_, err := mc.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (isStored bool, _ error) {
		for word := range strings.FieldsSeq(name.String()) {
			message, err := demes.ParseEventID(word)
			if err != nil {
				continue
			}
			v, err := r.Feed.Messages().Get(c, message)
			if journal.IsStorageError(err) {
				return false, err
			}
			if err != nil || v.Deleted {
				return false, nil
			}
		}
		return true, mc.cfg.Store.SetValue(name, data)
	})
	return err
}
