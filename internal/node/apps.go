package node

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/miniapp"
	"github.com/demes-chat/demes/internal/wire"
)

// checkApp reads a mini app that the user sends, and refuses one that no member could start. It
// returns the app's name, and the archive again.
func checkApp(file *demes.NewFile, body io.Reader) (string, io.Reader, error) {
	archive, err := io.ReadAll(io.LimitReader(body, miniapp.MaxArchive+1))
	if err != nil {
		return "", nil, &demes.Error{Code: demes.CodeBadInput, Title: "The file did not arrive completely", Detail: "Send it again.", Cause: err}
	}
	app, err := miniapp.Open(archive, file.Name)
	if err != nil {
		return "", nil, err
	}
	file.Type, file.Preview, file.Width, file.Height = miniapp.Type, nil, 0, 0
	if icon := app.Icon(); len(icon)+len(file.Caption) <= demes.MaxText {
		file.Preview = icon
	}
	return app.Name, bytes.NewReader(archive), nil
}

var errNoApp = demes.Problem(demes.CodeUnknownMessage, "This message has no mini app", "See the apps of a chat with: demes app.")

// OpenApp reads the mini app in a message. If it is not here yet, it is fetched from members.
func (cs calls) OpenApp(ctx context.Context, id demes.ChatID, target demes.EventID) (*miniapp.App, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, err
	}
	v, err := ask(ctx, r, nil, func(c *chat.Chat) (demes.MessageView, error) { return r.messages.Get(c, target) })
	switch {
	case err != nil:
		return nil, err
	case v.App == nil || len(v.Files) == 0 || v.Files[0].Size > miniapp.MaxArchive:
		return nil, errNoApp
	}
	file, err := demes.ParseHash(v.Files[0].ID)
	if err != nil {
		return nil, err
	}
	_, content, err := cs.OpenFile(ctx, id, file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = content.Close() }()
	archive, err := io.ReadAll(io.LimitReader(content, miniapp.MaxArchive+1))
	if err != nil {
		return nil, &demes.Error{Code: demes.CodeUnreachable, Title: "The app is not on this device yet", Detail: "Try again when a member who has it is online.", Cause: err}
	}
	return miniapp.Open(archive, v.Files[0].Name)
}

// AppUpdates returns what the copies of a mini app have told each other after a serial.
func (cs calls) AppUpdates(ctx context.Context, id demes.ChatID, target demes.EventID, after uint64) (demes.AppUpdatesView, error) {
	r, err := cs.find(id)
	if err != nil {
		return demes.AppUpdatesView{}, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) (demes.AppUpdatesView, error) {
		entry, known, err := r.store.Event(id, target)
		if err != nil {
			return demes.AppUpdatesView{}, err
		}
		if v, unsettled := c.Contents().Find(target); !known && unsettled && v.App != nil { // nobody has said anything yet
			return demes.AppUpdatesView{Updates: []demes.AppUpdateView{}, Generation: c.State().Head.Line}, nil
		}
		if known {
			if updates, ok := c.Contents().AppUpdates(entry, after); ok {
				return updates, nil
			}
		}
		return demes.AppUpdatesView{}, errNoApp
	})
}

// UpdateApp tells all copies of the mini app in a message something.
func (cs calls) UpdateApp(ctx context.Context, id demes.ChatID, target demes.EventID, update demes.AppUpdate) error {
	said := &wire.AppUpdate{
		Payload: string(update.Payload), Info: miniapp.Line(update.Info, wire.MaxAppInfo, ""),
		Document: miniapp.Line(update.Document, wire.MaxAppName, ""), Summary: miniapp.Line(update.Summary, wire.MaxAppName, ""),
		Notices: appNotices(update.Notify),
	}
	if wire.ValidHref(update.Href) { // else the app opens at its start
		said.Href = update.Href
	}
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		if v.App == nil {
			return errNoApp
		}
		if v.App.Full {
			return demes.Problem(demes.CodeTooMany, "This app is full", "Send it again to go on: the new one begins empty.")
		}
		return c.At(now).Outbox().UpdateApp(target, said)
	})
}

// appNotices returns whom a mini app wants to be notified, and of what. It ignores people that it
// does not name by their account, and those that are too many.
func appNotices(notify map[string]string) (out []*wire.AppNotice) {
	for _, name := range slices.Sorted(maps.Keys(notify)) {
		notice := &wire.AppNotice{Text: miniapp.Line(notify[name], wire.MaxAppInfo, "")}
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

// maxAppStorage limits what a mini app can store on a device, with the names. webxdc.js knows it, too.
const maxAppStorage = 256 << 10

// appStorage names the value in which a mini app's own storage is kept.
func appStorage(chat demes.ChatID, message demes.EventID) string {
	return "app " + chat.String() + " " + message.String()
}

// AppStorage returns what a mini app has stored on this device.
func (cs calls) AppStorage(_ context.Context, id demes.ChatID, target demes.EventID) (items map[string]string, err error) {
	raw, err := cs.store.Value(appStorage(id, target))
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &items)
	}
	return items, err
}

// StoreForApp replaces what a mini app has stored on this device. It is deleted with the message.
func (cs calls) StoreForApp(ctx context.Context, id demes.ChatID, target demes.EventID, items map[string]string) error {
	r, err := cs.find(id)
	if err != nil {
		return err
	}
	var raw []byte
	size := 0
	for name, text := range items {
		size += len(name) + len(text)
	}
	if len(items) > 0 {
		if raw, err = json.Marshal(items); err != nil {
			return err
		}
	}
	if size > maxAppStorage {
		return demes.Problem(demes.CodeTooMany, "This app stores too much", fmt.Sprintf("It can store %d KB on each device. What it stored before is still there.", maxAppStorage>>10))
	}
	_, err = ask(ctx, r, nil, func(c *chat.Chat) (struct{}, error) {
		v, err := r.messages.Get(c, target)
		switch {
		case err != nil || v.Deleted: // the app was still running
		case v.App == nil:
			err = errNoApp
		default:
			err = cs.store.SetValue(appStorage(id, target), raw)
		}
		return struct{}{}, err
	})
	return err
}

// forgetApp deletes what a mini app has stored: its message is being deleted.
func (s *services) forgetApp(id demes.ChatID, message demes.EventID) {
	name := appStorage(id, message)
	if raw, err := s.store.Value(name); err == nil && len(raw) == 0 {
		return
	}
	if err := s.store.SetValue(name, nil); err != nil {
		s.log.Warn("what a deleted app has stored is still there", "chat", id.Short(), "err", err)
	}
}

// Apps returns the messages of a chat that have a mini app, the newest first.
func (cs calls) Apps(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) ([]demes.MessageView, error) {
		out := []demes.MessageView{}
		for _, event := range r.files.messages() {
			v, known, err := r.messages.Find(c, event)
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
