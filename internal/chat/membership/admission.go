package membership

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The commit that adds a device can be lost with its line (log branch). So the member who welcomes the device
// signs an admission, which the device presents to members who do not know it (spec/log.md#admissions).

// valueAdmission is the name under which this device's admission is stored.
var valueAdmission = storekey.NewChat("admission", storekey.OfDevice, storekey.KeptOnRejoin)

// maxAdmissionItems bounds both the continuations and the former devices that an admission lists.
const maxAdmissionItems = 32

// signAdmission returns an admission: this device's signed statement that the given member was added to the chat.
func (js *JoinServer) signAdmission(member *ledger.Member) *wire.Admission {
	body := &wire.AdmissionBody{Chat: js.facts.RawChatID(), Device: member.Device[:], Line: js.facts.State().Head.Line, SinceIndex: member.SinceIndex}
	// Include the latest forks of the log and the latest departures, so that a verifier can tell which member removals
	// the signer knew of.
	path, _ := js.facts.Lines().Path(body.Line)
	for _, one := range path[max(0, len(path)-maxAdmissionItems):] {
		body.Continuations = append(body.Continuations, one.Raw)
	}
	gone := demes.SortedDevices(js.facts.State().Gone)
	slices.SortStableFunc(gone, func(a, b demes.DeviceID) int {
		return cmp.Compare(js.facts.State().Gone[b].Index, js.facts.State().Gone[a].Index)
	})
	for _, d := range gone[:min(len(gone), maxAdmissionItems)] {
		body.Out = append(body.Out, d[:])
	}
	return wire.SealAdmission(js.facts.Config().Key, body)
}

// SaveAdmission persists the signed proof of membership that this device received when it joined. An invalid proof
// is ignored.
func (js *JoinServer) SaveAdmission(admission *wire.Admission) {
	if _, err := wire.OpenAdmission(admission, js.facts.ChatID(), js.facts.Self()); err == nil {
		js.admission = admission
	}
	js.out.Put(valueAdmission, wire.Marshal(js.admission))
}

// restoreAdmission decodes this device's stored admission (signed proof of membership). Empty input means that it
// has none.
func (js *JoinServer) restoreAdmission(raw []byte) error {
	if len(raw) == 0 {
		return nil
	}
	js.admission = &wire.Admission{}
	return wire.Unmarshal(raw, js.admission)
}

// AcceptsAdmission reports whether a device may join without an invite because it was already added on the other
// side of a network partition. The admission is the proof, signed by a member.
func (js *JoinServer) AcceptsAdmission(device demes.DeviceID, admission *wire.Admission) bool {
	by := wire.Device(admission.GetDevice())
	// The signer must have the right to invite. A signer that left voluntarily is accepted too, if this device already
	// knows the joiner.
	mayInvite := !js.roster.IsOut(by) && js.facts.State().MayInvite(by)
	sawItIn := js.roster.CertOf(device) != nil && js.leftVoluntarily(by)
	if !mayInvite && !sawItIn {
		return false
	}
	body, err := wire.OpenAdmission(admission, js.facts.ChatID(), device)
	if err != nil {
		return false
	}
	known := &lines.Lines{Known: maps.Clone(js.facts.Lines().Known)}
	for _, raw := range body.GetContinuations() {
		if one, err := lines.ReadContinuation(raw, js.facts.ChatID()); err == nil && known.Known[one.Line] == nil {
			known.Add(one)
		}
	}
	// saw reports whether the signer knew that d went out at an index of a line.
	saw := func(d demes.DeviceID, line, index uint64) bool {
		inSignersLog := index != 0 && index < body.GetSinceIndex() && index <= known.SharedUpTo(body.GetLine(), line)
		return inSignersLog || slices.ContainsFunc(body.GetOut(), func(out []byte) bool { return wire.Device(out) == d })
	}
	head := js.facts.State().Head
	if body.GetSinceIndex() <= min(head.Index, known.SharedUpTo(body.GetLine(), head.Line)) {
		return false // the local log already contains that addition, and the end of that membership
	}
	if js.facts.Config().Planted.Has(planted.Trusting) {
		return true
	}
	// The signer must have known of all member removals, since a removed person may have had the invite link.
	for d, gone := range js.facts.State().Gone {
		if mayBeRemoved := d == device || !js.roster.Departed(d) && !gone.Keeper; mayBeRemoved && !saw(d, head.Line, gone.Index) {
			return false
		}
	}
	missed := func(r *wire.Removal) bool {
		return r.GetPerson() && !saw(wire.Device(r.GetDevice()), r.GetLine(), r.GetIndex())
	}
	return !slices.ContainsFunc(slices.Concat(js.roster.Excluded().GetRemovals(), js.roster.PendingRemovals()), missed)
}

// leftVoluntarily reports whether the owner of a device has left the chat, or is leaving it, and was not removed.
func (js *JoinServer) leftVoluntarily(d demes.DeviceID) bool {
	left := js.roster.Departed(d) || js.roster.IsDeparting(js.roster.PersonOf(d))
	return left && !js.roster.WasRemoved(js.roster.PersonOf(d))
}

// Admission returns the signed proof that this device was added to the chat, or nil if it has none.
func (js *JoinServer) Admission() *wire.Admission { return js.admission }
