package account

import (
	"context"
	"log/slog"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/accountsync"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/push/wake"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// DocumentConfig holds the dependencies of a Document.
type DocumentConfig struct {
	Me            *profile.Profile
	Consent       *profile.Consent
	Verified      *profile.Verified
	Revocations   *profile.Revocations
	DeviceNames   *profile.DeviceNames
	Store         journal.Store
	Chats         *runner.Set
	Directory     *directory.Directory
	Hub           *live.Hub
	Network       Network
	Links         *links.Table
	Waking        *wake.Service
	OwnChats      *OwnChats
	DeviceUpdates *devices.Syncer
	Joins         func() *join.Joins // returns nil while the node is opening
	Now           func() demes.Now
	Log           *slog.Logger
}

// Document cuts the account's document into the parts that the user's other devices get, and merges theirs. It
// implements accountsync.Node.
type Document struct {
	cfg      DocumentConfig
	syncer   *accountsync.Syncer
	mailed   rounds.Queue[*wire.AccountSync]
	deferred rounds.Queue[profile.Return] // chats of other devices, while a join is under way
}

// NewDocument returns a Document whose syncer has not started.
func NewDocument(cfg DocumentConfig) *Document {
	doc := &Document{cfg: cfg}
	doc.syncer = accountsync.New(accountsync.Config{Node: doc, Now: doc.cfg.Now, Log: doc.cfg.Log})
	return doc
}

// Syncer returns what carries the document between the devices.
func (doc *Document) Syncer() *accountsync.Syncer { return doc.syncer }

// maxSyncedChats limits the chats in one part. The others follow as the device joins these.
const maxSyncedChats = 32

func (doc *Document) Others() []demes.DeviceID {
	if doc.cfg.Revocations.Revokes(doc.cfg.Me) {
		return nil
	}
	return slices.DeleteFunc(doc.cfg.Directory.DevicesOf(doc.cfg.Me.Account), func(d demes.DeviceID) bool {
		return d == doc.cfg.Me.Device || doc.cfg.Revocations.Has(doc.cfg.Me.Account, d)
	})
}

func (doc *Document) IsLinked(d demes.DeviceID) bool { return doc.cfg.Links.IsUp(d) }

func (doc *Document) Sleeps(d demes.DeviceID) func() bool { return doc.cfg.Directory.SleepCheck(d) }

func (doc *Document) Send(to demes.DeviceID, frame []byte) bool {
	return doc.cfg.Network.Send(to, frame)
}

// Parts has no revocations, because they reach every member of the chats, and so the user's devices too.
func (doc *Document) Parts(to demes.DeviceID) []accountsync.Part {
	var carrier accountsync.Mailbox
	if r := doc.cfg.Chats.Lookup(doc.cfg.Directory.CarriersTo(doc.cfg.Me.Account)[to]); r != nil {
		carrier = runnerMailbox{r}
	}
	consent := factsPart("consent", profile.Document{Consent: doc.cfg.Consent.Encode()})
	marks := factsPart("verified", profile.Document{Verified: doc.cfg.Verified.Encode()})
	names := factsPart("devices", profile.Document{DeviceNames: doc.cfg.DeviceNames.Encode()})
	consent.Mailbox, marks.Mailbox, names.Mailbox = carrier, carrier, carrier
	marks.MailDelay, names.MailDelay = accountsync.Delay, accountsync.Delay
	parts := []accountsync.Part{consent, marks, names, doc.chatsPart(to, carrier)}
	for _, r := range doc.cfg.Chats.All() {
		if part, isShared := doc.preferencesPart(r, to); isShared {
			parts = append(parts, part)
		}
	}
	if doc.cfg.Revocations.Has(doc.cfg.Me.Account, to) { // the parts may be newer than that
		return nil
	}
	return parts
}

// factsPart returns a part whose version is the hash of its content.
func factsPart(name string, d profile.Document) accountsync.Part {
	raw := d.Encode()
	return accountsync.Part{
		Name: name, Version: demes.Sum(raw), IsEmpty: string(raw) == "{}",
		Encode: func(context.Context) ([]byte, []string) { return raw, nil },
	}
}

// chatsPart prompts a device to join the chats that it lacks. Without a link, those are the ones with a mailbox that it
// was never in. The blocks and requests go along, so that no chat arrives before the one that applies to it.
func (doc *Document) chatsPart(to demes.DeviceID, carrier accountsync.Mailbox) accountsync.Part {
	isLinked := doc.cfg.Links.IsUp(to)
	part := accountsync.Part{Name: "chats", Repeats: true}
	if !isLinked {
		part.Mailbox = carrier
	}
	var missing []demes.ChatID
	var ids [][]byte
	for _, r := range doc.cfg.Chats.All() {
		s := r.Summary()
		if !s.IsLive() {
			continue
		}
		isMember, wasMember := s.Lists(to), slices.Contains(s.OwnFormer, to)
		canJoin := isLinked || !wasMember && len(doc.cfg.Directory.MailReaders(r)) > 0
		if isMember || !canJoin {
			continue
		}
		missing, ids = append(missing, r.ID), append(ids, r.ID[:])
		if doc.isWorthPush(r.ID) {
			part.Steps++
		}
	}
	part.Version, part.IsEmpty = demes.Sum(ids...), len(missing) == 0
	part.Encode = func(ctx context.Context) ([]byte, []string) { return doc.encodeChats(ctx, to, missing) }
	return part
}

func (doc *Document) encodeChats(ctx context.Context, to demes.DeviceID, missing []demes.ChatID) (document []byte, steps []string) {
	d := profile.Document{Consent: doc.cfg.Consent.Encode()}
	for _, id := range missing {
		if len(d.Chats) == maxSyncedChats {
			break
		}
		one := doc.cfg.OwnChats.joinInfoFor(ctx, id, to)
		if one == nil {
			continue
		}
		d.Chats = append(d.Chats, profile.NewReturn(one))
		if doc.isWorthPush(id) {
			steps = append(steps, join.Step(id))
		}
	}
	if len(d.Chats) == 0 {
		return nil, nil
	}
	return d.Encode(), steps
}

// isWorthPush reports whether a device that seems to lack a chat should be woken for it.
func (doc *Document) isWorthPush(id demes.ChatID) bool {
	r := doc.cfg.Chats.Runner(id)
	return r != nil && r.HasMessage() && r.HasReadMail()
}
