package session

import (
	"crypto/ed25519"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Config holds the identity, storage and settings that a device supplies to its chats.
type Config struct {
	Key     ed25519.PrivateKey // the device's signing key
	Cert    *wire.DeviceCert   // the account's certificate for the device
	Log     journal.Log
	Rand    func() uint64   // jitter for timeouts; need not be secret
	Salt    func() [16]byte // secret randomness for the salt of a message
	Consent Consent         // nil: nobody is blocked, and no chat is a request
	// Successor returns the id of the accepted chat that replaces an old one, or "". It counts only one whose founder
	// belongs to the old chat. It may be nil.
	Successor func(old string, belongs func(founder demes.AccountID) bool) string
	Timing    Timing
	Suite     mls.Suite // cipher suite of new chats; zero selects the post-quantum hybrid
	// Rules is the newest version of the log rules that this device supports; zero means wire.Rules. Tests set it to
	// simulate another release.
	Rules uint32
	// Parallel calls f(0) to f(n-1), possibly concurrently, and returns when all calls have returned. If it is nil,
	// the calls run sequentially.
	Parallel func(n int, f func(int))
	// MailPartBytes is the size of the log in one letter, and of a part of a history; zero selects the default. Tests
	// lower it.
	MailPartBytes int
	// Server is what this keeper offers to the members. The zero value offers nothing.
	Server Server
	// Planted lists bugs that tests inject to verify that they are detected. The zero value injects none.
	Planted planted.Bugs
}

// Server describes the web server of a keeper.
type Server struct {
	Origin    string
	ServesApp bool
	Homes     interface{ IsHome(demes.ChatID) bool } // whose members may bring further chats; may be nil
	Health    interface {
		Warnings(demes.ChatID) ServerWarnings
	} // may be nil
	Calls CallRelay
}

// CallRelay describes a server's relay for calls. The zero value is none.
type CallRelay struct {
	Port     int
	IsClosed bool // the port could not be opened
	OverTLS  bool // it also relays at the port of its origin
}

// ServerWarnings say what runs out at a server. The zero value has none.
type ServerWarnings struct {
	Room            demes.Room `json:",omitempty"`
	CertificateEnds int64      `json:",omitempty"` // in ms
}

// Timing holds a chat's timeouts and intervals, in ms. A zero field selects the default (spec/wire.md#timing).
type Timing struct {
	Silence   int64 // heartbeat silence after which the host is suspected
	Slot      int64 // delay between the campaigns of successive candidates
	Resend    int64 // initial delay before unacknowledged data is resent; doubles on each retry
	MaxResend int64 // upper bound of the Resend backoff
	Replace   int64 // silence after which a voter is replaced
	Grow      int64 // how long a member must be connected to become a voter; doubles with each lost connection
	Status    int64 // interval between the host's status frames
}

// orDefaults returns t with each zero field set to its default.
func (t Timing) orDefaults() Timing {
	set := func(v *int64, d int64) {
		if *v == 0 {
			*v = d
		}
	}
	set(&t.Silence, 350)
	set(&t.Slot, 300)
	set(&t.Resend, 350)
	set(&t.MaxResend, 5_000)
	set(&t.Replace, 20_000)
	set(&t.Grow, 5_000)
	set(&t.Status, 500)
	return t
}

// ProvisionalAfter returns how many ms a chat may lack a Raft leader before the user is notified that the message
// order is provisional.
func (t Timing) ProvisionalAfter() int64 { return t.Silence + 3*t.Slot }
