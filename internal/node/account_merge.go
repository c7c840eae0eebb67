package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/wire"
)

func (a syncedAccount) Merge(ctx context.Context, from demes.DeviceID, raw []byte) error {
	d, err := profile.ReadDocument(raw)
	if err != nil {
		return fmt.Errorf("read the account's document: %w", err)
	}
	return a.mergeAccount(ctx, from, d)
}

// applyMailedSyncs merges the documents that letters have brought, and retries the chats that had to wait.
func (a *announcer) applyMailedSyncs(ctx context.Context) {
	handleEach(a, &a.chats.deferredChats, func(from demes.DeviceID, one profile.Return) error { return a.mergeChat(ctx, from, one) })
	handleEach(a, &a.chats.mailedSyncs, func(from demes.DeviceID, in *wire.AccountSync) error {
		return a.chats.accountSync.HandleMailed(ctx, from, in)
	})
}

// mergeAccount adopts a validated document of another device, whether a link, a letter or a server has brought it. It is
// idempotent. The chats come last, so that none is joined without its block, its request and its mute.
func (a *announcer) mergeAccount(ctx context.Context, from demes.DeviceID, d *profile.Document) error {
	cs := a.chats
	cs.deviceUpdates.HandleOwnRevocations(d.RevokedDevices())
	if err := cs.mergePeople(ctx, d); err != nil {
		return err
	}
	isRenamed, err := cs.deviceNames.Merge(d.NamedDevices())
	if err != nil {
		return err
	}
	if isRenamed {
		cs.hub.Publish(demes.LiveEvent{Type: eventAccount})
	}
	for id, theirs := range d.Preferences {
		if err := cs.mergePreferences(ctx, d, id, theirs); journal.IsStorageError(err) {
			return err
		}
	}
	for _, one := range d.Chats {
		if err := a.mergeChat(ctx, from, one); journal.IsStorageError(err) {
			return err
		}
	}
	return nil
}

// mergePeople merges the blocks, requests and verifications, and refreshes the chats if that changes any.
func (cs *chats) mergePeople(ctx context.Context, d *profile.Document) error {
	before := cs.consent.Version()
	consentErr := cs.consent.Merge(d.Consent)
	hasNewMarks, marksErr := cs.verified.Merge(d.Verified)
	if hasNewMarks || cs.consent.Version() != before {
		cs.refreshAllChats(ctx)
		cs.waking.Notify() // a blocked person's offer must not wake this browser
	}
	return errors.Join(consentErr, marksErr)
}

// mergePreferences merges those of one chat. If this device lacks the chat, it stores them only if the same document
// brings it. Otherwise their sender repeats them once the chat is here.
func (cs *chats) mergePreferences(ctx context.Context, d *profile.Document, chatID string, theirs preferences.Preferences) error {
	id, _ := demes.ParseChatID(chatID) // the document was validated
	if cs.isDeleted(id) {
		return nil
	}
	if cs.runner(id) == nil {
		return d.StorePreferences(cs.store, id)
	}
	_, err := readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (bool, error) {
		if r.feed.Hidden() {
			return false, nil
		}
		r.reconciler.Invalidate() // the other device may not have read the log as far
		err := r.feed.MergePrefs(c, theirs)
		r.cachePreferences()
		return true, err
	})
	return err
}

// mergeChat starts joining a chat of another device. It waits for a join that is under way, because that may yet be refused.
func (a *announcer) mergeChat(ctx context.Context, from demes.DeviceID, one profile.Return) error {
	id, _ := demes.ParseChatID(one.Chat) // the document was validated
	if a.joins.Load().IsJoining(id) {
		a.chats.deferredChats.add(from, one, maxSyncedChats)
		return nil
	}
	return a.handleOwnChat(ctx, from, one)
}
