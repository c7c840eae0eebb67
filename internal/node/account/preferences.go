package account

import (
	"context"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/node/accountsync"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/profile/preferences"
)

// sharedPreferences is an immutable snapshot of a chat's preferences. Any goroutine may read it.
type sharedPreferences struct {
	preferences.Preferences
	version preferences.Version
	lasting demes.Hash // the version of what the file at a server has
}

// Part returns the part that tells other goroutines a chat's preferences.
func (doc *Document) Part(r *runner.Runner) runner.Part {
	return &preferencesCache{r: r, syncer: doc.syncer}
}

type preferencesCache struct {
	runner.NoPart
	r      *runner.Runner
	syncer *accountsync.Syncer
	shared atomic.Pointer[sharedPreferences] // nil: this device shares none
}

// After stores a snapshot of the chat's preferences if they have changed, and wakes the syncer.
func (p *preferencesCache) After(c *chat.Chat) {
	feed := p.r.Feed
	version, isKnown := feed.PrefsVersion()
	isOut := p.r.IsDeleted() || c.Facts().Gone() || c.Facts().IsKeeper()
	if isOut || !isKnown {
		p.shared.Store(nil)
		return
	}
	if last := p.shared.Load(); last != nil && last.version == version {
		return
	}
	chosen, _ := feed.Prefs() // they are loaded
	p.shared.Store(&sharedPreferences{chosen, version, chosen.Lasting().Version().Hash()})
	p.syncer.Wake()
}

func preferencesOf(r *runner.Runner) *sharedPreferences {
	return r.Part[*preferencesCache]().shared.Load()
}

// preferencesPart returns the chat's preferences, if the device is in the chat. They are mailed only through the chat's
// own mailbox, so they arrive after the chat, and reach no relay that the chat does not use.
func (doc *Document) preferencesPart(r *runner.Runner, to demes.DeviceID) (part accountsync.Part, isShared bool) {
	own := preferencesOf(r)
	if own == nil || r.Summary().ActiveAccount(to) != doc.cfg.Me.Account {
		return part, false
	}
	part = accountsync.Part{
		Name: "preferences " + r.ID.String(), Version: own.version.Hash(), IsEmpty: own.IsEmpty(),
		Core: own.version.Rest, HasDraft: own.Draft != "", MailDelay: accountsync.Delay,
	}
	part.Encode = func(context.Context) ([]byte, []string) {
		d := profile.Document{Preferences: map[string]preferences.Preferences{r.ID.String(): own.Preferences}}
		return d.Encode(), nil
	}
	if len(doc.cfg.Directory.MailReaders(r)) > 0 {
		part.Mailbox = runnerMailbox{r}
	}
	return part, true
}

// runnerMailbox implements accountsync.Mailbox. A chat that is opened again has a new runner, and an empty queue.
type runnerMailbox struct{ r *runner.Runner }

func (m runnerMailbox) Update(ctx context.Context, change func(*dispatch.Queue)) error {
	return m.r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error {
		change(c.At(now).Mailbox().Dispatches())
		return nil
	})
}
