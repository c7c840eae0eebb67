package demes

import (
	"slices"
	"strings"
	"time"
)

// ServerView describes a server: a keeper that has a name on the web, a mailbox, and links for browsers.
type ServerView struct {
	Keeper    string `json:"keeper" doc:"Its device."`
	Origin    string `json:"origin" doc:"Such as https://chat.example.org."`
	ServesApp bool   `json:"serves_app" doc:"It serves the browser app, or has done so. Whoever controls it can take the keys of those who use that, and so read the chat."`
	InUse     bool   `json:"in_use" doc:"The chat's mailbox is there."`

	Dropped bool `json:"dropped,omitempty" doc:"Its operator has dropped this chat, so it passes on nothing. Tell the user."`

	TakesChats  bool `json:"takes_chats,omitempty" doc:"This chat's members may add it to further chats."`
	SendsPushes bool `json:"sends_pushes,omitempty" doc:"Always true: while it is in use, it wakes the members who use a browser."`
	ShowsCards  bool `json:"shows_cards,omitempty" doc:"Always true: its pushes name chat and author, and can have a preview. It can send a test."`

	CallPort       int  `json:"call_port,omitempty" doc:"The port on which it relays calls with browsers, over UDP and TCP. If it relays only over TLS, the port of its origin. Missing in earlier releases."`
	CallPortClosed bool `json:"call_port_closed,omitempty" doc:"It could not open that port."`

	Room            Room       `json:"room,omitempty" enum:"low,full" doc:"Set if it refuses this chat's files or mail, or soon will. Warn the admins."`
	CertificateEnds *time.Time `json:"certificate_ends,omitempty" doc:"Set while the renewal of its certificate is overdue. Warn the admins."`
}

// Room says whether a keeper's space runs out. It is empty if there is enough.
type Room string

// The shortages of space.
const (
	RoomLow  Room = "low"
	RoomFull Room = "full"
)

// KeeperStorageView lists what a keeper stores. StorageView points to it, and so stays comparable.
type KeeperStorageView struct {
	Chats []ChatStorageView `json:"chats,omitempty"`

	UndeliveredFiles int   `json:"undelivered_files,omitempty" doc:"The stored files that a reader still lacks. The others are dropped when space is needed."`
	UndeliveredBytes int64 `json:"undelivered_bytes,omitempty" doc:"Their size."`
}

// ChatStorageView is the space that one chat takes on a keeper, in bytes.
type ChatStorageView struct {
	Chat      string `json:"chat"`
	BroughtBy string `json:"brought_by,omitempty" doc:"The account that has added the server to it. Missing if the operator has."`
	Files     int64  `json:"files"`
	Limit     int64  `json:"limit" doc:"Of its files."`
	Mailbox   int64  `json:"mailbox"`

	Undelivered int64 `json:"undelivered,omitempty" doc:"The part of files that a reader still lacks."`
	Room        Room  `json:"room,omitempty" enum:"low,full" doc:"Set if its files are refused, or soon will be."`
}

// ServerCheck is one result of a server's test of itself.
type ServerCheck struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	Advice string `json:"advice"`

	Skipped bool `json:"skipped,omitempty" doc:"Nothing was measured. The detail says why."`
}

// CertificateView describes the certificate that a server orders itself.
type CertificateView struct {
	Name       string     `json:"name"`
	ValidUntil *time.Time `json:"valid_until,omitempty" doc:"Missing while the server has none."`
	Ordering   bool       `json:"ordering" doc:"An order is running, for at most five minutes."`
	Failure    string     `json:"failure,omitempty" doc:"Why the last finished order has failed, often in the authority's words. Missing after a success."`
	NextOrder  *time.Time `json:"next_order,omitempty" doc:"When the server will order by itself. Missing during an order."`
}

// ServerMailPath begins the path of every mailbox at a server.
const ServerMailPath = "/demes/mail/"

// ServerAccountPath, followed by a locator, is where a server has an account file.
const ServerAccountPath = "/demes/account/"

// ServerProofPath, followed by a nonce, is where a server proves that it has its keeper's key.
const ServerProofPath = "/demes/proof/"

// IsServerRelay reports whether a relay's URL is spelled like a mailbox at a server. That is no reason to trust it.
func IsServerRelay(url string) bool {
	_, rest, _ := strings.Cut(url, "://")
	at := strings.IndexAny(rest, `/?#\`)
	return at > 0 && strings.HasPrefix(rest[at:], ServerMailPath) && !strings.ContainsAny(rest[at:], `.%?#\`)
}

// HasServerRelay reports whether any of the relays is spelled like that.
func HasServerRelay(urls []string) bool { return slices.ContainsFunc(urls, IsServerRelay) }

// HomeServerView describes the server that takes the user's new chats.
type HomeServerView struct {
	ServerView
	Chat  string `json:"chat" doc:"The chat whose members it serves."`
	Title string `json:"title" doc:"Of that chat."`
	Use   *bool  `json:"use,omitempty" doc:"Whether new chats get it. Missing until the user has answered; they then do not."`
}

// ServerRequestView describes a server that this device has asked to join a chat.
type ServerRequestView struct {
	Origin  string       `json:"origin"`
	Problem *ProblemView `json:"problem,omitempty" doc:"Why it has failed. Without one, it waits for the server or for the chat's voters."`
}

// ServerCopy says whether a chat's server has a file.
type ServerCopy string

// The states of a file at a server.
const (
	ServerCopyWaiting   ServerCopy = "waiting" // the server is not connected
	ServerCopyUploading ServerCopy = "uploading"
	ServerCopyStored    ServerCopy = "stored"
	ServerCopyFull      ServerCopy = "full"
)

// ServerFileView says whether the servers of the user's chats store the account file, with which the 24 words alone
// bring the chats back.
type ServerFileView struct {
	Use     *bool             `json:"use,omitempty" doc:"False once the user has withdrawn the file."`
	Servers []ServerFileState `json:"servers"`
}

// ServerFileState is the state of the account file at one server.
type ServerFileState struct {
	Origin   string       `json:"origin"`
	StoredAt *time.Time   `json:"stored_at,omitempty" doc:"When it last took the file from this device."`
	Waits    bool         `json:"waits,omitempty" doc:"It has yet to get the latest file, or the withdrawal."`
	Problem  *ProblemView `json:"problem,omitempty" doc:"Why the last attempt has failed. It is repeated."`
}
