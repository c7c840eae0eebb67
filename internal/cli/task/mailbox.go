package task

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const mailboxQuestion = `DeMes can leave messages, encrypted, on up to three public servers run by others.
These see your IP address, and when and how much is sent. They cannot read
messages or names. With No, DeMes does not look for members in the BitTorrent
network either, where strangers see your IP address.
Deliver messages while you are offline?`

// How long a command waits for a relay's acknowledgement.
const (
	mailedTimeout       = 15 * time.Second // for a person: a letter or a push is delayed by up to ten seconds
	scriptMailedTimeout = 4 * time.Second  // for a script, which may have many more to send
)

// MailedTimeout returns how long the command waits for a relay's acknowledgement.
func (t *Task) MailedTimeout() time.Duration {
	if console.IsTerminal(t.Stderr) {
		return mailedTimeout
	}
	return scriptMailedTimeout
}

// AwaitMailbox polls the view at a path until it shows that a relay has something, and returns the last one. It is for
// rare commands, so a script waits as long as a person.
func AwaitMailbox[V any](ctx context.Context, t *Task, path string, isDone func(V) bool) (V, error) {
	for began := time.Now(); ; timing.Sleep(ctx, PollInterval) {
		view, err := client.Get[V](ctx, t.Node, path)
		if err != nil || isDone(view) || time.Since(began) > mailedTimeout {
			return view, err
		}
	}
}

// AwaitPosted waits until the mailbox has what offline members lack from this device, and warns after a timeout.
func (t *Task) AwaitPosted(ctx context.Context) error {
	if t.JSON || !t.UsesMailbox(ctx) {
		return nil
	}
	chat, err := AwaitMailbox(ctx, t, t.InChat(), func(v demes.ChatView) bool { return !v.Unposted })
	if chat.Unposted {
		t.Warn(wording.UnpostedSign, "To see whether the mailbox has it: demes chat mailbox")
	}
	return err
}

// NetworkSettings returns whom the node may contact. If it does not say, mailboxes are out of the question.
func (t *Task) NetworkSettings(ctx context.Context) demes.NetworkSettings {
	settings, err := client.Get[demes.NetworkSettings](ctx, t.Node, "/network/settings")
	if err != nil {
		return demes.NetworkSettings{MailboxesFixed: true}
	}
	return settings
}

// IsUnasked reports whether the question about mailboxes is still open.
func IsUnasked(s demes.NetworkSettings) bool { return !s.MailboxesAsked && !s.MailboxesFixed }

// AskAboutMailboxes asks a person whether this device may use mailboxes, and tells the node.
// A script is not asked, and agrees to nothing: it gets the hint.
func (t *Task) AskAboutMailboxes(ctx context.Context, hint string) (yes bool, err error) {
	if !t.IsInteractive() {
		if !t.JSON {
			t.Warn("DeMes can deliver messages while you are offline, through public servers that see your IP address but no messages", hint)
		}
		return false, nil
	}
	yes, answered, err := t.Offer(ctx, mailboxQuestion)
	if err != nil || !answered {
		return false, err
	}
	return yes, t.Node.Call(ctx, "PATCH", "/network/settings", demes.NetworkChange{Mailboxes: &yes}, nil)
}

// UsesMailbox reports whether this device leaves the messages of the task's chat at relays.
func (t *Task) UsesMailbox(ctx context.Context) bool {
	return t.Chat.Mailbox && MayUseMailbox(t.NetworkSettings(ctx), t.Chat)
}

// MayUseMailbox reports whether the user has agreed to public relays, or the chat's mailbox is at its own server.
func MayUseMailbox(s demes.NetworkSettings, chat demes.ChatView) bool {
	return s.Mailboxes || chat.OwnMailbox && !s.MailboxesFixed
}

// AreRelaysDown reports whether all relays of the task's chat fail. Spares do not count, because guests use none.
func (t *Task) AreRelaysDown(ctx context.Context) bool {
	mailbox, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	return err == nil && len(mailbox.Relays) > 0 && !slices.ContainsFunc(mailbox.Relays, wording.MayWork)
}

// IsAnybodyOnline reports whether another device of the task's chat was connected when the command began.
func (t *Task) IsAnybodyOnline() bool {
	return slices.ContainsFunc(t.Chat.Members, func(m demes.MemberView) bool { return m.Online && m.Device != t.Chat.Me })
}

// WarnOfWaits says what each of the files waits for, if anything.
func (t *Task) WarnOfWaits(files ...demes.FileView) {
	for _, f := range files {
		if wait := wording.FileWait(f); wait != "" && !t.JSON {
			t.Warn(console.Plain(f.Name+": "+wait), wording.PreviewHint(f))
		}
	}
	isCutOff := func(f demes.FileView) bool { return wording.IsCutOff(t.Chat, f) }
	if !t.JSON && slices.ContainsFunc(files, isCutOff) {
		t.Warn("Your networks cannot connect", wording.ConnectionAdvice)
	}
}

// SuggestServer names a server of the chat as an alternative to public relays, if the chat has no mailbox.
func (t *Task) SuggestServer() {
	servers := choose.Servers(t.Chat)
	if len(servers) > 0 && !t.Chat.Mailbox && !t.JSON {
		t.Warn("This chat's server at "+servers[0].Server.Origin+" can be its mailbox, without public relays", "To use it, an admin runs: demes chat server on")
	}
}

// WarnOfNoMailbox says why a chat did not get its mailbox.
func (t *Task) WarnOfNoMailbox(err error) {
	why := err.Error()
	if problem, is := errors.AsType[*demes.Error](err); is {
		why = problem.Title
	}
	t.Warn("For now, messages arrive only while you are online together. "+console.Plain(why), "To try again: demes chat mailbox on")
}
