// Package keys holds this device's secrets of the chat's MLS group (RFC 9420).
//
// The keys follow the settled log. A commit changes them when it settles, never before, and they are never rolled
// back (spec/members.md#keys). A device that cannot process a commit has lost its keys. It requests a GroupInfo
// from a member and rejoins with an external commit.
//
// The caller reports every commit that settles (CommitSettled) and every rollback of the log (Unsettle). It calls
// Save at the end of each turn: the key of a message is deleted in the same transaction that stores its plaintext.
package keys

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// PadTo is the multiple to which encrypted contents are padded, in bytes, so that short messages look alike.
const PadTo = 256

// The storage namespaces of a chat's secret records.
const (
	SpaceNow  = "now"   // the group in its newest epoch
	SpacePast = "past/" // followed by the name of an earlier epoch: keys for late messages
	SpaceOwn  = "own"   // this device's commit that is not settled
	SpaceBack = "back"  // the group that this device's external commit leads to
)

// Keys are this device's secrets of the chat's MLS group.
type Keys struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	hosts    *session.Hosts
	verifier *session.Verifier
	out      *session.Turn

	group     *mls.Group                // in its newest epoch; nil: lost, and this device rejoins
	suspended *mls.Group                // suspended by a rollback of the log; used again if the same commits settle
	former    *mls.Group                // never stored: before this device's last commit, until the mailbox is read; nil: none
	past      []PastKeys                // of earlier epochs, oldest first
	reached   map[demes.DeviceID]uint64 // see Reached; only epochs after the oldest past one
	own       *ownCommit                // this device's commit that is not settled; nil: none
	rejoin    *ExternalCommit           // this device's external commit that is not settled; nil: none

	staged   *mls.Staged // another member's commit, processed for the epoch of group; nil: none
	stagedOf demes.Hash  // hash of the event that contains staged

	changed bool                   // group has unsaved changes
	changes []journal.SecretChange // other changes that are not saved

	rejoinAt        int64          // Mono ms of the next rejoin request
	rejoinDelay     int64          // backoff between two rejoin requests, in ms
	restartAt       int64          // Mono ms when this host stops requesting keys and restarts them; 0: it is not the host, or has keys
	nextHelper      int            // round-robin counter for choosing a helper
	distrustHelpers bool           // an external commit did not settle: its GroupInfo may have been forged
	helper          demes.DeviceID // the member that got the last request, or supplied the GroupInfo in use
	info            []byte         // cached GroupInfo of this epoch; nil: not requested yet
	pruneAt         int64          // wall-clock ms when the oldest past keys are deleted; 0: there are none
	// refreshAt is the Mono time in ms when this device renews its keys; 0: never.
	refreshAt int64
	leaf      leafAge
}

// New returns the holder of a device's MLS secrets for one chat. The device is in no MLS group yet.
func New(facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, verifier *session.Verifier, out *session.Turn) *Keys {
	return &Keys{facts: facts, roster: roster, peers: peers, hosts: hosts, verifier: verifier, out: out, reached: map[demes.DeviceID]uint64{}}
}

// ownCommit is a commit that this device made.
type ownCommit struct {
	event  demes.Hash // hash of its event
	staged *mls.Staged
}

// ExternalCommit is the MLS external commit with which this device rejoins the group, and the group state that
// results from it.
type ExternalCommit struct {
	mls   []byte     // the commit as it is sent
	group *mls.Group // as it is after the commit
	epoch uint64     // before the commit
	// restart is set if the commit was made without a GroupInfo, and unwritten if it has yet to be added to this
	// device's log.
	restart, unwritten bool
}

// NewProfile generates an MLS leaf signing key, and returns it with a credential signed by this device. The
// credential is bound to scope: the chat's ID, or the MLS group's ID if the chat has no ID yet.
func NewProfile(cfg *session.Config, suite mls.Suite, scope []byte) (mls.Profile, error) {
	key, err := suite.NewSigningKey()
	if err != nil {
		return mls.Profile{}, fmt.Errorf("make leaf key: %w", err)
	}
	identity := wire.SealCredential(cfg.Key, cfg.Cert, scope, key.Public())
	return mls.Profile{Suite: suite, Credential: mls.Basic(identity), Key: key}, nil
}

// unlimitedLifetime is the lifetime of key packages. The join request limits how long one can be used, by log
// time, so a device with a wrong clock can join.
var unlimitedLifetime = mls.Lifetime{NotAfter: math.MaxUint64}

// NewKeyPackage creates the MLS key package with which a member can add this device to a chat
// (spec/members.md#joining). The result includes the private keys. suite is the chat's cipher suite.
func NewKeyPackage(cfg session.Config, chat demes.ChatID, suite uint32) (*mls.KeyPackageSecrets, error) {
	profile, err := NewProfile(&cfg, mls.Suite(suite), chat[:])
	if err != nil {
		return nil, err
	}
	return mls.NewKeyPackage(profile, unlimitedLifetime)
}

// NewPrekeyPackage is NewKeyPackage for any chat of a suite.
func NewPrekeyPackage(cfg session.Config, suite mls.Suite) (*mls.KeyPackageSecrets, error) {
	profile, err := NewProfile(&cfg, suite, []byte(wire.PrekeyScope))
	if err != nil {
		return nil, err
	}
	return mls.NewKeyPackage(profile, unlimitedLifetime)
}

// CreateGroup creates the MLS group of a new chat. It returns the GroupInfo to put into the chat's first event.
func (k *Keys) CreateGroup(suite mls.Suite, id []byte) (info []byte, err error) {
	profile, err := NewProfile(k.facts.Config(), suite, id)
	if err != nil {
		return nil, err
	}
	first, err := mls.NewKeyPackage(profile, unlimitedLifetime)
	if err != nil {
		return nil, err
	}
	if k.group, err = mls.Create(id, first, k.facts.Policy()); err != nil {
		return nil, err
	}
	k.changed = true
	return k.group.GroupInfo(true)
}

// EnterGroup joins the chat's MLS group, using the Welcome message in the join snapshot base. If joining fails or
// the group does not match the log, this device is left without keys and rejoins later with an external commit.
func (k *Keys) EnterGroup(base *wire.Base, secrets *mls.KeyPackageSecrets) {
	if k.group != nil || len(base.GetWelcome()) == 0 || secrets == nil {
		return
	}
	group, err := mls.Join(base.GetWelcome(), base.GetTree(), secrets, k.facts.Policy())
	if err != nil || !k.facts.State().Group.Matches(group) {
		return
	}
	k.group, k.changed = group, true
}

// CommitSettled advances the MLS group to the next epoch once the MLS commit e has taken effect in the log. If e
// cannot be processed, this device abandons its keys and must rejoin, because other members may have advanced
// (spec/members.md#keys).
func (k *Keys) CommitSettled(e *demes.Event) {
	defer k.ReportCommits()
	defer k.SchedulePrune() // it may have removed the last member who was behind
	commit := &wire.Commit{}
	if wire.Unmarshal(e.Payload, commit) != nil {
		return
	}
	k.info = nil
	if k.rejoin != nil && bytes.Equal(k.rejoin.mls, commit.GetMls()) {
		k.finishRejoin()
		return
	}
	if k.group == nil {
		k.rejoinAt, k.rejoinDelay = 0, 0 // somebody has the keys of this epoch
		k.resume()
		return
	}
	staged := k.stagedFor(e.Hash, commit.GetMls())
	if staged == nil {
		k.Abandon()
		return
	}
	isMailUnread := k.facts.Mail().On && !k.facts.Mail().Open
	if e.ID.Device == k.facts.Self() && isMailUnread && k.former == nil {
		k.former, _ = mls.Load(k.group.Records(), k.facts.Policy()) // without it, their senders post the dispatches again
	}
	k.retainPast(k.group, k.facts.State().Head.Index)
	if err := k.group.Merge(staged); err != nil {
		k.Abandon()
		return
	}
	k.staged, k.stagedOf, k.changed = nil, demes.Hash{}, true
	k.DiscardOwnCommit()
	k.PlanRefresh()
	if k.group.Expelled() {
		k.group = nil
		k.changes = append(k.changes, journal.SecretChange{Space: SpaceNow, Reset: true})
	}
}

// stagedFor processes an MLS commit message without applying it, and returns the staged result, or nil on failure.
// The hash identifies the log event that carries the message.
func (k *Keys) stagedFor(event demes.Hash, message []byte) *mls.Staged {
	// Use the cached result if this device created or already checked the commit.
	switch {
	case k.own != nil && k.own.event == event:
		return k.own.staged
	case k.staged != nil && k.stagedOf == event:
		return k.staged
	}
	k.DiscardStaged()
	staged, err := k.Receive(message, k.facts.State().LogMs)
	if err != nil || !staged.Expelled && !k.facts.State().Group.MatchesStaged(staged) {
		return nil
	}
	return staged
}

// Receive validates and stages another member's MLS commit without applying it. atMs is the log time, in Unix ms.
func (k *Keys) Receive(commit []byte, atMs int64) (*mls.Staged, error) {
	r, err := k.group.Receive(commit, time.UnixMilli(atMs))
	if err != nil {
		return nil, err
	}
	if r.Commit == nil {
		return nil, fmt.Errorf("no commit: %w", wire.ErrInvalid)
	}
	return r.Commit, nil
}

// DiscardStaged discards another member's MLS commit that was staged but not applied.
func (k *Keys) DiscardStaged() {
	if k.staged != nil {
		k.staged.Discard()
	}
	k.staged, k.stagedOf = nil, demes.Hash{}
}

// Abandon gives up this device's current MLS group, so that it has to rejoin. The keys are retained for decrypting
// late messages.
func (k *Keys) Abandon() {
	if k.group == nil {
		return
	}
	k.retainPast(k.group, 0)
	k.DiscardStaged()
	k.group, k.own = nil, nil
	k.changes = append(k.changes, journal.SecretChange{Space: SpaceNow, Reset: true}, journal.SecretChange{Space: SpaceOwn, Reset: true})
	k.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// DiscardOwnCommit discards this device's staged MLS commit. Call it once that commit, or a competing one, has
// taken effect in the log.
func (k *Keys) DiscardOwnCommit() {
	if k.own == nil {
		return
	}
	k.own.staged.Discard()
	k.own = nil
	k.changes = append(k.changes, journal.SecretChange{Space: SpaceOwn, Reset: true})
}

// Unsettle suspends this device's MLS keys if a log rollback has left them out of step with the log's epoch.
// Reverting to older keys is not an option, because it would reuse message keys.
func (k *Keys) Unsettle() {
	k.forgetReached(math.MaxUint64) // the next epochs have numbers that were used before
	k.DiscardStaged()
	k.info = nil
	if k.rejoin != nil {
		k.dropRejoin() // it was made for the line that was left
	}
	if k.group != nil && !k.facts.State().Group.Matches(k.group) {
		// The keys are used again if the same MLS commits return to the log. Otherwise this device must rejoin with an
		// external commit.
		k.suspended, k.group = k.group, nil
		k.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	k.resume()
}

// resume reactivates the MLS group that was put on hold by a log rollback, once the log has reached the group's
// epoch again.
func (k *Keys) resume() {
	if k.group == nil && k.suspended != nil && k.facts.State().Group.Matches(k.suspended) {
		k.group, k.suspended = k.suspended, nil
		k.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// Current reports whether this device has the MLS keys for the epoch that the committed log has reached.
func (k *Keys) Current() bool {
	return k.group != nil && k.facts.State().Group.Matches(k.group)
}

// CanHelp reports whether this device can help other members rejoin the MLS group: it has the current keys and has
// not left the chat. A device that has left cannot write MLS commits, so members would wait for its help in vain.
func (k *Keys) CanHelp() bool { return k.Current() && k.facts.Phase() != demes.PhaseLeft }

// OpenContent decrypts a content's payload with the keys of the given epoch. known is false if this device has no keys
// for that epoch. If the log has forked, several key sets may share the epoch number; OpenContent tries each, and
// returns the first error if all fail.
func (k *Keys) OpenContent(payload []byte, epoch uint64) (r *mls.Received, known bool, err error) {
	for group, changed := range k.groupsOf(epoch) {
		*changed, known = *changed || !k.facts.Config().Planted.Has(planted.Keep), true
		k.verifier.CountVerified()
		opened, failure := Open(group, payload)
		if failure == nil {
			return opened, true, nil
		}
		err = cmp.Or(err, failure)
	}
	return nil, known, err
}

// Open decrypts a content's payload with the keys of one group, and deletes its message key there.
func Open(group *mls.Group, payload []byte) (*mls.Received, error) {
	message, err := Unwrap(group, payload)
	if err != nil {
		return nil, err
	}
	return group.Receive(message, time.Time{})
}

// groupsOf yields this device's MLS group states for an epoch, the active one first, each with a pointer to its
// dirty flag. There may be several, because two forks of the log can reach the same epoch number.
func (k *Keys) groupsOf(epoch uint64) iter.Seq2[*mls.Group, *bool] {
	return func(yield func(*mls.Group, *bool) bool) {
		for _, group := range []*mls.Group{k.group, k.suspended} {
			if group != nil && group.Epoch() == epoch && !yield(group, &k.changed) {
				return
			}
		}
		for i := range k.past {
			if past := &k.past[i]; past.group != nil && past.group.Epoch() == epoch && !yield(past.group, &past.changed) {
				return
			}
		}
	}
}

// MaxCatchUp is how many steps of a ratchet one event may cost. They take about 0.1 s.
const MaxCatchUp = 100_000

// CatchUp fast-forwards a sender's MLS ratchet so that its message e can be decrypted, and reports whether the
// ratchet moved. This is needed when this device has missed many of the sender's earlier messages.
func (k *Keys) CatchUp(e *demes.Event) (moved bool) {
	header, err := Inspect(e.Payload)
	if err != nil {
		return false
	}
	// A dishonest sender cannot abuse this. Only its own ratchet moves, so no other member's keys are deleted. The
	// work is bounded too: the ratchet never advances past e's sequence number, and its position is persisted even if
	// e is invalid.
	for group, changed := range k.groupsOf(header.Epoch) {
		message, err := Unwrap(group, e.Payload)
		if err != nil {
			continue
		}
		sender, generation, err := group.SealedWith(message)
		if err != nil || generation <= mls.MaxForward {
			continue
		}
		target, leaf := generation-mls.MaxForward, group.Leaf(sender)
		isAuthors := leaf != nil && ledger.LeafDevice(leaf) == e.ID.Device
		if !isAuthors || uint64(target) > e.ID.Seq {
			continue
		}
		if steps, _ := group.SkipMessages(sender, target, MaxCatchUp); steps > 0 { // after an error, the content is requested from a member
			*changed, moved = true, true
		}
	}
	return moved
}

// Preverify verifies the MLS signatures of the given events' messages in one batch, which makes decrypting each of
// them later with OpenContent much cheaper.
func (k *Keys) Preverify(events []*demes.Event) {
	if k.group == nil {
		return
	}
	var messages [][]byte
	for _, e := range events {
		if e.Kind.HasContent() && e.Plain == nil && e.ID.Device != k.facts.Self() {
			messages = append(messages, e.Payload)
		}
	}
	if len(messages) > 0 { // else those of an earlier call stay prepared
		k.group.OpenAhead(messages)
	}
}

// ConsumeKey deletes the message key of a content's payload, if this device has that key. Call it when another
// member has supplied the plaintext, so that a message that was read cannot be decrypted again.
func (k *Keys) ConsumeKey(payload []byte) {
	if header, err := Inspect(payload); err == nil {
		_, _, _ = k.OpenContent(payload, header.Epoch)
	}
}

// MayObtain reports whether this device may still obtain the keys of an epoch.
func (k *Keys) MayObtain(epoch uint64) bool {
	if k.group == nil {
		reachedByRejoin := k.rejoin != nil && epoch > k.rejoin.epoch
		currentWithoutRejoin := epoch == k.facts.State().Epoch && k.rejoin == nil
		return reachedByRejoin || epoch > k.facts.State().Epoch || currentWithoutRejoin
	}
	return epoch > k.group.Epoch()
}

// SealContent encrypts plain, and returns the payload of its event. context binds the MLS message to that event, as
// authenticated data.
func (k *Keys) SealContent(plain []byte, context demes.Hash) ([]byte, error) {
	if k.HasUnwrittenRestart() {
		return wire.PutRestricted(&wire.Restricted{}), nil // for nobody: the members request the plaintext
	}
	if k.group == nil {
		return nil, errors.New("no keys")
	}
	k.changed = k.changed || !k.facts.Config().Planted.Has(planted.Reuse)
	message, err := k.group.Send(plain, mls.Envelope{AuthenticatedData: context[:], PadTo: PadTo})
	if err != nil || !k.roster.OutHasKeys() {
		return message, err
	}
	return k.restrict(message)
}

// Authenticator returns this device's current MLS epoch and its epoch authenticator (RFC 9420 §8.7). Members in
// the same epoch of the same group have the same authenticator. Without keys it returns 0 and nil.
func (k *Keys) Authenticator() (epoch uint64, secret []byte) {
	if k.group == nil {
		return 0, nil
	}
	return k.group.Epoch(), k.group.Authenticator()
}

// Group returns the MLS group in its newest epoch, or nil if the keys are lost.
func (k *Keys) Group() *mls.Group { return k.group }

// FormerGroup returns a group with the leaf key that this device has just replaced, or nil. A server can bring that commit
// before the letters with dispatches to the old key.
func (k *Keys) FormerGroup() *mls.Group { return k.former }

// DropFormerGroup deletes that group. Call it when the mailbox is read.
func (k *Keys) DropFormerGroup() { k.former = nil }

// RefreshAt returns the time at which this device is due to renew its keys, in monotonic ms, or 0 if no renewal is
// scheduled.
func (k *Keys) RefreshAt() int64 { return k.refreshAt }
