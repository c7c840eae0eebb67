package demes

// StatusView is the one thing that a chat tells its user about delivery. The chat's other fields have the details.
type StatusView struct {
	Cause   StatusCause  `json:"cause" enum:"removed,stalled,no_keys,invited,awaits_member,posting,partly_posted,overdue,incompatible,unreachable,unsent,consent,files_later,files_tomorrow,behind,mailed,stored,change,knocks,invite,partly_delivered" doc:"Later releases may add causes."`
	Action  StatusAction `json:"action,omitempty" enum:"delivery,continue" doc:"What helps: choosing a mailbox or server, or continuing without the missing devices."`
	Warning bool         `json:"warning,omitempty" doc:"Messages do not get through, and waiting does not help."`
	Lacking []PersonView `json:"lacking,omitempty" doc:"With partly_delivered: the people who have not confirmed the message."`
	Expires bool         `json:"expires,omitempty" doc:"With unsent: the message's timer runs already, so it may disappear before anybody gets it."`

	CanClose bool `json:"can_close,omitempty" doc:"Everything has left this device, so DeMes may be closed. A client also checks its own queue."`
	ComeBack bool `json:"come_back,omitempty" doc:"With invited: the user has to open DeMes again after the invited have, before they can read."`
}

// StatusCause says what a chat waits for.
type StatusCause string

// The causes. A message is one that this device has written.
const (
	StatusRemoved         StatusCause = "removed"          // the user is being removed
	StatusStalled         StatusCause = "stalled"          // the host has long done nothing for this device
	StatusNoKeys          StatusCause = "no_keys"          // new keys need voters who are missing
	StatusInvited         StatusCause = "invited"          // messages wait for people whose invitations are mailed
	StatusAwaitsMember    StatusCause = "awaits_member"    // see ChatView.AwaitsMember
	StatusPosting         StatusCause = "posting"          // the mailbox lacks a message or file, or no connected device has taken a message
	StatusPartlyPosted    StatusCause = "partly_posted"    // see ChatView.Unposted
	StatusOverdue         StatusCause = "overdue"          // see ChatView.OffersContinue
	StatusIncompatible    StatusCause = "incompatible"     // another device has an incompatible release
	StatusUnreachable     StatusCause = "unreachable"      // neither a link nor the mailbox reaches somebody
	StatusUnsent          StatusCause = "unsent"           // a message waits for a link
	StatusConsent         StatusCause = "consent"          // the user has not been asked about the chat's public mailbox
	StatusFilesLater      StatusCause = "files_later"      // see WaitsForLater
	StatusFilesTomorrow   StatusCause = "files_tomorrow"   // see WaitsForTomorrow
	StatusBehind          StatusCause = "behind"           // see ChatView.Behind
	StatusMailed          StatusCause = "mailed"           // the mailbox has a message that no member has confirmed
	StatusStored          StatusCause = "stored"           // a keeper has such a message
	StatusChange          StatusCause = "change"           // a change of members waits for voters
	StatusKnocks          StatusCause = "knocks"           // so do people who knock
	StatusInvite          StatusCause = "invite"           // so does an invite of this device
	StatusPartlyDelivered StatusCause = "partly_delivered" // a few offline people lack the chat's last message
)

// StatusAction is what the user can do about a status.
type StatusAction string

// The actions.
const (
	ActionDelivery StatusAction = "delivery"
	ActionContinue StatusAction = "continue"
)

// StatusCause returns the cause of the chat's status, or "" if it has none.
func (c ChatView) StatusCause() StatusCause {
	if c.Status == nil {
		return ""
	}
	return c.Status.Cause
}
