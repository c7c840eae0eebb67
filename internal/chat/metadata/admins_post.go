package metadata

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
)

// A chat can be set so that only its founder and admins post. The host cannot enforce that, because the setting is
// encrypted. So each device hides the messages and edits of others that settled while the setting was on
// (spec/contents.md#the-board).

// adminsPostValue is the storage key of the history of the admins-only setting.
var adminsPostValue = storekey.NewChat("admins-post", storekey.OfChat, storekey.KeptOnRejoin)

// freeEditsValue is the storage key of the last log index whose edit counts in spite of the setting. Releases before
// 0.1.0 allowed such edits, and an entry does not say which release wrote it.
var freeEditsValue = storekey.NewChat("free-edits", storekey.OfChat, storekey.KeptOnRejoin)

// adminsPostAt reports whether only admins may post at a log index. Index 0 stands for the end of the log.
func (md *Metadata) adminsPostAt(index uint64) bool {
	if index == 0 {
		index = md.facts.State().Head.Index
	}
	on, known := md.adminsPost.At(index)
	return known && on != 0
}

// MayPost reports whether a device is allowed to post the message at a log index. Use index 0 for an uncommitted
// message.
func (md *Metadata) MayPost(by demes.DeviceID, index uint64) bool {
	if !md.adminsPostAt(index) {
		return true
	}
	wasAdmin := md.roster.HasAdminRights(by, index) && !md.changes.PromotedAfter(by, index)
	return wasAdmin || md.facts.Config().Planted.Has(planted.Outspoken)
}

// MayEdit reports whether a device is allowed to make the edit at a log index. Use index 0 for an uncommitted edit.
func (md *Metadata) MayEdit(by demes.DeviceID, index uint64) bool {
	return index != 0 && index <= md.freeEditsUpTo || md.MayPost(by, index)
}

// restoreAdminsPost loads the history of the setting. If a release before 0.1.0 has stored it, the edits so far count.
func (md *Metadata) restoreAdminsPost(values journal.Values) {
	md.adminsPost = session.ReadSchedule(values[adminsPostValue])
	switch stored := values[freeEditsValue]; {
	case len(stored) > 0:
		md.freeEditsUpTo = journal.ReadNumber(stored)
	case len(md.adminsPost) > 0:
		md.freeEditsUpTo = md.facts.State().Head.Index
		md.saveAdminsPost()
	}
}

// recordAdminsPost persists whether only admins may post, starting at the given log index.
func (md *Metadata) recordAdminsPost(index uint64, on bool) {
	next := session.Period{From: index}
	if on {
		next.Value = 1
	}
	md.adminsPost = md.adminsPost.With(next)
	md.saveAdminsPost()
}

// truncateAdminsPost deletes the changes of admins-only posting above the given index, after the log was rolled back to
// it.
func (md *Metadata) truncateAdminsPost(to uint64) {
	if at := slices.IndexFunc(md.adminsPost, func(p session.Period) bool { return p.From > to }); at >= 0 {
		md.adminsPost = md.adminsPost[:at]
		md.saveAdminsPost()
	}
}

// saveAdminsPost persists the history of the admins-only posting setting.
func (md *Metadata) saveAdminsPost() {
	md.out.Put(adminsPostValue, md.adminsPost.Bytes())
	md.out.Put(freeEditsValue, journal.Number(md.freeEditsUpTo))
}

// ChangesWhoPosts reports whether a write batch changes the log ranges in which only admins may post.
func ChangesWhoPosts(b *journal.Batch) bool {
	return slices.ContainsFunc(b.Put, func(v journal.Put) bool { return v.Key == adminsPostValue })
}
