// Package miniapp provides the UI with what a running mini app needs: its files, the updates from its instances,
// local storage and a realtime channel.
package miniapp

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/feature/miniapp/realtime"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Config holds the dependencies that a node provides for mini apps.
type Config struct {
	Chats    view.Chats
	Store    journal.Store
	Account  demes.AccountID // of the user
	Realtime *realtime.Channels
	OpenFile func(context.Context, demes.ChatID, demes.Hash) (demes.FileView, io.ReadSeekCloser, error)
	// WithApps returns the messages of a chat that have a mini app, without those in the outbox.
	WithApps func(context.Context, demes.ChatID) ([]demes.EventID, error)
	Send     func(to demes.DeviceID, frame []byte)
}

// MiniApps serves the mini apps in all of a node's chats.
type MiniApps struct{ cfg Config }

// New returns the service for mini apps, the small web apps that members send in chat messages.
func New(cfg Config) *MiniApps { return &MiniApps{cfg} }

// Check validates the zip archive of a mini app that the user is about to send. It consumes body, and returns the
// app's name and a new reader for the same bytes. It also sets the media type and the preview icon in file.
func Check(file *demes.NewFile, body io.Reader) (string, io.Reader, error) {
	zipped, err := io.ReadAll(io.LimitReader(body, archive.MaxArchive+1))
	if err != nil {
		return "", nil, &demes.Error{Code: demes.CodeBadInput, Title: "The file did not arrive completely", Detail: "Send the file again.", Cause: err}
	}
	app, err := archive.Open(zipped, file.Name)
	if err != nil {
		return "", nil, err
	}
	file.Type, file.Preview, file.Width, file.Height = archive.Type, nil, 0, 0
	if icon := app.Icon(); len(icon)+len(file.Caption) <= demes.MaxText {
		file.Preview = icon
	}
	return app.Name, bytes.NewReader(zipped), nil
}

var errNoApp = demes.Problem(demes.CodeUnknownMessage, "This message has no mini app", "See the apps of a chat with: demes app.")

// OpenApp returns the parsed archive of the mini app attached to message target. It fetches the archive from other
// members if it is not stored locally.
func (ma *MiniApps) OpenApp(ctx context.Context, id demes.ChatID, target demes.EventID) (*archive.App, error) {
	v, err := view.Query(ctx, ma.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) (demes.MessageView, error) { return f.Messages().Get(c, target) })
	switch {
	case err != nil:
		return nil, err
	case v.App == nil || len(v.Files) == 0 || v.Files[0].Size > archive.MaxArchive:
		return nil, errNoApp
	}
	file, err := demes.ParseHash(v.Files[0].ID)
	if err != nil {
		return nil, err
	}
	_, content, err := ma.cfg.OpenFile(ctx, id, file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = content.Close() }()
	zipped, err := io.ReadAll(io.LimitReader(content, archive.MaxArchive+1))
	if known := (*demes.Error)(nil); errors.As(err, &known) && known.Code != demes.CodeUnreachable {
		return nil, err
	}
	if err != nil {
		return nil, &demes.Error{Code: demes.CodeUnreachable, Title: "The app is not on this device yet", Detail: "Try again when a member who has it can connect.", Cause: err}
	}
	return archive.Open(zipped, v.Files[0].Name)
}

// Start holds the startup parameters of a mini app.
type Start struct {
	Address   string // the user's identifier within the app
	MaxUpdate int    // in bytes
}

// StartOfApp returns the startup parameters of a mini app: the user's id within the app, and the size limit for
// state updates. target is the message that carries the app.
func (ma *MiniApps) StartOfApp(ctx context.Context, id demes.ChatID, target demes.EventID) (Start, error) {
	return view.Query(ctx, ma.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) (Start, error) {
		apps := c.Features().Apps
		return Start{apps.Address(target, ma.cfg.Account).String(), wire.MaxAppPayload}, c.Facts().Err()
	})
}

// AppUpdates returns the state updates that members have sent through a mini app, limited to serial numbers above
// afterSerial. target is the message that carries the app.
func (ma *MiniApps) AppUpdates(ctx context.Context, id demes.ChatID, target demes.EventID, afterSerial uint64) (demes.AppUpdatesView, error) {
	return view.Query(ctx, ma.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) (demes.AppUpdatesView, error) {
		entry, known, err := ma.cfg.Store.Event(id, target)
		if err != nil {
			return demes.AppUpdatesView{}, err
		}
		if v, unsettled := c.Views().Find(target); !known && unsettled && v.App != nil { // the app has no updates yet
			return demes.AppUpdatesView{Updates: []demes.AppUpdateView{}, Generation: c.Facts().State().Head.Line}, nil
		}
		if known {
			if v := c.Views().Message(entry); v.App != nil && v.StateMissing {
				return demes.AppUpdatesView{}, feature.StateMissing()
			}
			if updates, ok := c.Features().Apps.Updates(entry, afterSerial); ok {
				return updates, nil
			}
		}
		return demes.AppUpdatesView{}, errNoApp
	})
}

// UpdateApp sends a state update to every member's instance of a mini app, through the chat's log. target is the
// message that carries the app.
func (ma *MiniApps) UpdateApp(ctx context.Context, id demes.ChatID, target demes.EventID, update demes.AppUpdate) error {
	said := &wire.AppUpdate{
		Payload: string(update.Payload), Info: archive.Line(update.Info, wire.MaxAppInfo, ""),
		Document: archive.Line(update.Document, wire.MaxAppName, ""), Summary: archive.Line(update.Summary, wire.MaxAppName, ""),
		Notices: appNotices(update.Notify), AppAddress: true,
	}
	if href := strings.TrimPrefix(update.Href, "/"); wire.ValidHref(href) { // else the app opens at its start
		said.Href = href
	}
	return ma.cfg.Chats.ChangeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		if v.App == nil {
			return errNoApp
		}
		if v.StateMissing {
			return feature.StateMissing()
		}
		if v.App.Full {
			return demes.Problem(demes.CodeTooMany, "This app is full", "Send it again to go on: the new one begins empty.")
		}
		return c.At(now).Features().Apps.Update(target, said)
	})
}

// appNotices converts a mini app's notifications to their wire form. notify maps each recipient, an account id or
// demes.Everybody, to a text. Invalid recipients and empty texts are skipped, and at most wire.MaxAppNotices
// notifications are returned.
func appNotices(notify map[string]string) (out []*wire.AppNotice) {
	for _, name := range slices.Sorted(maps.Keys(notify)) {
		notice := &wire.AppNotice{Text: archive.Line(notify[name], wire.MaxAppInfo, "")}
		if account, err := demes.ParseAccountID(name); err == nil {
			notice.Account = account[:]
		} else if name != demes.Everybody {
			continue
		}
		if notice.Text != "" && len(out) < wire.MaxAppNotices {
			out = append(out, notice)
		}
	}
	return out
}

// unsentMessages returns the ids of the messages in a chat's outbox.
func unsentMessages(c *chat.Chat, _ *view.Feed) (ids []demes.EventID, err error) {
	for _, item := range c.Outbox().Unsigned() {
		if item.Kind == demes.KindMessage {
			ids = append(ids, demes.EventID{Device: c.Facts().Self(), Seq: item.Seq})
		}
	}
	return ids, nil
}

// Apps returns the messages of a chat that have a mini app, the newest first.
func (ma *MiniApps) Apps(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	// The outbox comes first, since a message moves from there to the store.
	unsent, err := view.Query(ctx, ma.cfg.Chats, id, unsentMessages)
	if err != nil {
		return nil, err
	}
	stored, err := ma.cfg.WithApps(ctx, id)
	if err != nil {
		return nil, err
	}
	candidates := slices.Compact(slices.SortedFunc(slices.Values(append(stored, unsent...)), demes.EventID.Compare))
	return view.Query(ctx, ma.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) ([]demes.MessageView, error) {
		out := []demes.MessageView{}
		for _, event := range candidates {
			v, known, err := f.Messages().Find(c, event)
			if err != nil {
				return nil, err
			}
			if known && v.App != nil {
				out = append(out, v)
			}
		}
		slices.SortFunc(out, func(a, b demes.MessageView) int { return cmp.Or(b.SentAt.Compare(a.SentAt), cmp.Compare(a.ID, b.ID)) })
		return out, nil
	})
}
