package session

import (
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/gate"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// The state has a name for each device, and a person has one name. So this device keeps beside it the name that
// each person has chosen last, on whatever device (docs/protocol.md#people).

// chosenName and an account name a stored wire.Profile.
const chosenName = "name:"

// ChosenName returns the name that a person has chosen last, and when; nil: none is known.
func (s *Session) ChosenName(person demes.AccountID) *wire.Profile { return s.names[person] }

// NoteName follows a profile event that has just taken effect.
func (s *Session) NoteName(e *demes.Event) {
	person, said := s.PersonOf(e.ID.Device), &wire.Profile{}
	if wire.Unmarshal(e.Payload, said) != nil || said.GetChosenMs() <= s.names[person].GetChosenMs() {
		return
	}
	s.setName(person, &wire.Profile{Name: said.GetName(), ChosenMs: said.GetChosenMs()})
	s.Put(chosenName+person.String(), wire.Marshal(s.names[person]))
}

func (s *Session) setName(person demes.AccountID, chosen *wire.Profile) {
	if s.names == nil {
		s.names = map[demes.AccountID]*wire.Profile{}
	}
	s.names[person] = chosen
}

// nameOf returns what a member is called: what its person has chosen, while one of their devices has that name.
func (s *Session) nameOf(m *ledger.Member) string {
	if chosen := s.names[m.Account].GetName(); chosen != "" && chosen != m.Name {
		for _, other := range s.state.Members {
			if other.Account == m.Account && other.Name == chosen {
				return chosen
			}
		}
	}
	return m.Name
}

// frozenName returns the name under which a device's person was blocked, if a new one must not reach the user. Else it is empty.
func (s *Session) frozenName(d demes.DeviceID) string {
	if s.BlockOf(d).Allows(gate.Respond) {
		return ""
	}
	return s.config.Consent.BlockedAs(s.PersonOf(d))
}

// Screen returns lines between the messages without such names.
func (s *Session) Screen(changes []demes.ChangeView) (out []demes.ChangeView) {
	frozen := func(p demes.ChangePerson) string {
		d, _ := demes.ParseDeviceID(p.Device) // there may be none
		return s.frozenName(d)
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

// restoreNames reads them from saved values. Without one, each device is shown with its own.
func (s *Session) restoreNames(values map[string][]byte) {
	for name, value := range values {
		if account, is := strings.CutPrefix(name, chosenName); is {
			person, err := demes.ParseAccountID(account)
			if chosen := (&wire.Profile{}); err == nil && wire.Unmarshal(value, chosen) == nil {
				s.setName(person, chosen)
			}
		}
	}
}
