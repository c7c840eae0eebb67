package metadata

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/wire"
)

// Only an admin's settings event changes a chat's timer. So in a private chat, the other person posts a timer request
// to the board, and an admin's device grants it with such an event (spec/contents.md#timer-requests).

// timerRequest is the board's current timer request.
type timerRequest struct {
	id      demes.EventID
	seconds int64
}

// SetProvisional sets the function that returns the metadata with the unsettled changes applied.
func (md *Metadata) SetProvisional(provisional func() View) { md.provisional = provisional }

// SetTimer changes the chat's timer, or requests that if the user is no admin. 0 turns it off.
func (md *Metadata) SetTimer(seconds int64) error {
	self := md.facts.Self()
	if !md.roster.MaySetTimer(self, 0) {
		return feature.AdminsOnly()
	}
	settings := md.outbox.NextSettings()
	settings.DisappearAfterS = seconds
	_, hasRequest := md.provisional().board[partTimer]
	isAdmin := md.roster.HasAdminRights(self, 0)
	supersedesRequest := hasRequest && md.roster.IsPrivate()
	if isAdmin && !supersedesRequest {
		return md.outbox.SetSettings(settings)
	}
	if err := outbox.CheckSettings(settings); err != nil {
		return err
	}
	change := &wire.BoardChange{Kind: &wire.BoardChange_TimerS{TimerS: uint32(seconds)}}
	_, err := md.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(change)}, "")
	if err != nil || !isAdmin {
		return err
	}
	_, err = md.outbox.Submit(demes.KindSettings, md.grantPayload(seconds, self), "")
	return err
}

// GrantTimerRequest queues the settings event for a settled, open timer request, if the user is an admin. It does so
// once per request, because two devices that see different requests would otherwise undo each other without end.
func (md *Metadata) GrantTimerRequest() {
	settled, has := md.board[partTimer]
	if !has || settled.event == md.granted || !md.roster.HasAdminRights(md.facts.Self(), 0) {
		return
	}
	isInForce := int64(settled.change.GetTimerS())*1000 == md.facts.State().Settings.DisappearAfter
	if isInForce || !md.isOpen(settled) {
		return
	}
	request, isUngranted := md.ungrantedTimerRequest()
	if !isUngranted || request.id != settled.event {
		return
	}
	_, err := md.outbox.Submit(demes.KindSettings, md.grantPayload(request.seconds, request.id.Device), "")
	if err == nil {
		md.granted = request.id
	}
}

// ExpectedGrant returns the event with which the founder will grant the open timer request, for display. It returns
// nil if there is nothing to grant.
func (md *Metadata) ExpectedGrant() *demes.Event {
	request, isUngranted := md.ungrantedTimerRequest()
	if !isUngranted {
		return nil
	}
	return &demes.Event{
		ID: demes.EventID{Device: md.facts.State().Founder, Seq: math.MaxInt64}, Kind: demes.KindSettings,
		Payload: md.grantPayload(request.seconds, request.id.Device), SentAt: md.facts.Now().Wall,
	}
}

// grantPayload returns the payload of a settings event that grants a device's timer request.
func (md *Metadata) grantPayload(seconds int64, askedBy demes.DeviceID) []byte {
	settings := outbox.PutSettings(md.outbox.NextSettings())
	settings.DisappearAfterMs, settings.TimerAskedBy = seconds*1000, askedBy[:]
	return wire.Marshal(settings)
}

// requestedTimer returns the timer of the open request in ms, unless that is granted.
func (md *Metadata) requestedTimer() (afterMs int64, isRequested bool) {
	request, isUngranted := md.ungrantedTimerRequest()
	return request.seconds * 1000, isUngranted
}

// ungrantedTimerRequest returns the last timer request, settled or not, if it is open and no known event grants it.
func (md *Metadata) ungrantedTimerRequest() (timerRequest, bool) {
	if !md.roster.IsPrivate() {
		return timerRequest{}, false
	}
	p, has := md.provisional().board[partTimer]
	request := timerRequest{p.event, int64(p.change.GetTimerS())}
	return request, has && md.isOpen(p) && request.seconds != md.outbox.NextSettings().DisappearAfterS
}

// isOpen reports whether a timer request still applies: its author is an unblocked member, and no admin has changed
// the timer since without a request.
func (md *Metadata) isOpen(p posting) bool {
	by, index := p.event.Device, p.proof.GetIndex()
	me := md.facts.State().Members[md.facts.Self()]
	hasAuthor := md.facts.State().DevicesOf(md.roster.PersonOf(by)) > 0 && md.roster.BlockOf(by) == 0
	if me == nil || !hasAuthor || !md.roster.IsPrivate() {
		return false
	}
	if index == 0 {
		return true
	}
	if index <= me.SinceIndex { // this device may lack the changes that followed
		return false
	}
	overrides := func(c demes.ChangeView) bool { return c.Kind == demes.ChangeTimer && c.Via == nil }
	for _, changes := range md.changes.Between(index, md.facts.State().Head.Index) {
		if slices.ContainsFunc(changes, overrides) {
			return false
		}
	}
	return true
}
