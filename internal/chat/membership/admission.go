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
	body := &wire.AdmissionBody{Chat: m.ChatID[:], Device: member.Device[:], Line: m.State.Head.Line, SinceIndex: member.SinceIndex}
	path, _ := m.Lines.Path(body.Line)
	for _, one := range path[max(0, len(path)-admissionMost):] {
		body.Continuations = append(body.Continuations, one.Raw)
	}
	gone := demes.SortedDevices(m.State.Gone)
	slices.SortStableFunc(gone, func(a, b demes.DeviceID) int { return cmp.Compare(m.State.Gone[b].Index, m.State.Gone[a].Index) })
	for _, d := range gone[:min(len(gone), admissionMost)] {
		body.Out = append(body.Out, d[:])
	}
	return wire.SealAdmission(m.Config.Key, body)
}

// KeepAdmission stores the admission with which this device was welcomed, if it is one.
func (m *Membership) KeepAdmission(admission *wire.Admission) {
	if _, err := wire.OpenAdmission(admission, m.ChatID, m.Self); err == nil {
		m.Admission = admission
	}
	m.Put(valueAdmission, wire.Marshal(m.Admission))
}

func (m *Membership) restoreAdmission(raw []byte) error {
	if len(raw) == 0 {
		return nil
	}
	m.Admission = &wire.Admission{}
	return wire.Unmarshal(raw, m.Admission)
}

// Vouches reports whether an admission is as good as an invite here. Its signer may invite, or has left
// and this device has seen the newcomer as a member. This log does not have it, and nobody has been removed
// whose removal it could have missed: that person may have had the link.
func (m *Membership) Vouches(device demes.DeviceID, admission *wire.Admission) bool {
	by := wire.Device(admission.GetDevice())
	mayInvite := !m.IsOut(by) && m.State.MayInvite(by)
	sawItIn := m.CertOf(device) != nil && (m.Departed(by) || m.IsDeparting(m.PersonOf(by))) && !m.WasRemoved(m.PersonOf(by))
	if !mayInvite && !sawItIn {
		return false
	}
	body, err := wire.OpenAdmission(admission, m.ChatID, device)
	if err != nil {
		return false
	}
	known := &lines.Lines{Known: maps.Clone(m.Lines.Known)}
	for _, raw := range body.GetContinuations() {
		if one, err := lines.ReadContinuation(raw, m.ChatID); err == nil && known.Known[one.Line] == nil {
			known.Add(one)
		}
	}
	saw := func(d demes.DeviceID, line, index uint64) bool { // that a device went out at an index of a line
		return index != 0 && index < body.GetSinceIndex() && index <= known.SharedUpTo(body.GetLine(), line) ||
			slices.ContainsFunc(body.GetOut(), func(out []byte) bool { return wire.Device(out) == d })
	}
	head := m.State.Head
	if body.GetSinceIndex() <= min(head.Index, known.SharedUpTo(body.GetLine(), head.Line)) {
		return false // this log has that membership, and its end
	}
	if m.Config.Planted.Has(planted.Trusting) {
		return true
	}
	for d, gone := range m.State.Gone {
		if mayBeRemoved := d == device || !m.Departed(d) && !gone.Keeper; mayBeRemoved && !saw(d, head.Line, gone.Index) {
			return false
		}
	}
	missed := func(r *wire.Removal) bool {
		return r.GetPerson() && !saw(wire.Device(r.GetDevice()), r.GetLine(), r.GetIndex())
	}
	return !slices.ContainsFunc(slices.Concat(m.Excluded.GetRemovals(), m.PendingRemovals()), missed)
}
