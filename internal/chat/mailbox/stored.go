package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/session"
)

// storedJoinBoxes names an embedded field of storedState.
type storedJoinBoxes = joinbox.Stored

// storedState is the part of the mailbox that survives a restart. It is stored as JSON under its field names.
type storedState struct {
	changed bool // since it was last persisted

	Boxes       []*box          // oldest first
	Deferred    *deferredBox    `json:",omitempty"`
	ConfirmedAt int64           `json:",omitempty"` // the confirmed time in Unix ms; see clock.go
	InvitesRead invitesPosition `json:",omitzero"`
	storedJoinBoxes

	cursor
	Line   uint64     // of the log that the cursor and the inventory refer to
	Signed signedHead // the newest signed head that matches the local log
	Cut    cutOrder   `json:",omitzero"`

	Inventory   inventory.Inventory `json:",omitzero"`
	Owed        inventory.Table     `json:",omitzero"`
	StaleBefore int64               `json:",omitempty"` // Unix ms; copies from before have been marked stale
	Refilling   bool                `json:",omitempty"` // a reader lacks something older that it cannot get at the relays yet
	Reposted    int64               // Unix ms of the last repeatOwn; 0: no copy at the relays can be relied on

	HasInventory bool // false: an earlier release has stored this

	Recipients  map[demes.DeviceID]*recipient
	Unheard     uint64 // log index at which the mailbox was turned on, until another member knows of it; then 0
	LineAt      int64  `json:",omitempty"` // Unix ms when this device entered Line
	ContestedAt int64  `json:",omitempty"` // Unix ms of the last letter from a rival line
	RelaysAt    uint64 `json:",omitempty"` // log index at which the relays last changed
	SparesAt    uint64 `json:",omitempty"` // the same for the spare relays
	OnSpares    bool   `json:",omitempty"` // only a spare relay has taken this device's last letter

	Expelled     map[demes.DeviceID]*recipient `json:",omitempty"` // former members that may not know it
	FormerRelays []string                      `json:",omitempty"` // newest first
	Leads        []*lead                       `json:",omitempty"`
	LinkRelays   []string                      `json:",omitempty"` // of the last invite link that the user opened
	DrainsUntil  int64                         `json:",omitempty"` // Unix ms at which the last read of a mailbox that is off is given up; 0: it is done
	LinkAt       int64                         `json:",omitempty"` // Unix ms

	Revoked       []byte `json:",omitempty"` // the hash of the revocations for which a letter was last scheduled
	RevokedPosted []byte `json:",omitempty"` // that hash in the last letter that a relay has accepted
	OwesLetter    bool   `json:",omitempty"` // the others lack this device's word on its box, revocations or consent
	RemovalFrom   uint64 `json:",omitempty"` // letters from this number on have the user's last removal; 0: one is posted

	Began   uint64 // no letter of this membership has a lower number
	Number  uint64 // of this device's last letter
	Last    uint64 // the number of the last letter that a relay has accepted
	Marked  uint64 // this device's last event that a letter names
	Vouches bool   // the box would show if this device were an old copy
	ReadAt  int64  // Unix ms when the box was last read to its end
	CopyID  string `json:",omitempty"` // the last copyID passed to SetEnabled

	LastRelease uint32 `json:",omitempty"` // that wrote the letter Last; 0: one before 9

	Resend   uint64 // ID of this device's unanswered resend request; 0: none
	ResendAt int64  // Unix ms when that request was made

	LostAt int64 `json:",omitempty"` // Unix ms when it last found that the relays had lost letters

	Seed    []byte // of the key in this device's enclosure request; nil: no response is awaited
	Asked   []byte // hash of what it requested
	AskedAt int64  // Unix ms

	Wanted      []byte `json:",omitempty"` // the last value of Asked
	WantedSince int64  `json:",omitempty"` // Unix ms since when that has been requested in vain

	ContentsUpTo uint64     `json:",omitempty"` // the contents of its history up to this index have not arrived
	PartAt       int64      `json:",omitempty"` // Unix ms when the last part of that arrived
	Parts        partBudget `json:",omitzero"`
	Enclosed     uint64     `json:",omitempty"` // the relays have this device's events up to here in a guest's history

	EarlyPosted   []receipts.Early `json:",omitempty"` // the early receipts in this device's last letter
	ReadPosted    uint64           `json:",omitempty"` // the read receipt in this device's last letter
	LacksPosted   session.Lacks    `json:",omitzero"`  // the missing contents in this device's last letter
	CouncilPosted demes.Hash       `json:",omitzero"`  // the councilHash when the whole order was last posted
	SidePosted    sideNews         `json:",omitzero"`  // what this device's last letter said of its side
}
