package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The ledger state has a name per device, but a person has one name. The roster therefore also persists the name
// that each person chose most recently, on any device (spec/contents.md#people).

// chosenName is the storage key prefix of a person's wire.Profile. The account ID follows it.
var chosenName = storekey.NewChatPrefix("name:", storekey.OfChat, storekey.KeptOnRejoin)

// ChosenName returns the name that a person chose most recently and the time of that choice, or nil if none is
// known.
func (ro *Roster) ChosenName(person demes.AccountID) *wire.Profile { return ro.names[person] }

// RecordName persists the display name that event e sets, unless its author has chosen another name more recently.
// e must be an applied profile event.
func (ro *Roster) RecordName(e *demes.Event) {
	person, said := ro.PersonOf(e.ID.Device), &wire.Profile{}
	if wire.Unmarshal(e.Payload, said) != nil || said.GetChosenMs() <= ro.names[person].GetChosenMs() {
		return
	}
	ro.setName(person, &wire.Profile{Name: said.GetName(), ChosenMs: said.GetChosenMs()})
	ro.out.Put(chosenName.With(person.String()), wire.Marshal(ro.names[person]))
}

func (ro *Roster) setName(person demes.AccountID, chosen *wire.Profile) {
	if ro.names == nil {
		ro.names = map[demes.AccountID]*wire.Profile{}
	}
	ro.names[person] = chosen
}

// nameOf returns the display name of member device m: normally the name that its owner chose most recently, on any
// device.
func (ro *Roster) nameOf(m *ledger.Member) string {
	// The chosen name applies only while one of the owner's devices still uses it.
	if chosen := ro.names[m.Account].GetName(); chosen != "" && chosen != m.Name {
		for _, other := range ro.facts.state.Members {
			if other.Account == m.Account && other.Name == chosen {
				return chosen
			}
		}
	}
	return m.Name
}

// frozenName returns the name under which the blocked owner of device d is displayed: the name they had when the
// user blocked them. It returns "" if the person's current name should be displayed.
func (ro *Roster) frozenName(d demes.DeviceID) string {
	if ro.BlockOf(d).Allows(policy.Respond) {
		return ""
	}
	return ro.facts.config.Consent.BlockedAs(ro.PersonOf(d))
}

// MaskBlockedNames returns the given system messages with each blocked person shown under the name they had when
// blocked. Messages that announce a blocked person's new name are omitted.
func (ro *Roster) MaskBlockedNames(changes []demes.ChangeView) (out []demes.ChangeView) {
	frozen := func(p demes.ChangePerson) string {
		d, _ := demes.ParseDeviceID(p.Device) // the ID may be empty
		return ro.frozenName(d)
	}
	for _, change := range changes {
		if change.Kind == demes.ChangeName && frozen(*change.Member) != "" {
			continue
		}
		for _, p := range []**demes.ChangePerson{&change.Member, &change.By} {
			if *p != nil && frozen(**p) != "" {
				*p = new(**p)
				(*p).Name = frozen(**p)
			}
		}
		out = append(out, change)
	}
	return out
}

// restoreNames loads each person's chosen display name from the persisted values. If a person has none, each of
// their devices is shown under the device's name.
func (ro *Roster) restoreNames(values journal.Values) {
	for name, value := range values {
		if account, is := chosenName.Cut(name); is {
			person, err := demes.ParseAccountID(account)
			if chosen := (&wire.Profile{}); err == nil && wire.Unmarshal(value, chosen) == nil {
				ro.setName(person, chosen)
			}
		}
	}
}

// Name returns the display name of a device that is or was in the chat, or its short ID if no name is known.
func (ro *Roster) Name(d demes.DeviceID) string {
	if name := ro.frozenName(d); name != "" {
		return name
	}
	if m := ro.facts.state.Members[d]; m != nil {
		return ro.nameOf(m)
	}
	if k := ro.facts.state.Keepers[d]; k != nil {
		return k.Name
	}
	if g, was := ro.facts.state.Gone[d]; was && g.Name != "" {
		return g.Name
	}
	return d.Short()
}

// PeerView returns the API representation of device d: its ID and display name.
func (ro *Roster) PeerView(d demes.DeviceID) *demes.Peer {
	return &demes.Peer{Device: d.String(), Name: ro.Name(d)}
}
