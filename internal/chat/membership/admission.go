package membership

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// The commit that adds a device can be lost with its line. So the member who welcomes the device signs
// that it was let in, and the device shows that to members who do not know it (docs/protocol.md#admissions).

// valueAdmission is the name under which this device's admission is stored.
const valueAdmission = "admission"

// admissionMost is how many continuations, and how many former devices, an admission names at most.
const admissionMost = 32

// admissionOf signs that a device is a member.
func (m *Membership) admissionOf(member *ledger.Member) *wire.Admission {
	body := &wire.AdmissionBody{Chat: m.s.RawChatID(), Device: member.Device[:], Line: m.s.State().Head.Line, SinceIndex: member.SinceIndex}
	path, _ := m.s.Lines().Path(body.Line)
	for _, one := range path[max(0, len(path)-admissionMost):] {
		body.Continuations = append(body.Continuations, one.Raw)
	}
	gone := demes.SortedDevices(m.s.State().Gone)
	slices.SortStableFunc(gone, func(a, b demes.DeviceID) int {
		return cmp.Compare(m.s.State().Gone[b].Index, m.s.State().Gone[a].Index)
	})
	for _, d := range gone[:min(len(gone), admissionMost)] {
		body.Out = append(body.Out, d[:])
	}
	return wire.SealAdmission(m.s.Config().Key, body)
}

// KeepAdmission stores the admission with which this device was welcomed, if it is one.
func (m *Membership) KeepAdmission(admission *wire.Admission) {
	if _, err := wire.OpenAdmission(admission, m.s.ChatID(), m.s.Self()); err == nil {
		m.admission = admission
	}
	m.s.Put(valueAdmission, wire.Marshal(m.admission))
}

func (m *Membership) restoreAdmission(raw []byte) error {
	if len(raw) == 0 {
		return nil
	}
	m.admission = &wire.Admission{}
	return wire.Unmarshal(raw, m.admission)
}

// Vouches reports whether an admission is as good as an invite here. Its signer may invite, or has left
// and this device has seen the newcomer as a member. This log does not have it, and nobody has been removed
// whose removal it could have missed: that person may have had the link.
func (m *Membership) Vouches(device demes.DeviceID, admission *wire.Admission) bool {
	by := wire.Device(admission.GetDevice())
	mayInvite := !m.s.IsOut(by) && m.s.State().MayInvite(by)
	sawItIn := m.s.CertOf(device) != nil && (m.s.Departed(by) || m.s.IsDeparting(m.s.PersonOf(by))) && !m.s.WasRemoved(m.s.PersonOf(by))
	if !mayInvite && !sawItIn {
		return false
	}
	body, err := wire.OpenAdmission(admission, m.s.ChatID(), device)
	if err != nil {
		return false
	}
	known := &lines.Lines{Known: maps.Clone(m.s.Lines().Known)}
	for _, raw := range body.GetContinuations() {
		if one, err := lines.ReadContinuation(raw, m.s.ChatID()); err == nil && known.Known[one.Line] == nil {
			known.Add(one)
		}
	}
	saw := func(d demes.DeviceID, line, index uint64) bool { // that a device went out at an index of a line
		return index != 0 && index < body.GetSinceIndex() && index <= known.SharedUpTo(body.GetLine(), line) ||
			slices.ContainsFunc(body.GetOut(), func(out []byte) bool { return wire.Device(out) == d })
	}
	head := m.s.State().Head
	if body.GetSinceIndex() <= min(head.Index, known.SharedUpTo(body.GetLine(), head.Line)) {
		return false // this log has that membership, and its end
	}
	if m.s.Config().Planted.Has(planted.Trusting) {
		return true
	}
	for d, gone := range m.s.State().Gone {
		if mayBeRemoved := d == device || !m.s.Departed(d) && !gone.Keeper; mayBeRemoved && !saw(d, head.Line, gone.Index) {
			return false
		}
	}
	missed := func(r *wire.Removal) bool {
		return r.GetPerson() && !saw(wire.Device(r.GetDevice()), r.GetLine(), r.GetIndex())
	}
	return !slices.ContainsFunc(slices.Concat(m.s.Excluded().GetRemovals(), m.s.PendingRemovals()), missed)
}

// Admission returns this device's admission; nil: it has none.
func (m *Membership) Admission() *wire.Admission { return m.admission }
