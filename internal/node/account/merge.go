package account

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

func (doc *Document) Merge(ctx context.Context, from demes.DeviceID, raw []byte) error {
	d, err := profile.ReadDocument(raw)
	if err != nil {
		return fmt.Errorf("read the account's document: %w", err)
	}
	return doc.mergeAccount(ctx, from, d)
}

// QueueSync queues a part of another device's document that a letter has brought. Any may be the newest, so none is dropped.
func (doc *Document) QueueSync(from demes.DeviceID, sync *wire.AccountSync) {
	doc.mailed.Add(from, sync, math.MaxInt)
}

// MergeMailed merges the documents that letters have brought, and retries the chats that had to wait.
func (doc *Document) MergeMailed(ctx context.Context) (isDone bool) {
	hasChats := doc.deferred.Handle(doc.cfg.Log, func(from demes.DeviceID, one profile.Return) error { return doc.mergeChat(ctx, from, one) })
	hasParts := doc.mailed.Handle(doc.cfg.Log, func(from demes.DeviceID, in *wire.AccountSync) error {
		return doc.syncer.HandleMailed(ctx, from, in)
	})
	return hasChats && hasParts
}

// mergeAccount adopts a validated document of another device, whether a link, a letter or a server has brought it. It is
// idempotent. The chats come last, so that none is joined without its block, its request and its mute.
func (doc *Document) mergeAccount(ctx context.Context, from demes.DeviceID, d *profile.Document) error {
	doc.cfg.DeviceUpdates.HandleOwnRevocations(d.RevokedDevices())
	if err := doc.mergePeople(ctx, d); err != nil {
		return err
	}
	isRenamed, err := doc.cfg.DeviceNames.Merge(d.NamedDevices())
	if err != nil {
		return err
	}
	if isRenamed {
		doc.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventAccount})
	}
	for id, theirs := range d.Preferences {
		if err := doc.mergePreferences(ctx, d, id, theirs); journal.IsStorageError(err) {
			return err
		}
	}
	for _, one := range d.Chats {
		if err := doc.mergeChat(ctx, from, one); journal.IsStorageError(err) {
			return err
		}
	}
	return nil
}

// mergePeople merges the blocks, requests and verifications, and refreshes the chats if that changes any.
func (doc *Document) mergePeople(ctx context.Context, d *profile.Document) error {
	before := doc.cfg.Consent.Version()
	consentErr := doc.cfg.Consent.Merge(d.Consent)
	hasNewMarks, marksErr := doc.cfg.Verified.Merge(d.Verified)
	if hasNewMarks || doc.cfg.Consent.Version() != before {
		doc.cfg.Chats.RefreshAll(ctx)
		doc.cfg.Waking.Notify() // a blocked person's offer must not wake this browser
	}
	return errors.Join(consentErr, marksErr)
}

// mergePreferences merges those of one chat. If this device lacks the chat, it stores them only if the same document
// brings it. Otherwise their sender repeats them once the chat is here.
func (doc *Document) mergePreferences(ctx context.Context, d *profile.Document, chatID string, theirs preferences.Preferences) error {
	id, err := demes.ParseChatID(chatID)
	if err != nil || doc.cfg.Chats.IsDeleted(id) {
		return err
	}
	if doc.cfg.Chats.Runner(id) == nil {
		return d.StorePreferences(doc.cfg.Store, id)
	}
	_, err = doc.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (bool, error) {
		if r.IsDeleted() {
			return false, nil
		}
		r.InvalidateReconciled() // the other device may not have read the log as far
		err := r.Feed.MergePrefs(c, theirs)
		r.Part[*preferencesCache]().After(c)
		return true, err
	})
	return err
}

// mergeChat starts joining a chat of another device. It waits for a join that is under way, because that may yet be refused.
func (doc *Document) mergeChat(ctx context.Context, from demes.DeviceID, one profile.Return) error {
	id, err := demes.ParseChatID(one.Chat)
	if err != nil {
		return err
	}
	if doc.cfg.Joins().IsJoining(id) {
		doc.deferred.Add(from, one, maxSyncedChats)
		return nil
	}
	return doc.cfg.OwnChats.HandleOwnChat(ctx, from, one)
}
