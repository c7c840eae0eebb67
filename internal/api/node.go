package api

import (
	"context"
	"io"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/miniapp"
	"github.com/demes-chat/demes/internal/minutes"
)

// Node is what the local API shows of the running node. Errors are *demes.Error
// where a user can do something about them.
type Node interface {
	Describe() demes.NodeView
	Rename(ctx context.Context, name string) error

	Chats(ctx context.Context) ([]demes.ChatView, error)
	Chat(ctx context.Context, id demes.ChatID) (demes.ChatView, error)
	// FoundChat makes a lobby, FoundLive a chat in which its founder can write at once.
	FoundChat(ctx context.Context, title string) (demes.ChatView, error)
	FoundLive(ctx context.Context, title string) (demes.ChatView, error)
	// Message opens a chat with people of other chats. Without a title, it has their names.
	Message(ctx context.Context, title string, people []demes.AccountID) (demes.ChatView, error)
	AddPeople(ctx context.Context, id demes.ChatID, people []demes.AccountID, history bool) error
	StartChat(ctx context.Context, id demes.ChatID) error
	Invite(ctx context.Context, id demes.ChatID, uses int, validFor time.Duration, history bool) (link string, expires time.Time, err error)
	InviteKeeper(ctx context.Context, id demes.ChatID) (link string, expires time.Time, err error)
	// InviteID returns the id under which Invites lists a link.
	InviteID(link string) string
	Invites(ctx context.Context, id demes.ChatID) ([]demes.OpenInviteView, error)
	CancelInvite(ctx context.Context, id demes.ChatID, invite string) error
	DecideKnock(ctx context.Context, id demes.ChatID, device demes.DeviceID, admit bool) error
	Handover(ctx context.Context, id demes.ChatID, to *demes.DeviceID) error
	// ContinueChat goes on without devices; without all that are missing when none is named.
	ContinueChat(ctx context.Context, id demes.ChatID, without []demes.DeviceID) error
	// JoinThem takes this device to the members who go on in another copy of the chat.
	JoinThem(ctx context.Context, id demes.ChatID) error
	RemoveMember(ctx context.Context, id demes.ChatID, device demes.DeviceID) error
	LeaveChat(ctx context.Context, id demes.ChatID) error
	// DeleteChat deletes a chat from this device, after leaving it if need be.
	DeleteChat(ctx context.Context, id demes.ChatID) error
	// AcceptChat ends a request: a chat into which somebody else has put the user.
	AcceptChat(ctx context.Context, id demes.ChatID) error
	Blocked(ctx context.Context) []demes.BlockedView
	SetBlocked(ctx context.Context, account demes.AccountID, blocked bool) error
	Retitle(ctx context.Context, id demes.ChatID, title string) error
	SetSettings(ctx context.Context, id demes.ChatID, change demes.SettingsChange) error
	SetRole(ctx context.Context, id demes.ChatID, account demes.AccountID, role demes.Role) error
	Typing(ctx context.Context, id demes.ChatID) error
	MarkRead(ctx context.Context, id demes.ChatID, position uint64) error
	SetDesk(ctx context.Context, id demes.ChatID, change demes.DeskChange) (demes.DeskView, error)

	SendMessage(ctx context.Context, id demes.ChatID, text string, replyTo *demes.EventID, key string) (demes.MessageView, error)
	FindMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error)
	EditMessage(ctx context.Context, id demes.ChatID, target demes.EventID, text string) error
	DeleteMessage(ctx context.Context, id demes.ChatID, target demes.EventID) error
	DeleteHere(ctx context.Context, id demes.ChatID, target demes.EventID) error
	ClearHistory(ctx context.Context, id demes.ChatID) error
	React(ctx context.Context, id demes.ChatID, target demes.EventID, emoji string, on bool) error
	SendPoll(ctx context.Context, id demes.ChatID, poll demes.NewPoll, key string) (demes.MessageView, error)
	Choose(ctx context.Context, id demes.ChatID, poll demes.EventID, choice demes.Choice) error
	Messages(ctx context.Context, id demes.ChatID, after, before uint64, limit int) ([]demes.MessageView, demes.PageHead, error)
	// Changes are the lines between the messages, oldest first.
	Changes(ctx context.Context, id demes.ChatID) ([]demes.ChangeView, error)
	// SendFile stores and sends a file; size is -1 if it is not known yet.
	SendFile(ctx context.Context, id demes.ChatID, file demes.NewFile, size int64, body io.Reader, key string) (demes.MessageView, error)
	// Upload stores a file for a message that SendFiles sends.
	Upload(ctx context.Context, file demes.NewFile, size int64, body io.Reader) (demes.FileView, error)
	SendFiles(ctx context.Context, id demes.ChatID, files []demes.Hash, text string, replyTo *demes.EventID, key string) (demes.MessageView, error)
	Files(ctx context.Context, id demes.ChatID) ([]demes.SentFile, error)
	// OpenFile opens a file until the context ends. The caller closes it.
	OpenFile(ctx context.Context, id demes.ChatID, file demes.Hash) (demes.FileView, io.ReadSeekCloser, error)

	// Apps are the messages with a mini app, the newest first.
	Apps(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error)
	OpenApp(ctx context.Context, id demes.ChatID, message demes.EventID) (*miniapp.App, error)
	AppUpdates(ctx context.Context, id demes.ChatID, message demes.EventID, after uint64) (demes.AppUpdatesView, error)
	UpdateApp(ctx context.Context, id demes.ChatID, message demes.EventID, update demes.AppUpdate) error
	// AppStorage is what a mini app has stored on this device; StoreForApp replaces it.
	AppStorage(ctx context.Context, id demes.ChatID, message demes.EventID) (map[string]string, error)
	StoreForApp(ctx context.Context, id demes.ChatID, message demes.EventID, items map[string]string) error

	// Storage says how much space files take; SetStorage how much they may take.
	Storage(ctx context.Context) (demes.StorageView, error)
	SetStorage(ctx context.Context, limit int64) error

	// PositionBefore returns the position of the last message that settled before a time; 0 if there is none.
	PositionBefore(ctx context.Context, id demes.ChatID, at time.Time) (uint64, error)

	// Minutes returns a part of a chat with its proof.
	Minutes(ctx context.Context, id demes.ChatID, part minutes.Part) (*minutes.Minutes, error)

	// Search finds messages in one chat or in all, newest first.
	Search(ctx context.Context, q demes.SearchQuery) ([]demes.HitView, error)

	Join(ctx context.Context, link, address, name string) (join string, err error)
	JoinStatus(ctx context.Context, join string) (demes.JoinView, error)
	// Returns are the joins of chats that a new device of the account comes back into by
	// itself. LeaveChat ends one.
	Returns(ctx context.Context) []demes.JoinView

	// Contact is what a node on this machine may learn of a lobby that takes
	// knocks; ok is false when there is none.
	Contact(ctx context.Context) (contact Contact, ok bool)

	// Live subscribes to live events from seq on. The channel closes when the
	// context ends or the reader is too slow; missed is true when seq is too old.
	Live(ctx context.Context, run string, since uint64) (events <-chan demes.LiveEvent, missed bool)

	Account(ctx context.Context) (demes.AccountView, error)
	// Words are the account's 24 words; the caller has asked for the passphrase.
	Words(ctx context.Context) ([]string, error)
	SetWordsSaved(ctx context.Context, saved bool) error
	ExportAccount(ctx context.Context, passphrase string) ([]byte, error)

	// Restore puts an account that the user has already into a profile without chats. It takes
	// effect at the next start. A device link needs several calls.
	Restore(ctx context.Context, from demes.RestoreFrom) (demes.RestoreView, error)

	// AddDevice makes a link by which one new device can become the account's.
	AddDevice(ctx context.Context) (link string, expires time.Time, err error)
	Devices(ctx context.Context) (demes.DevicesView, error)
	ConfirmDevice(ctx context.Context) error
	RenameDevice(ctx context.Context, device demes.DeviceID, name string) error
	RevokeDevice(ctx context.Context, device demes.DeviceID) error
	// RenewDevice gives the profile a new device key, from the next start on.
	RenewDevice(ctx context.Context) error

	// Safety shows a safety number, without its QR code.
	Safety(ctx context.Context, id demes.ChatID, account demes.AccountID) (demes.SafetyView, error)
	SetVerified(ctx context.Context, account demes.AccountID, verified bool) error

	// Network shows how the node is connected. It may take some seconds.
	Network(ctx context.Context) demes.NetworkView
	// NetworkSettings says whether the DHT and the router may be asked.
	NetworkSettings(ctx context.Context) demes.NetworkSettings
	ChangeNetworkSettings(ctx context.Context, change demes.NetworkChange) error

	Faults(ctx context.Context) []demes.LinkFault
	SetFaults(ctx context.Context, faults []demes.LinkFault) error
}

// Contact is the tokenless answer of GET /api/v1/contact.
type Contact = demes.Contact
