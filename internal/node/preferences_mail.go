package node

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/feature/preferences"
	"github.com/demes-chat/demes/internal/wire"
)

// prefsTopic is the topic of the dispatches that carry a chat's preferences to the user's other devices.
const prefsTopic = "preferences"

// How long changed preferences wait for a link or for a letter that is posted anyway, and how long they stay
// useful, in ms. Each letter wakes every member, so a draft waits longest. Closing the node ends the wait.
const (
	mailPrefsAtStartDelay = 3_000
	mailPrefsDelay        = 30_000
	mailDraftDelay        = 600_000
	mailedPrefsTTL        = 14 * 24 * 3_600_000
)

// mailPrefs queues the user's preferences for this chat for delivery to their other devices through
// store-and-forward relay servers. Each version is queued once.
func (r *runner) mailPrefs() {
	box := r.chat.Mailbox()
	version, _, known := r.feed.PrefsVersion()
	state := mailedPrefs{version, r.chat.Facts().State().Epoch} // another device of the user arrives with a new epoch
	if !box.IsOn() || !known || state == r.prefs.mailed {
		return
	}
	last := r.prefs.mailed
	r.prefs.mailed = state
	if version == (preferences.Preferences{}).Version() {
		return
	}
	d := dispatch.Dispatch{Topic: prefsTopic, Version: version.Hash(), Delay: mailPrefsDelay, TTL: mailedPrefsTTL}
	switch {
	case last == mailedPrefs{}:
		d.Delay = mailPrefsAtStartDelay
	case last.version.Rest == version.Rest && last.version.Draft != version.Draft:
		d.Delay = mailDraftDelay
	}
	// The mailbox skips a device that reports the same version, over a link or by mail.
	for device := range r.chat.Facts().State().Members {
		if r.isOwnOtherDevice(device) {
			d.To = device
			d.Frame = &wire.Frame{Kind: &wire.Frame_Desk{Desk: &wire.Desk{Hash: d.Version[:], Plain: r.feed.EncodePrefs()}}}
			box.Dispatches().Send(d)
		}
	}
}

// mailedPrefs is the state for which mailPrefs last ran.
type mailedPrefs struct {
	version preferences.Version
	epoch   uint64
}

// handleMailedPrefs merges received chat preferences into the local ones. They come from another of the user's
// devices, through a store-and-forward relay server.
func (r *runner) handleMailedPrefs(from demes.DeviceID, msg *wire.Desk) error {
	if !r.isOwnOtherDevice(from) {
		return nil
	}
	r.chat.Mailbox().Dispatches().MarkDelivered(from, prefsTopic, wire.HashOf(msg.GetHash()))
	r.reconciler.Invalidate() // the other device may not have read the log as far
	return r.feed.MergePrefs(r.chat, msg.GetPlain())
}
