package membership

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The state forgets an invite that has ended. So each device records why, to tell a late guest.

// valueEnded is the storage key of the invites that have ended without a revoke, as JSON.
var valueEnded = storekey.NewChat("ended invites", storekey.OfDevice, storekey.KeptOnRejoin)

// maxEnded bounds that list.
const maxEnded = 64

// endedInvite is an invite that an entry has deleted from the state.
type endedInvite struct {
	Key    []byte
	Reason wire.Refusal
}

func (m *Membership) restoreEnded(values journal.Values) {
	_ = json.Unmarshal(values[valueEnded], &m.ended) // without it, a guest gets no reason
}

// InvitesBefore returns a copy of the state's invites if applying e may end some without a revoke. e may be nil.
func (m *Membership) InvitesBefore(e *demes.Event) map[[32]byte]*ledger.Invite {
	mayEndInvites := e != nil && (e.Kind == demes.KindCommit || e.Kind == demes.KindInvite)
	if !mayEndInvites || m.facts.IsKeeper() {
		return nil
	}
	return maps.Clone(m.facts.State().Invites)
}

// RecordEndedInvites persists why e has ended invites. before is the result of InvitesBefore.
func (m *Membership) RecordEndedInvites(e *demes.Event, before map[[32]byte]*ledger.Invite) {
	state := m.facts.State()
	maps.DeleteFunc(before, func(key [32]byte, i *ledger.Invite) bool {
		return state.Invites[key] != nil || i.NotAfter < state.LogMs || i.IsByName()
	})
	if len(before) == 0 {
		return
	}
	for _, key := range slices.SortedFunc(maps.Keys(before), func(a, b [32]byte) int { return bytes.Compare(a[:], b[:]) }) {
		invite, reason := before[key], wire.RefusalUsedUp
		if e.Kind == demes.KindInvite { // a new lasting link has replaced it
			reason = wire.RefusalCancelled
		} else if !invite.Lasting && !state.IsMember(invite.Author) {
			reason = wire.RefusalMakerGone
		}
		m.ended = append(m.ended, endedInvite{Key: key[:], Reason: reason})
	}
	m.ended = m.ended[max(0, len(m.ended)-maxEnded):]
	value, _ := json.Marshal(m.ended) // never fails
	m.out.Put(valueEnded, value)
}

// WhyRefused returns why the invite of a refused request does not admit its guest, or "" if this device does not know.
func (js *JoinServer) WhyRefused(body *wire.JoinBody) wire.Refusal {
	m, state := js.membership, js.facts.State()
	key, hasInvite := wire.Bytes32(body.GetInviteKey())
	if !hasInvite {
		return ""
	}
	invite := state.Invites[key]
	if invite == nil {
		for _, one := range slices.Backward(m.ended) {
			if bytes.Equal(one.Key, key[:]) && m.Cancelled(key) == nil {
				return one.Reason
			}
		}
	}
	isMakerOut := invite != nil && !invite.Lasting && js.roster.IsOut(invite.Author)
	switch {
	case isMakerOut:
		return wire.RefusalMakerGone
	case m.closedInvites()[key]:
		return wire.RefusalCancelled
	case body.GetNotAfterMs() < js.facts.Now().Wall, invite != nil && invite.NotAfter < js.facts.Now().Wall:
		return wire.RefusalExpired
	case invite == nil:
		return ""
	case m.isDeclined(body):
		return wire.RefusalDeclined
	case !state.IsHonoured(invite):
		return wire.RefusalAdminsOnly
	}
	return ""
}
