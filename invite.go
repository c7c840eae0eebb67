package demes

import "time"

// OpenInviteView is an invite link that still lets somebody in. The link itself is not part of
// it: the chat does not know its secret.
type OpenInviteView struct {
	ID        string    `json:"id"`
	By        Peer      `json:"by" doc:"The device that made it."`
	UsesLeft  int       `json:"uses_left" doc:"How many more can join with it."`
	ExpiresAt time.Time `json:"expires_at"`
	History   bool      `json:"history" doc:"People who join with it can see earlier messages."`
	Keeper    bool      `json:"keeper" doc:"Only a keeper can join with it."`
	For       string    `json:"for,omitempty" doc:"The person whom this device has invited by name with it."`
	CanCancel bool      `json:"can_cancel" doc:"This device made it, or this user is the founder or an admin."`
}
