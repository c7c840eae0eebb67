package contents

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Messages that the user wrote while nobody was reachable are not signed yet, and a backup must not sign them: the
// device keeps running, and would reuse their sequence numbers. So the backup holds them as unsigned events that
// are set aside. If the device sends them after all, the real events replace them (spec/formats.md#backups).

// noChat is the chat ID of these unsigned events, so that none of them ever becomes pending.
var noChat = demes.ChatID(demes.Sum([]byte("DeMes 1 unsent")))

// SetAsideUnsent prepares a device's unsent messages, edits and reactions for a backup, and returns them as
// unsigned events. It also records them in the backup's key-value map, values, so that they are displayed after a
// restore.
func (as *Aside) SetAsideUnsent(device demes.DeviceID, items []journal.OutboxItem, values journal.Values) (events []*demes.Event, _ error) {
	for i, item := range items {
		if !item.Kind.HasContent() || len(item.Payload) <= 1 {
			continue
		}
		var prev demes.Hash
		if item.Seq > 1 {
			prev = demes.Hash(noChat)
		}
		e, err := wire.Build(wire.Draft{
			Chat: noChat, ID: demes.EventID{Device: device, Seq: item.Seq}, Kind: item.Kind, Prev: prev, Seen: as.facts.State().Head,
			Lamport: max(as.facts.State().Lamport, as.facts.Pending().Lamport) + uint64(i) + 1, SentAt: item.SentAt, Content: outbox.Commitment(item),
		}, func(demes.Hash) ([]byte, error) { return []byte{0}, nil })
		if err != nil {
			return nil, err
		}
		e.Plain, e.Signature = item.Payload, make([]byte, 64)
		events = append(events, e)
		if e.Kind == demes.KindAmend {
			values[amendedValue] = []byte{amendedWithBoard}
		}
	}
	if len(events) == 0 {
		return nil, nil
	}
	as.SetAside(events)
	as.SaveAside()
	for _, put := range as.out.Batch().Put {
		if strings.HasPrefix(put.Key.String(), asideValue.String()) {
			values[put.Key] = put.Data
		}
	}
	return events, nil
}

// showUnsent marks a message as failed in the UI if it was restored from a backup made before it was sent.
func (as *Aside) showUnsent(v *demes.MessageView, e *demes.Event) {
	// Sending cannot have failed if the user is alone in the chat.
	isOther := func(d demes.DeviceID) bool { return !as.roster.IsMine(d) }
	if e.Chat == noChat && !v.Deleted && slices.ContainsFunc(demes.SortedDevices(as.facts.State().Members), isOther) {
		v.State = demes.StateFailed
		v.Problem = demes.Problem(demes.CodeUnreachable, "This message was still waiting when the backup was made", "If the others do not have it, send it again.").View()
	}
}

// OutlastsRestart reports whether a stored event that cannot become pending again stays visible: it had settled once,
// or the user wrote it before this device learned of its removal.
func (as *Aside) OutlastsRestart(e *demes.Event) bool {
	isReadable := e.Kind.HasContent() && e.Plain != nil
	return as.HadSettled(e) || isReadable && as.followsRemoval(e.ID)
}

// followsRemoval reports whether an event is this device's or its original's, and had not settled when that was removed.
func (as *Aside) followsRemoval(id demes.EventID) bool {
	gone, isOut := as.facts.State().Gone[id.Device]
	isOwn := as.views.outbox.IsOwnOrCopied(id.Device) && id.Seq < firstSpare
	isOut = isOut && !as.facts.State().IsMember(id.Device)
	return isOwn && isOut && id.Seq > gone.LastSeq
}

// showTooLate marks an uncommitted message as failed if this device was removed before it settled. The members delete
// such a message.
func (as *Aside) showTooLate(v *demes.MessageView, e *demes.Event) {
	if as.followsRemoval(e.ID) && !v.Deleted && !as.HadSettled(e) {
		v.State = demes.StateFailed
		v.Problem = demes.Problem(demes.CodeWrongPhase, "You are no longer in this chat", "The others do not have this message.").View()
	}
}

// showStranded marks a waiting message as failed if this device has learned of its removal only from a letter. It
// sends nothing more, and never learns what has settled before the removal.
func (as *Aside) showStranded(v *demes.MessageView) {
	if as.facts.Expelled() && v.State == demes.StatePending {
		v.State = demes.StateFailed
		v.Problem = demes.Problem(demes.CodeWrongPhase, "You are no longer in this chat", "The others may not have this message.").View()
	}
}
