package transcript

import (
	"encoding/json"
	"errors"
	"slices"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// An entry can carry what it has changed in the chat. The entry proves the place, the time, the sort of
// change and who made it, and with its payload a new title, timer or role. It cannot prove who came or
// went, or a new name: those payloads have the members' network addresses, and stay out of the file.
// That, and that no change is missing, only the members' signatures prove.

// madeBy lists the kinds of changes that an event of each kind can make, if it is not void.
var madeBy = map[demes.Kind][]demes.ChangeKind{
	demes.KindCommit:   {demes.ChangeJoined, demes.ChangeDeviceAdded, demes.ChangeRemoved, demes.ChangeDeviceRemoved, demes.ChangeRole},
	demes.KindLeave:    {demes.ChangeLeft, demes.ChangeDeviceRemoved},
	demes.KindRole:     {demes.ChangeRole},
	demes.KindProfile:  {demes.ChangeName},
	demes.KindSettings: {demes.ChangeTimer},
	demes.KindKeeper:   {demes.ChangeKeeperAdded, demes.ChangeKeeperRemoved},
	demes.KindStart:    {demes.ChangeStarted},
	demes.KindAmend:    {demes.ChangeTitle},
}

// Exported returns the changes that a transcript can carry. Members of all releases sign their hash, so it omits the
// kinds that earlier ones do not derive, and names the device that granted a timer request.
func Exported(changes []demes.ChangeView) (out []demes.ChangeView) {
	for _, c := range changes {
		if c.Via != nil {
			c.By, c.Via = c.Via, nil
		}
		if isKnown(c.Kind) {
			out = append(out, c)
		}
	}
	return out
}

// ShowsPayload reports whether the payload of an event belongs beside its changes.
func ShowsPayload(kind demes.Kind) bool { return kind == demes.KindRole || kind == demes.KindSettings }

// HashChanges returns what members sign of the changes in a part of a chat.
func HashChanges(changes []demes.ChangeView) []byte {
	sum := demes.Sum(marshalChanges(changes))
	return sum[:]
}

func marshalChanges(changes []demes.ChangeView) []byte {
	data, _ := json.Marshal(append([]demes.ChangeView{}, changes...)) // they were read from JSON, or are stored as that
	return data
}

// hasChanges reports whether a signed hash is that of the file's changes. An editor may have
// composed or decomposed the letters of their names.
func (m *Transcript) hasChanges(signed []byte) bool {
	data := marshalChanges(m.Changes)
	is := func(data []byte) bool { sum := demes.Sum(data); return slices.Equal(signed, sum[:]) }
	return is(data) || is(norm.NFC.Bytes(data)) || is(norm.NFD.Bytes(data))
}

// verifyChanges checks that event e could have made the membership and settings changes that its proof claims, and
// appends them to the transcript.
func (m *Transcript) verifyChanges(e *demes.Event, p *Proof) error {
	if len(p.Payload) > 0 {
		if _, err := wire.ReadEvent(&wire.Event{Body: p.Body, Signature: p.Signature, Payload: p.Payload}); err != nil {
			return errors.New("has another payload than its author signed")
		}
	}
	for _, c := range p.Changes {
		if !isKnown(c.Kind) {
			return wire.ErrNewer
		}
		placed := (c.AfterPosition == m.position || len(m.Messages) == 0) && c.At.Equal(demes.ChangeTime(p.LogMs))
		possible := placed && canMake(e.Kind, p.Void, c.Kind) && isBy(e, c)
		signed := possible && matchesSigned(e, p, c)
		if !signed || !m.accountMatches(c.By) || !m.accountMatches(c.Member) {
			return errors.New("has not changed what the file says")
		}
	}
	m.Changes = append(m.Changes, p.Changes...)
	return nil
}

func isKnown(change demes.ChangeKind) bool {
	for _, kinds := range madeBy {
		if slices.Contains(kinds, change) {
			return true
		}
	}
	return false
}

// canMake reports whether an event can make a kind of change. A void one can only silence somebody.
func canMake(kind demes.Kind, void string, change demes.ChangeKind) bool {
	if void == "" {
		return slices.Contains(madeBy[kind], change)
	}
	removes := change == demes.ChangeRemoved || change == demes.ChangeDeviceRemoved
	silencesFork := void == ledger.VoidFork && removes
	isLateCommit := void == ledger.VoidEpoch && kind == demes.KindCommit
	departs := removes || change == demes.ChangeLeft
	return silencesFork || isLateCommit && departs
}

// isBy reports whether a change names the author of its event as the one who made it.
func isBy(e *demes.Event, c demes.ChangeView) bool {
	if c.Kind == demes.ChangeLeft || e.Kind == demes.KindLeave || e.Kind == demes.KindProfile {
		return c.By == nil && c.Member != nil && c.Member.Device == e.ID.Device.String()
	}
	if c.By == nil {
		return c.Member != nil
	}
	return c.By.Device == e.ID.Device.String()
}

// matchesSigned reports whether the new title, timer or role in a change is the one that the event's author
// signed.
func matchesSigned(e *demes.Event, p *Proof, c demes.ChangeView) bool {
	switch {
	case c.Kind == demes.ChangeTitle:
		said, err := wire.OpenContent(e, p.Plain)
		title, is := said.GetAmend().GetKind().(*wire.Amend_Title)
		return wire.IsStorable(err) && is && norm.NFC.String(title.Title) == norm.NFC.String(c.Title)
	case c.Kind == demes.ChangeTimer:
		settings := &wire.Settings{}
		_, err := wire.ReadEvent(&wire.Event{Body: p.Body, Signature: p.Signature, Payload: p.Payload}) // it may be empty
		if err != nil || wire.Unmarshal(p.Payload, settings) != nil {
			return false
		}
		return c.DisappearAfterS != nil && *c.DisappearAfterS == (settings.GetDisappearAfterMs()+999)/1000
	case c.Kind == demes.ChangeRole && e.Kind == demes.KindRole:
		role := &wire.Role{}
		if len(p.Payload) == 0 || wire.Unmarshal(p.Payload, role) != nil {
			return false
		}
		sameRole := role.GetRole() == ledger.RoleNumber(c.Role)
		return sameRole && c.Member != nil && c.Member.Account == demes.AccountID(wire.HashOf(role.GetAccount())).String()
	}
	return true
}

// accountMatches reports whether the account that a change names for a person agrees with the one that the file
// proves for the device, if any. It is true for nil.
func (m *Transcript) accountMatches(p *demes.ChangePerson) bool {
	if p == nil {
		return true
	}
	device, err := demes.ParseDeviceID(p.Device)
	account, proven := m.Accounts[device]
	if err != nil {
		return false
	}
	return !proven || p.Account == "" || p.Account == account.String()
}

// sentences returns the changes of an entry in words.
func sentences(changes []demes.ChangeView) (out []string) {
	for _, c := range changes {
		out = append(out, c.Sentence())
	}
	return out
}
