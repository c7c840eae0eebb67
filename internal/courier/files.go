package courier

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/storekey"
)

// driveInterval is the minimum time between two wake-ups of a courier by changes of the drive.
const driveInterval = 500 * time.Millisecond

// filesValue holds what a chat's parts.Planner has stored.
var filesValue = storekey.NewPerChat("mailed files:", storekey.OfChat)

// Forget deletes the record of which files were posted to the mailbox of a deleted chat.
func (ms *Mailboxes) Forget(chat demes.ChatID) error {
	if raw, err := ms.cfg.Store.Value(filesValue.Of(chat)); err != nil || len(raw) == 0 {
		return err
	}
	return ms.cfg.Store.SetValue(filesValue.Of(chat), nil)
}

// fileMail runs the parts.Planner of one chat. Only the courier's goroutine uses it.
type fileMail struct {
	planner *parts.Planner
	began   time.Time
	saved   []byte                            // what is persisted
	peers   map[demes.DeviceID]replicate.Peer // as the planner last saw them
	wasRead bool
	posting *parts.Letter // nil: no post runs
	cancel  context.CancelFunc
}

func (f *fileMail) now() demes.Now {
	return demes.Now{Wall: time.Now().UnixMilli(), Mono: time.Since(f.began).Milliseconds() + 1}
}

// at returns the planner, set to the current time.
func (f *fileMail) at() *parts.Planner { return f.planner.At(f.now()) }

// startFiles loads the chat's planner, and wakes the courier when files, their holders or connections change.
func (co *Courier) startFiles(ctx context.Context) {
	cfg := co.ms.cfg
	lookUp := func(files []parts.File, askers []demes.DeviceID) *parts.Lookup {
		var found *parts.Lookup
		err := co.call(ctx, nil, func(c *chat.Chat) error {
			found = c.Mailbox().LookUpFiles(files, askers)
			return nil
		})
		if err != nil {
			return nil
		}
		return found
	}
	co.files = &fileMail{began: time.Now()}
	co.files.saved, _ = cfg.Store.Value(filesValue.Of(co.id))
	co.files.planner = parts.New(parts.Config{
		Chat: co.id, Key: cfg.Key, Drive: co.drive.InChat(co.id), Budget: chatBudget{co}, LookUp: lookUp, Rand: rand.Uint64,
		MaxFile: cfg.Files.maxFile(), DailyBytes: cfg.Files.daily(),
	}, co.files.saved)
	co.work.Go(func() {
		for ctx.Err() == nil {
			changes := co.drive.Changes()
			co.signal()
			timing.Sleep(ctx, driveInterval)
			select {
			case <-changes:
			case <-ctx.Done():
			}
		}
	})
}

// saveFiles persists the planner's records if they have changed, and reports whether they are stored.
func (co *Courier) saveFiles() bool {
	raw := co.files.planner.Stored()
	if bytes.Equal(raw, co.files.saved) {
		return true
	}
	if err := co.ms.cfg.Store.SetValue(filesValue.Of(co.id), raw); err != nil {
		co.ms.cfg.Log.Warn("files may be posted again after a restart", "chat", co.id.Short(), "err", err)
		return false
	}
	co.files.saved = raw
	return true
}

// reviewFiles lets the planner review the chat's files, and starts or cancels a post at its word.
func (co *Courier) reviewFiles(ctx context.Context) {
	f := co.files
	if f == nil || !co.snapshot().hasMailbox() {
		return
	}
	if peers := co.drive.Network.Chat(co.id).Peers; !maps.Equal(peers, f.peers) || f.wasRead != co.reported.read {
		f.peers, f.wasRead = peers, co.reported.read
		f.planner.ForgetReaders()
	}
	textsFirst := co.busy || co.snapshot().due
	if l := f.at().Review(co.reported.read && len(co.boxes) > 0 && !textsFirst); l != nil {
		co.postFileLetter(ctx, l)
	}
	if f.posting != nil && f.posting.IsWithdrawn {
		f.cancel()
	}
	co.saveFiles()
	if at := f.planner.Deadline(); at != 0 {
		co.timer.Reset(time.Duration(int64(at)-f.now().Mono) * time.Millisecond)
	}
}

// postFileLetter posts to the chat's newest box in the background, beside any letter of the chat's core.
func (co *Courier) postFileLetter(ctx context.Context, l *parts.Letter) {
	f, box := co.files, co.boxes[len(co.boxes)-1]
	secret := box.Secrets[max(0, len(box.Secrets)-2)] // the last one is next week's
	f.posting = l
	ctx, f.cancel = context.WithCancel(ctx)
	post := box.mail.PostBulk
	if l.IsRepetition {
		post = box.mail.PostRepetition
	}
	co.work.Go(func() {
		err := post(ctx, nostr.Secret(secret), l.Raw)
		if err != nil && !errors.Is(err, context.Canceled) {
			co.ms.cfg.Log.Debug("a file letter was not posted", "chat", co.id.Short(), "err", err)
		}
		co.results <- func() {
			f.cancel()
			f.posting = nil
			f.at().Done(err == nil)
			co.saveFiles()
		}
	})
}
