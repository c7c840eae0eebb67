package outbox

import (
	"crypto/ed25519"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Edits, deletions and reactions are events of their own, encrypted like messages. Every device decides which of
// them are valid when it displays a message, by the same rules and the same log (spec/contents.md#amends).

// Edit changes the text of a message that the user wrote.
func (o *Outbox) Edit(target demes.EventID, text string) error {
	if err := feature.CheckText(text); err != nil {
		return err
	}
	if e := o.findSigned(target); e != nil && e.Plain == nil && o.roster.IsMine(target.Device) { // its timer is not known, and the edit could outlast it
		return demes.Problem(demes.CodeWrongPhase, "This message cannot be read on this device yet", "Edit it when another member has supplied it.")
	}
	return o.SubmitAmend(&wire.Amend{Target: wire.PutRef(target), Kind: &wire.Amend_Edit{Edit: text}})
}

// Delete deletes a message for everybody. Users can delete their own messages; the founder and admins can delete
// any.
func (o *Outbox) Delete(target demes.EventID) error {
	return o.SubmitAmend(&wire.Amend{Target: wire.PutRef(target), Kind: &wire.Amend_Delete{Delete: true}})
}

// React adds the user's emoji reaction to a message, or removes it if on is false.
func (o *Outbox) React(target demes.EventID, emoji string, on bool) error {
	emoji = wire.PutEmoji(emoji)
	a := &wire.Amend{Target: wire.PutRef(target), Kind: &wire.Amend_React{React: emoji}}
	if !wire.ValidEmoji(emoji) || wire.ClosesPoll(a) {
		return demes.Problem(demes.CodeBadInput, "This is no emoji to react with", "Use one emoji.")
	}
	if !on {
		a.Kind = &wire.Amend_Unreact{Unreact: emoji}
	}
	return o.SubmitAmend(a)
}

// SubmitAmend queues an edit, deletion, reaction or other change to a message. It returns an error if the user is
// not allowed to make it.
func (o *Outbox) SubmitAmend(a *wire.Amend) error {
	target := wire.GetRef(a.GetTarget())
	if !o.roster.MayAmend(o.facts.Self(), target.Device, a, 0) {
		return demes.Problem(demes.CodeNotAllowed, "This message is not yours",
			"Only its author can change it. The founder and admins can delete it.")
	}
	if _, err := o.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: a}, ""); err != nil {
		return err
	}
	o.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: target})
	return nil
}

// NextSettings returns the chat's settings as they will be once all pending and queued changes are committed. Base
// any new change on this result: a settings event overwrites every setting, so starting from the committed values
// would undo the uncommitted changes.
func (o *Outbox) NextSettings() demes.SettingsView {
	now := o.facts.State().Settings
	v := demes.SettingsView{AdminsInvite: now.AdminsInvite, DisappearAfterS: now.DisappearAfter / 1000, Copies: now.FileCopies()}
	read := func(by demes.DeviceID, kind demes.Kind, payload []byte) {
		if next := (&wire.Settings{}); kind == demes.KindSettings && o.roster.HasAdminRights(by, 0) && wire.Unmarshal(payload, next) == nil {
			v = demes.SettingsView{AdminsInvite: next.GetAdminsInvite(), DisappearAfterS: next.GetDisappearAfterMs() / 1000, Copies: int(next.GetCopies())}
		}
	}
	for _, e := range o.facts.Pending().InOrder() {
		read(e.ID.Device, e.Kind, e.Payload)
	}
	for _, item := range o.unsigned {
		read(o.facts.Self(), item.Kind, item.Payload)
	}
	return v
}

// SetSettings queues a change of the chat's settings. Only the founder and admins can do this.
func (o *Outbox) SetSettings(v demes.SettingsView) error {
	me := o.facts.State().Members[o.facts.Self()]
	if me == nil || me.Role == demes.RoleMember {
		return feature.AdminsOnly()
	}
	if err := CheckSettings(v); err != nil {
		return err
	}
	_, err := o.Submit(demes.KindSettings, wire.Marshal(PutSettings(v)), "")
	return err
}

// CheckSettings returns an error for the user if a setting is out of range.
func CheckSettings(v demes.SettingsView) error {
	switch {
	case v.DisappearAfterS < 0 || v.DisappearAfterS > ledger.MaxDisappear/1000:
		return demes.Problem(demes.CodeBadInput, "The time cannot be used", "Choose at most one year, or 0 to keep messages.")
	case v.Copies < 0 || v.Copies == 1 || v.Copies > ledger.BaseMembers:
		return demes.ProblemOf(demes.CodeBadInput, "The number of copies cannot be used", demes.Wordsf("Choose a number from 2 to %d.", ledger.BaseMembers))
	}
	return nil
}

// PutSettings returns the payload of the settings event that sets v.
func PutSettings(v demes.SettingsView) *wire.Settings {
	return &wire.Settings{AdminsInvite: v.AdminsInvite, DisappearAfterMs: v.DisappearAfterS * 1000, Copies: uint32(v.Copies)}
}

// How long an invite is valid, in ms, and how often it can be used.
const (
	DefaultInviteTTL  = 7 * 24 * 3_600_000   // by default
	DefaultInviteUses = 10                   // by default
	InviteMaxTTL      = 365 * 24 * 3_600_000 // at most
)

// Invite queues an event that creates an invite to the chat, and returns the invite's expiry in Unix ms by the
// log's clock. key is the invite's public key; the caller retains the private key.
func (o *Outbox) Invite(key ed25519.PublicKey, uses uint32, validForMs int64) (notAfter int64, err error) {
	return o.invite(&wire.Invite{InviteKey: key, Uses: uses, BySetting: true}, validForMs)
}

// InviteByName is Invite for one person, who reads from the index at which they were added. 0 means now.
func (o *Outbox) InviteByName(key ed25519.PublicKey, uses uint32, validForMs int64, guest demes.AccountID, name string, addedAt uint64) (notAfter int64, err error) {
	return o.invite(&wire.Invite{InviteKey: key, Uses: uses, BySetting: true, Guest: guest[:], GuestName: name, ShownFrom: addedAt}, validForMs)
}

// InviteLasting queues the group's lasting invite, which replaces an earlier one. Only the founder and admins can do this.
func (o *Outbox) InviteLasting(key ed25519.PublicKey, needsApproval bool) (notAfter int64, err error) {
	state := o.facts.State()
	switch {
	case !o.roster.HasAdminRights(o.facts.Self(), 0):
		return 0, feature.AdminsOnly()
	case !state.Live || state.Rules() < wire.HistoryRules: // under older rules it would admit anybody
		return 0, demes.Problem(demes.CodeWrongPhase, "This group cannot have a lasting link yet", "Try again when it has started, and its members have updated DeMes.")
	}
	return o.invite(&wire.Invite{InviteKey: key, Uses: ledger.MaxInviteUses, Lasting: true, Approval: needsApproval}, InviteMaxTTL)
}

// InviteKeeper queues a single-use invite for a keeper (storage-only peer), and returns its expiry in Unix ms.
// Redeeming the invite grants no membership, not even to the keeper's operator.
func (o *Outbox) InviteKeeper(key ed25519.PublicKey) (notAfter int64, err error) {
	return o.invite(&wire.Invite{InviteKey: key, Uses: 1, Keeper: true}, DefaultInviteTTL)
}

// invite queues an invite after validating its limits and the user's right to invite. It returns the expiry time
// by the log's clock, in Unix ms.
func (o *Outbox) invite(invite *wire.Invite, validForMs int64) (notAfter int64, err error) {
	uses := invite.GetUses()
	usesInRange := uses > 0 && uses <= ledger.MaxInviteUses
	ttlInRange := validForMs > 0 && validForMs <= InviteMaxTTL
	if !usesInRange || !ttlInRange {
		return 0, demes.ProblemOf(demes.CodeBadInput, "The invite's limits are out of range",
			demes.Wordsf("Choose 1 to %d uses and at most one year.", ledger.MaxInviteUses))
	}
	if o.facts.State().Members[o.facts.Self()] != nil && !o.facts.State().MayInvite(o.facts.Self()) {
		return 0, feature.AdminsOnly()
	}
	if err := o.CheckCurrent(); err != nil && !invite.GetKeeper() {
		return 0, err
	}
	invite.NotAfterMs = max(o.facts.Now().Wall, o.facts.State().LogMs) + validForMs
	_, err = o.Submit(demes.KindInvite, wire.Marshal(invite), "")
	return invite.GetNotAfterMs(), err
}

// Rename changes the user's name in this chat, and the addresses of this device.
func (o *Outbox) Rename(name string, addresses []string) error {
	if me := o.facts.State().Members[o.facts.Self()]; me == nil || me.Name == name && slices.Equal(me.Addresses, addresses) {
		return nil
	}
	if !wire.ValidName(name) {
		return demes.ProblemOf(demes.CodeBadInput, "The name cannot be used",
			demes.Wordsf("A name has 1 to %d characters on one line.", demes.MaxName))
	}
	_, err := o.Submit(demes.KindProfile, wire.Marshal(&wire.Profile{Name: name, Addresses: addresses}), "")
	return err
}

// PublishName queues an event that announces the user's display name and this device's addresses to the chat's
// members. chosen holds the name and the time when the user picked it. The name must be valid, and applies to all
// the user's devices.
func (o *Outbox) PublishName(chosen *wire.Profile, addresses []string) error {
	_, err := o.Submit(demes.KindProfile, wire.Marshal(&wire.Profile{Name: chosen.GetName(), ChosenMs: chosen.GetChosenMs(), Addresses: addresses}), "")
	return err
}
