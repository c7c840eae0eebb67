package keys

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/mls"
)

// SaveOwn keeps a commit of this device until it settles, or another one does.
func (k *Keys) SaveOwn(event demes.Hash, staged *mls.Staged) {
	k.own = &ownCommit{event: event, staged: staged}
	if stored, err := staged.MarshalBinary(); err == nil {
		k.changes = append(k.changes, journal.SecretChange{Space: SpaceOwn, Reset: true, Put: []journal.Value{
			{Name: "event", Data: event[:]}, {Name: "staged", Data: stored},
		}})
	}
}

// When a device renews its keys. Without this, the keys of a device that sends nothing
// would never change, and whoever has stolen them could read on. A device that has just
// joined is early: until its first commit, its place in the tree costs all commits one more
// ciphertext.
const (
	RefreshFirst = 60_000             // ms after it joined
	RefreshEvery = 7 * 24 * 3_600_000 // ms after its last commit
	RefreshSpan  = 10 * RefreshFirst  // ms of random delay, so that not all devices renew at once
)

// PlanRefresh sets when this device renews its keys.
func (k *Keys) PlanRefresh() {
	if k.group == nil {
		return
	}
	wait := int64(RefreshEvery)
	if k.group.Leaf(k.group.Self()).Source != mls.SourceCommit && len(k.s.State().Members) > 1 {
		wait = RefreshFirst
	}
	k.refreshAfter(wait)
}

func (k *Keys) refreshAfter(wait int64) {
	k.SetRefreshAt(k.s.Now().Mono + wait + int64(k.s.Config().Rand()%RefreshSpan))
}

// SetRefreshAt sets when this device renews its keys, in Mono ms; 0: not before its next commit.
func (k *Keys) SetRefreshAt(at int64) { k.refreshAt = at }

// TakeRefresh reports whether it is time to renew the keys, and then plans the next attempt.
func (k *Keys) TakeRefresh() (due bool) {
	if due = k.refreshAt != 0 && k.refreshAt <= k.s.Now().Mono; due {
		k.refreshAfter(ledger.RefreshGap)
	}
	return due
}
