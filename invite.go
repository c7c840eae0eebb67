package demes

import "time"

// Contact is what a node on this machine may learn of a lobby that takes knocks.
type Contact struct {
	PeerID    string   `json:"peer_id"`
	Device    string   `json:"device"`
	Addresses []string `json:"addresses"`
}

// JoinState is how far a join has come.
type JoinState string

// The states of a join.
const (
	JoinConnecting JoinState = "connecting"
	JoinKnocking   JoinState = "knocking"
	JoinWaiting    JoinState = "waiting" // admitted, or to be admitted once the members can
	JoinJoined     JoinState = "joined"
	JoinRefused    JoinState = "refused"
	JoinFailed     JoinState = "failed"
)

// Attempt is one address that was tried, and how it went.
type Attempt struct {
	Address string `json:"address"`
	Result  string `json:"result"`

	CodedResult Words `json:"coded_result,omitempty" doc:"The result as codes and values, for translation."`
}

// JoinView is a join as this device sees it.
type JoinView struct {
	Join    string       `json:"join"`
	State   JoinState    `json:"state"`
	Chat    string       `json:"chat,omitempty"`
	Title   string       `json:"title,omitempty"`     // of a chat that this device comes back into
	Code    string       `json:"code,omitempty"`      // six digits to compare, when knocking over a LAN
	Problem *ProblemView `json:"problem,omitempty"`   // why it failed, or why it does not go on yet
	Waits   string       `json:"waits_for,omitempty"` // who has to be online before the members can admit: "1 of Ann, Bo"
	Tried   []Attempt    `json:"tried"`

	CodedWaits Words `json:"coded_waits_for,omitempty" doc:"waits_for as codes and values, for translation."`

	InvitedBy  string     `json:"invited_by,omitempty" doc:"The name that the link gives for its maker."`
	ExpiresAt  *time.Time `json:"expires_at,omitempty" doc:"When the link expires. The join waits until then, also across restarts."`
	Unanswered bool       `json:"unanswered,omitempty" doc:"No member has answered in the time that this usually takes. The join goes on."`
	OwnMailbox bool       `json:"own_mailbox,omitempty" doc:"The link names the chat's own server, which needs no consent to public relays."`
	Mailbox    bool       `json:"mailbox,omitempty" doc:"The link names relays. They are contacted only if the network settings allow mailboxes."`
	Mailed     bool       `json:"mailed,omitempty" doc:"A relay has taken the request. A member finds it there, even if this device goes offline."`
	Notifies   bool       `json:"notifies,omitempty" doc:"The chat's server can notify this browser when the request is answered. Offer to subscribe."`

	NeedsApproval bool `json:"needs_approval,omitempty" doc:"An admin has to approve each guest of this link."`

	Unreachable bool `json:"unreachable,omitempty" doc:"A member is online, but its network and this one cannot connect. The join goes on."`

	AwaitedDevices []string    `json:"awaited_devices,omitempty" doc:"The user's own devices without which the members cannot admit this one. The user starts them, or revokes them if they are lost."`
	PrivateWith    *PersonView `json:"private_with,omitempty" doc:"Who has begun this private chat with the user. Show it among the chats."`
}

// InviteView is an invite that was just made. The link holds a secret.
type InviteView struct {
	Link      string    `json:"link" doc:"It begins with demes://, or with the address of the browser app if the network settings have one and it is for people."`
	QRSVG     string    `json:"qr_svg"`
	ExpiresAt time.Time `json:"expires_at"`
	ID        string    `json:"id,omitempty" doc:"By which the link of a chat is listed and cancelled. A link for a new device has none."`
	OnlyHere  bool      `json:"only_here,omitempty" doc:"The link names no other device, and the DHT is off. While this device is offline, guests find other members only in their own local network."`
	Approval  bool      `json:"approval,omitempty" doc:"It is the group's lasting link, and an admin has to approve each guest."`
}

// OpenInviteView is an invite link that still lets somebody in. The link itself is not part of
// it: the chat does not know its secret.
type OpenInviteView struct {
	ID        string    `json:"id"`
	By        Peer      `json:"by" doc:"The device that made it."`
	UsesLeft  int       `json:"uses_left" doc:"How many more can join with it."`
	ExpiresAt time.Time `json:"expires_at"`
	History   bool      `json:"history" doc:"People who join with it now can see earlier messages, as the chat's setting decides."`
	Keeper    bool      `json:"keeper" doc:"Only a keeper can join with it."`
	For       string    `json:"for,omitempty" doc:"The person who is added by name with it."`
	Account   string    `json:"account,omitempty" doc:"That person's account. They read from when they were added."`
	CanCancel bool      `json:"can_cancel" doc:"This device made it, or this user is the founder or an admin."`
	Lasting   bool      `json:"lasting,omitempty" doc:"It is the group's one lasting link."`
	Approval  bool      `json:"approval,omitempty" doc:"An admin has to approve each guest."`
}
