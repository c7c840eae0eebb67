package node

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueFileLimit is the store key for the user's limit on the disk space for files, if one is set.
var valueFileLimit = storekey.NewProfile("file limit", storekey.Setting, storekey.KeptOnRestore)

// openFileLimit loads and applies the user's limit on the disk space for files.
func (n *Node) openFileLimit() error {
	raw, err := n.store.Value(valueFileLimit)
	if err == nil && len(raw) == 8 && n.drive != nil {
		n.drive.SetLimit(int64(binary.BigEndian.Uint64(raw)))
	}
	return err
}

// Storage returns how much disk space files, imports and the database use on this device.
func (n *Node) Storage(context.Context) (demes.StorageView, error) {
	if n.drive == nil {
		return demes.StorageView{}, ops.ErrNoFiles
	}
	space, err := n.drive.Space()
	v := demes.StorageView{Limit: space.Limit, Used: space.Used, Free: space.Free, Imports: n.ImportsSize()}
	if disk, is := n.store.(runner.OnDisk); is {
		v.Database, _ = disk.Usage()
	}
	if backed, is := n.store.(interface{ ReservedBytes() int64 }); is {
		v.Database += backed.ReservedBytes()
	}
	if err == nil && n.keeper {
		err = n.addChatStorage(&v)
	}
	v.Total = v.Used + v.Imports + v.Database + v.Mailboxes
	return v, err
}

// addChatStorage adds what each chat takes on a keeper.
func (n *Node) addChatStorage(v *demes.StorageView) (err error) {
	ids := runner.IDsOf(n.chats.All())
	slices.SortFunc(ids, func(a, b demes.ChatID) int { return bytes.Compare(a[:], b[:]) })
	v.Room, v.Keeper, err = n.drive.Rooms(ids)
	if err != nil || n.cfg.Server == nil {
		return err
	}
	mail := n.cfg.Server.MailBytes()
	for _, size := range mail {
		v.Mailboxes += size
	}
	for i, id := range ids {
		v.Keeper.Chats[i].BroughtBy = n.Admissions().BroughtBy(id)
		v.Keeper.Chats[i].Mailbox = mail[id.String()]
	}
	return nil
}

// SetStorage sets and persists the limit on the disk space for files, in bytes. Files that are already stored are
// not deleted.
func (n *Node) SetStorage(_ context.Context, limit int64) error {
	if n.drive == nil {
		return ops.ErrNoFiles
	}
	if err := n.store.SetValue(valueFileLimit, binary.BigEndian.AppendUint64(nil, uint64(limit))); err != nil {
		return err
	}
	n.drive.SetLimit(limit)
	return nil
}
