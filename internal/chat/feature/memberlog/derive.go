package memberlog

import (
	"fmt"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Apply applies the next settled entry. It returns the changes to show to users, and the record that rolls the
// snapshot back, which is nil if the snapshot is unchanged. position is that of the last message so far.
func (l *Snapshot) Apply(entry *journal.Entry, position uint64) ([]demes.ChangeView, *Undo) {
	if !Concerns(entry) {
		return placed(l.amend(entry), entry.Index, entry.LogMs, position), nil
	}
	before := l.Clone()
	l.follow(entry)
	var changes []demes.ChangeView
	if e := entry.Event; e != nil && e.Kind != demes.KindFound {
		s := step{before, l, entry}
		changes = slices.Concat(s.arrivals(), s.departures(), s.roles(), s.name(), s.timer(), s.start(), s.settings(), s.history())
	}
	return placed(changes, entry.Index, entry.LogMs, position), l.UndoTo(before)
}

// placed sets the id, time and position among the messages of each change of a log entry.
func placed(changes []demes.ChangeView, index uint64, logMs int64, position uint64) []demes.ChangeView {
	for i := range changes {
		c := &changes[i]
		c.ID, c.AfterPosition, c.At = fmt.Sprintf("%d-%d", index, i), position, demes.ChangeTime(logMs)
	}
	return changes
}

// TitleIn returns the title that an entry gives the chat, if its author may do that.
func TitleIn(entry *journal.Entry) (title string, is bool) {
	change := ChangeIn(entry)
	return change.Title, change.Kind == demes.ChangeTitle
}

// ChangeIn returns the change that the content of an entry makes, if its author may do that. Without one, its kind is
// empty.
func ChangeIn(entry *journal.Entry) demes.ChangeView {
	e := entry.Event
	isReadableAmend := e != nil && e.Kind == demes.KindAmend && len(e.Plain) > 0
	if !isReadableAmend || entry.Void != "" {
		return demes.ChangeView{}
	}
	said, err := wire.OpenContent(e, e.Plain)
	if !wire.IsStorable(err) {
		return demes.ChangeView{}
	}
	if title, is := said.GetAmend().GetKind().(*wire.Amend_Title); is {
		return demes.ChangeView{Kind: demes.ChangeTitle, Title: title.Title}
	}
	switch kind := said.GetAmend().GetBoard().GetKind().(type) {
	case *wire.BoardChange_History:
		return demes.ChangeView{Kind: demes.ChangeHistory, On: kind.History}
	case *wire.BoardChange_AdminsPost:
		return demes.ChangeView{Kind: demes.ChangeAdminsPost, On: kind.AdminsPost}
	}
	return demes.ChangeView{}
}

// amend returns the change that an admin's amend makes. Choosing the history setting alone is part of founding a chat,
// and yields none.
func (l *Snapshot) amend(entry *journal.Entry) []demes.ChangeView {
	change := ChangeIn(entry)
	if change.Kind == "" || ledger.RoleNumber(l.Devices[entry.Event.ID.Device].Role) == 0 {
		return nil
	}
	change.By = l.person(entry.Event.ID.Device)
	if change.Kind == demes.ChangeHistory && l.isAlone(change.By.Account) {
		return nil
	}
	return []demes.ChangeView{change}
}

// isAlone reports whether no other person is a member.
func (l *Snapshot) isAlone(account string) bool {
	for _, m := range l.Devices {
		if m.Role != "" && m.Account != account {
			return false
		}
	}
	return true
}

// step is an event with the snapshots around it. What it has changed is the difference between them.
type step struct {
	before, after *Snapshot
	entry         *journal.Entry
}

func (s step) author() *demes.ChangePerson { return s.before.person(s.entry.Event.ID.Device) }

// arrivals returns the changes for devices that the event has added. A person joins with their first device.
func (s step) arrivals() (out []demes.ChangeView) {
	joined := map[string]bool{}
	for _, d := range demes.SortedDevices(s.after.Devices) {
		m, kind := s.after.Devices[d], demes.ChangeDeviceAdded
		switch {
		case m.SinceIndex != s.entry.Index:
			continue
		case m.Role == "":
			kind = demes.ChangeKeeperAdded
		case !joined[m.Account] && len(s.before.present(m.Account)) == 0:
			kind, joined[m.Account] = demes.ChangeJoined, true
		}
		out = append(out, demes.ChangeView{Kind: kind, Member: s.after.person(d)})
	}
	return out
}

// departures returns the changes for devices that have left, or were removed or silenced. A person departs with
// their last device. The commit that removes a device that has already left or is silenced yields no change.
func (s step) departures() (out []demes.ChangeView) {
	if author := s.entry.Event.ID.Device; s.isFarewell() {
		s.after.RecordFarewell(author)
		return []demes.ChangeView{{Kind: demes.ChangeLeft, Member: s.author()}}
	} else if s.entry.Event.Kind == demes.KindLeave && s.after.farewells[author] {
		delete(s.after.farewells, author)
		return nil
	}
	told := map[string]bool{}
	devices := demes.SortedDevices(s.before.Devices)
	slices.SortFunc(devices, s.before.bySeniority)
	for _, d := range devices {
		was := s.before.Devices[d]
		now, still := s.after.Devices[d]
		stays := still && !now.Leaving
		if was.Leaving || stays || told[was.Account] {
			continue
		}
		change := demes.ChangeView{Kind: demes.ChangeRemoved, Member: s.before.person(d), By: s.remover(d)}
		switch {
		case was.Role == "":
			change.Kind, change.By = demes.ChangeKeeperRemoved, s.author()
		case len(s.after.present(was.Account)) > 0:
			change.Kind = demes.ChangeDeviceRemoved
		default:
			told[was.Account] = was.Account != ""
			if s.entry.Event.Kind == demes.KindLeave && s.entry.Void == "" {
				change.Kind = demes.ChangeLeft
			}
		}
		out = append(out, change)
	}
	return out
}

// isFarewell reports whether the event silences its author's other devices because the person leaves. The
// departure is reported at once, because those devices do not receive the leave event that follows.
func (s step) isFarewell() bool {
	e := s.entry.Event
	return s.entry.Void == ledger.VoidEpoch && payload(e.Payload, &wire.Commit{}).GetEpoch() == math.MaxUint64 && len(s.after.present(s.author().Account)) == 1
}

// RecordFarewell records that the departure of a device's person was already reported, so that its leave event
// yields no second change. This cannot be derived from a ledger state.
func (l *Snapshot) RecordFarewell(d demes.DeviceID) {
	if l.farewells == nil {
		l.farewells = map[demes.DeviceID]bool{}
	}
	l.farewells[d] = true
}

// remover returns who removed a device; nil if its own account or the chat's rules did.
func (s step) remover(d demes.DeviceID) *demes.ChangePerson {
	e := s.entry.Event
	own := e.ID.Device == d || s.author().Account == s.before.Devices[d].Account
	named := slices.ContainsFunc(payload(e.Payload, &wire.Commit{}).GetChanges(), func(c *wire.Change) bool { return wire.Device(c.GetRemove()) == d })
	if e.Kind != demes.KindCommit || own || !named { // a device that is not named was replaced by a new one of its account
		return nil
	}
	return s.author()
}

// roles returns the changes for people who were given a role, or succeeded the founder.
func (s step) roles() (out []demes.ChangeView) {
	for _, d := range demes.SortedDevices(s.after.Devices) {
		m := s.after.Devices[d]
		was, known := s.before.Devices[d]
		hasHandedOver := was.Role == demes.RoleFounder // the new founder's line says that
		if !known || was.Role == m.Role || hasHandedOver {
			continue
		}
		if present := s.after.present(m.Account); len(present) == 0 || present[0] != d {
			continue
		}
		change := demes.ChangeView{Kind: demes.ChangeRole, Member: s.after.person(d), Role: m.Role}
		if s.entry.Event.Kind == demes.KindRole {
			change.By = s.author()
		}
		out = append(out, change)
	}
	return out
}

// name returns the change for a new display name, unless another device of the person has it already.
func (s step) name() []demes.ChangeView {
	author := s.entry.Event.ID.Device
	now := s.after.Devices[author]
	hasIt := func(d demes.DeviceID) bool { return s.before.Devices[d].Name == now.Name }
	if s.entry.Event.Kind != demes.KindProfile || hasIt(author) || slices.ContainsFunc(s.before.present(now.Account), hasIt) {
		return nil
	}
	return []demes.ChangeView{{Kind: demes.ChangeName, Member: s.after.person(author), FormerName: s.author().Name}}
}

func (s step) timer() []demes.ChangeView {
	if s.before.TimerMs == s.after.TimerMs {
		return nil
	}
	seconds := (s.after.TimerMs + 999) / 1000 // 0 only if it is off
	change := demes.ChangeView{Kind: demes.ChangeTimer, By: s.author(), DisappearAfterS: &seconds}
	if asker := wire.Device(payload(s.entry.Event.Payload, &wire.Settings{}).GetTimerAskedBy()); !asker.IsZero() {
		change.Via = change.By
		if _, isMember := s.before.Devices[asker]; isMember {
			change.By = s.before.person(asker)
		}
	}
	return []demes.ChangeView{change}
}

// start returns the change for the end of a lobby in which others have waited.
func (s step) start() []demes.ChangeView {
	if s.entry.Event.Kind != demes.KindStart || s.entry.Void != "" || len(s.before.devicesOf(s.author().Account)) == len(s.before.Devices) {
		return nil
	}
	return []demes.ChangeView{{Kind: demes.ChangeStarted, By: s.author()}}
}

// Arrivals returns the changes of the commit that added member m, derived from the state alone: a device that
// joins is not sent that entry.
func Arrivals(state *ledger.State, m *ledger.Member) []demes.ChangeView {
	after := Of(state)
	before := after.Clone()
	for d, other := range after.Devices {
		if other.SinceIndex >= m.SinceIndex {
			delete(before.Devices, d)
		}
	}
	for d, gone := range state.Gone {
		if replaced := gone.Index == m.SinceIndex && gone.Revoked; replaced && m.VisibleFrom < m.SinceIndex {
			before.Devices[d] = Device{Account: m.Account.String()}
		}
	}
	s := step{before, after, &journal.Entry{Index: m.SinceIndex}}
	return placed(s.arrivals(), m.SinceIndex, m.SinceMs, state.Position)
}
