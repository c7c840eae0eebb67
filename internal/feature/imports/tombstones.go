package imports

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/storekey"
)

// People delete an import to replace it by a later export. Its tombstone gives that export the same ids, so that stars
// and replies find their messages again. Like those ids, it has no text: only a hash of the whole.

// maxTombstoneRuns limits the size of a tombstone. The ids beyond it are not kept.
const maxTombstoneRuns = 200

type tombstone struct {
	Messages int
	Digest   demes.Hash
	IDs      []idRun // in the order of the export
	// FileTags has two bytes for each message that has or lacks a file: see appendFileTag. Earlier releases stored none.
	FileTags []byte `json:",omitempty"`
}

// idRun is a series of consecutive ids.
type idRun struct {
	Origin       parse.Origin
	First, Count int32
}

// tombstonesValue holds a chat's tombstones as JSON.
var tombstonesValue = storekey.NewPerChat("deleted imports ", storekey.OfChat)

// tombstones returns those of a chat, the oldest first. If they cannot be read, a later export gets new ids.
func (im *Imports) tombstones(chat demes.ChatID) (all []tombstone) {
	raw, _ := im.store.Value(tombstonesValue.Of(chat))
	_ = json.Unmarshal(raw, &all)
	return all
}

// addTombstone persists the ids of an import that is about to be deleted.
func (im *Imports) addTombstone(ctx context.Context, chat demes.ChatID, one item) error {
	if one.Problem != nil || !one.isHere {
		return nil
	}
	outline, err := im.outlineOf(ctx, chat, one)
	if err != nil {
		return err
	}
	added := tombstone{Messages: len(outline.Fingerprints), Digest: merge.Digest(outline.Fingerprints)}
	for i := 0; i < added.Messages && len(added.IDs) < maxTombstoneRuns; i++ {
		if was := outline.Was[i]; was.Number > 0 {
			added.appendID(outline.Origins[was.Origin], was.Number)
		} else {
			added.appendID(one.origin(), outline.Fingerprints[i].Number)
		}
	}
	for _, one := range outline.Fingerprints {
		added.FileTags = appendFileTag(added.FileTags, one)
	}
	all := append(im.tombstones(chat), added)
	raw, _ := json.Marshal(all[max(0, len(all)-MaxImports):]) // never fails
	return im.store.SetValue(tombstonesValue.Of(chat), raw)
}

// appendFileTag appends 16 bits of the sum of a message's file, or 0 if it is missing. That tells two files apart, and
// does not identify one.
func appendFileTag(tags []byte, f merge.Fingerprint) []byte {
	switch {
	case f.IsText():
		return tags
	case f.File == 0:
		return binary.BigEndian.AppendUint16(tags, 0)
	}
	return binary.BigEndian.AppendUint16(tags, uint16(f.File%math.MaxUint16)+1)
}

// changedFiles reports for each message of an export whether the deleted import had another file in its place.
func (t *tombstone) changedFiles(export []merge.Fingerprint) []bool {
	isChanged, old := make([]bool, len(export)), t.FileTags
	for i, one := range export {
		if one.IsText() || len(old) < 2 {
			continue
		}
		was, is := binary.BigEndian.Uint16(old), binary.BigEndian.Uint16(appendFileTag(nil, one))
		isChanged[i] = was != 0 && is != 0 && was != is
		old = old[2:]
	}
	return isChanged
}

func (t *tombstone) appendID(origin parse.Origin, number int32) {
	last := len(t.IDs) - 1
	if last >= 0 && t.IDs[last].Origin == origin && t.IDs[last].First+t.IDs[last].Count == number {
		t.IDs[last].Count++
		return
	}
	t.IDs = append(t.IDs, idRun{origin, number, 1})
}

// reviveIDs passes on the ids of each deleted import with whose messages an export begins, the latest first.
func (im *Imports) reviveIDs(chat demes.ChatID, ids *keptIDs) {
	export := ids.outline.Fingerprints
	certain := slices.DeleteFunc(slices.Clone(export), func(f merge.Fingerprint) bool { return f.IsDoubtful })
	for _, t := range slices.Backward(im.tombstones(chat)) {
		t.revive(export, ids)
		if len(certain) < len(export) { // earlier releases left the others out
			t.revive(certain, ids)
		}
	}
}

// revive passes on the tombstone's ids if some messages of an export begin with its own.
func (t *tombstone) revive(messages []merge.Fingerprint, ids *keptIDs) {
	if t.Messages > len(messages) || merge.Digest(messages[:t.Messages]) != t.Digest {
		return
	}
	i, isChanged := 0, t.changedFiles(messages)
	for _, run := range t.IDs {
		for n := range run.Count {
			if !isChanged[i] {
				ids.set(int(messages[i].Number)-1, run.Origin, run.First+n)
			}
			i++
		}
	}
}

func (im *Imports) deleteTombstones(chat demes.ChatID) error {
	raw, err := im.store.Value(tombstonesValue.Of(chat))
	if len(raw) == 0 {
		return err
	}
	return im.store.SetValue(tombstonesValue.Of(chat), nil)
}
