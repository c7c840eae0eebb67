// Package summary describes a chat to code outside its goroutine. Decisions use it, and never the page's view, whose ids
// are strings and whose content follows what is worth showing.
package summary

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Chat is an immutable snapshot of a chat.
type Chat struct {
	ID    demes.ChatID
	Phase demes.Phase // empty until the chat has been opened; all other fields are zero then
	Title string      // empty if the chat is named after its members

	IsNotes    bool
	IsRestored bool // it comes from a backup, and no member has admitted this device yet
	IsRequest  bool // the user has not accepted it; only a runner's summary has this
	IsTroubled bool // it has a problem, or goes on without this device
	HasMailbox bool

	WebApp             string   // its address of the browser app, or ""
	Successor          string   // the id of the accepted chat that replaces it, or ""
	ReplaceableOrigins []string // at which any member may add a server in place of a lost one

	Host          demes.DeviceID // zero: none is known
	IsProvisional bool           // nothing settles now

	// Members has the members by device, followed by the keepers.
	Members []Member
	// KnowsMembers is false if this device is out, and so no longer follows Members. A revoked device still knows them,
	// to notify them of its revocation.
	KnowsMembers bool
	Vacant       []demes.AccountID // members whose revoked device is or was in the chat
	OwnFormer    []demes.DeviceID  // the user's devices that are no longer in it
	SinceMs      int64             // log time at which its longest-standing device was added
}

// Member is a device in a chat.
type Member struct {
	Device  demes.DeviceID
	Account demes.AccountID
	Name    string
	Cert    *wire.DeviceCert  // nil for a keeper
	Server  *demes.ServerView // nil unless it is a keeper that has offered one

	ReplacedBy     demes.DeviceID // the keeper that has taken over this one's origin; zero: none
	HasFailedClaim bool           // it has not proved that it is at the origin that it offers

	IsKeeper  bool
	IsBrowser bool
	Votes     bool

	IsRevoked      bool
	IsLeaving      bool // its leave has settled
	HasLeft        bool // another person's leave has not settled yet
	IsBeingRemoved bool // its person is

	IsOnline   bool // and can be understood
	IsTooOld   bool // its release is, for this device
	SavesPower bool // as far as is known
	IsAsleep   bool // it saves power, and is online
	UsesMail   bool // it is offline, and has written letters lately
}

// IsServerInUse reports whether the chat's mailbox is at m.
func (m Member) IsServerInUse() bool { return m.Server != nil && m.Server.InUse }

// IsHomeServer reports whether m is the chat's server, and takes further chats of its members.
func (m Member) IsHomeServer() bool { return m.IsServerInUse() && m.Server.TakesChats }

// IsOpen reports whether the chat has been opened.
func (s *Chat) IsOpen() bool { return s.Phase != "" }

// IsLive reports whether this device is in the chat, and the chat has started.
func (s *Chat) IsLive() bool { return s.Phase == demes.PhaseLive }

// IsIn reports whether this device is in the chat.
func (s *Chat) IsIn() bool { return s.IsLive() || s.Phase == demes.PhaseLobby }

// Find returns a member or keeper, or nil.
func (s *Chat) Find(d demes.DeviceID) *Member {
	at := slices.IndexFunc(s.Members, func(m Member) bool { return m.Device == d })
	if at < 0 {
		return nil
	}
	return &s.Members[at]
}

// Lists reports whether a device is known to be a member or keeper.
func (s *Chat) Lists(d demes.DeviceID) bool { return s.KnowsMembers && s.Find(d) != nil }

// People yields the members that are not revoked, if this device is in the chat.
func (s *Chat) People(yield func(Member) bool) {
	for _, m := range s.Members {
		isPerson := s.IsIn() && !m.IsKeeper && !m.IsRevoked
		if isPerson && !yield(m) {
			return
		}
	}
}

// ActiveAccount returns the account of one of People that is not leaving, or else the zero id.
func (s *Chat) ActiveAccount(d demes.DeviceID) demes.AccountID {
	for m := range s.People {
		if m.Device == d && !m.IsLeaving {
			return m.Account
		}
	}
	return demes.AccountID{}
}
