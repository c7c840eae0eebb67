package joinbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Relays delete a join request and its welcome after two weeks. So a member stores the request until its device has
// arrived, and answers it anew (spec/mail.md#answers).

// maxRequestBytes bounds the stored requests of a chat. Beyond it, one is served only while the relays hold it.
const maxRequestBytes = 256 << 10

// Request is the join request of a device that is admitted, or on its way.
type Request struct {
	Device demes.DeviceID
	Letter []byte // the encoded LetterBody
	Invite []byte `json:",omitempty"` // the key of its invite; nil: it is from the return box
	Since  int64  // Unix ms when it was written, at most that of its arrival
	Index  uint64 // this device's head when it arrived
}

// retain stores a valid request, in place of an older one of its device.
func (b *Boxes) retain(d demes.DeviceID, letter *wire.LetterBody, join MailedJoin) {
	since := int64(min(letter.GetNumber(), uint64(b.facts.Now().Wall)))
	r := Request{Device: d, Letter: wire.Marshal(letter), Since: since, Index: b.facts.State().Head.Index}
	if join.invite != nil {
		r.Invite = join.invite.Key
	}
	size := len(r.Letter)
	for _, old := range b.stored.Requests {
		if old.Device != d {
			size += len(old.Letter)
		} else if old.Since >= since || bytes.Equal(old.Letter, r.Letter) {
			return
		}
	}
	if size > maxRequestBytes || b.isOver(r) {
		return
	}
	b.Forget(d)
	b.stored.Requests = append(b.stored.Requests, r)
	b.owner.Persist()
}

// Forget deletes the stored request of a device, if any.
func (b *Boxes) Forget(d demes.DeviceID) {
	b.deleteRequests(func(r Request) bool { return r.Device == d })
}

func (b *Boxes) deleteRequests(matches func(Request) bool) {
	if slices.ContainsFunc(b.stored.Requests, matches) {
		b.stored.Requests = slices.DeleteFunc(b.stored.Requests, matches)
		b.owner.Persist()
	}
}

// RequestedAt returns the time of a device's stored request in Unix ms, or 0 if there is none.
func (b *Boxes) RequestedAt(d demes.DeviceID) int64 {
	for _, r := range b.stored.Requests {
		if r.Device == d {
			return r.Since
		}
	}
	return 0
}

// secretOf returns the secret of the box in which the device of a request looks for its answer now.
func (b *Boxes) secretOf(r Request) demes.Hash {
	if r.Invite == nil {
		return b.returnSecrets()[0]
	}
	return wire.InviteSecret(b.facts.ChatID(), r.Invite)
}

// isOver reports whether a request has timed out, or its device has arrived, is gone or cannot get in.
func (b *Boxes) isOver(r Request) bool {
	state := b.facts.State()
	member, goneAt := state.Members[r.Device], state.Gone[r.Device].Index
	isUnread := r.Invite == nil && !b.ReadsAll()
	switch {
	case b.facts.Now().Wall-r.Since >= session.ServiceTimeout, goneAt > r.Index, isUnread:
		return true
	case member == nil:
		used := b.findInvite(r.Invite)
		if used == nil {
			return r.Invite != nil
		}
		// Until the log has passed the invite's expiry, entries that have not arrived may add the device.
		return b.isTooOld(*used) && used.NotAfter < state.LogMs
	}
	hasWritten := goneAt == 0 && member.LastSeq > 0
	return hasWritten || b.isLinkedHere(r.Device) || b.owner.HasArrived(r.Device)
}

// hasRequest reports whether a stored request uses an invite.
func (b *Boxes) hasRequest(i invite) bool {
	return slices.ContainsFunc(b.stored.Requests, func(r Request) bool { return bytes.Equal(r.Invite, i.Key) })
}
