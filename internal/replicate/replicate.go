// Package replicate replicates the files of chats: it fetches them from members, serves them to members, and
// stores copies, so that a file stays available when its sender is offline.
//
// A chat reports which files its messages reference (Add), and which messages are deleted (Drop). Files are
// reference counted: when the last message is deleted, so is the file. Package blob stores the encrypted chunks.
// The keys are in the messages, and are passed in only to read a file (Open).
//
//	replicate.go the files, and the messages that reference them
//	keep.go      background fetching and disk quotas
//	evict.go     what a keeper drops for a file that does not fit
//	release.go   what a user drops to make room
//	age.go       the age of files, and which ones are too old for the lists
//	sleep.go     restrictions while this device sleeps
//	indirect.go   members of a very large chat that are connected only on demand
//	round.go     one attempt to fetch a file, from several members at once
//	batch.go     many small files on one stream
//	request.go       outgoing requests
//	serve.go     incoming requests
//	held.go      which peers hold which files
//	announce.go      announcing this device's files to its peers
//	list.go      a list of files, its checksum and its deltas
//	wanted.go    how a keeper knows which files to store
//	remember.go  persisting the peers' lists across restarts
//	mail.go      small files that travel in letters
//	owed.go      files of messages that are deleted on this device only
//	move.go      what an account's new device fetches from its old one
//	waits.go     what a file waits for
//	reader.go    reading a file while it is being fetched
package replicate

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/wire"
)

// Network is what the drive needs of the node's chats and connections.
type Network interface {
	Chats() []demes.ChatID

	// Chat returns the devices of a chat. There are none if it is not open or this device has left it.
	Chat(chat demes.ChatID) Chat

	// IsUp reports whether a device is connected.
	IsUp(device demes.DeviceID) bool

	// Sleepers returns the devices of a chat that are asleep.
	Sleepers(chat demes.ChatID) map[demes.DeviceID]bool

	// Want requests a connection to a device soon. In large chats most pairs connect slowly.
	Want(device demes.DeviceID)

	// OpenFiles opens a stream of the file protocol to a connected device.
	OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error)
}

// Chat is the membership and replication target of a chat. It is shared, and must not be modified.
type Chat struct {
	Open   bool                    // Peers are those of the chat
	Peers  map[demes.DeviceID]Peer // the other devices
	Mine   demes.AccountID         // the account of this device
	Copies int                     // how many members' devices should store a large file
	Left   map[demes.DeviceID]bool // the former devices that were not removed; only on a keeper

	indirect map[demes.DeviceID]bool // online members without a direct link; set only in the drive's own copies
}

// Peer is another device in a chat.
type Peer struct {
	Account   demes.AccountID
	Keeper    bool
	IsBrowser bool   // it can lose its files
	IsOut     bool   // its leave or removal is known, even if that has not settled
	JoinedMs  int64  // the log time of its admission
	ReadsFrom uint64 // the first log index that it may read; 0: it is a keeper, or is leaving
	Since     uint64 // the log index of its admission; a device that returns has a higher one
}

// Config holds the dependencies and limits of a Drive.
type Config struct {
	Blobs   *blob.Store
	Network Network
	Store   Store
	Self    demes.DeviceID
	Keeper  bool // this device stores files that it cannot read
	Log     *slog.Logger
	// IsShortLived means that the process may not last for saveInterval, so each change is persisted at once.
	IsShortLived bool
	Limits       Limits // zero: DefaultLimits

	// Indirect returns the members of a very large chat who are online, but connected only on demand. nil: there are
	// never any.
	Indirect func(chat demes.ChatID) map[demes.DeviceID]bool

	// HomeChats returns the chats that a keeper's operator has given to it. It may be nil, and must not call the Drive.
	HomeChats func() []demes.ChatID

	// Changed is called when the result of Copies has changed for a file of the message. It must not block.
	Changed func(chat demes.ChatID, message demes.EventID)

	// Confirm signs a range of a chat's log for a member that exports it. Such requests use the streams of the
	// file protocol too.
	Confirm func(chat demes.ChatID, part *wire.ConfirmAsk) (*wire.Confirmation, error)
	// ServeTrace handles a device's request for the delivery trace of a message, on such a stream. It may be nil.
	ServeTrace func(from demes.DeviceID, chat demes.ChatID, ask *wire.JourneyAsk, with wire.Exchange) error
	// Mover serves the device to which the account moves. It may be nil.
	Mover Mover
}

// Drive stores, fetches and serves the files of all chats of a profile. It is safe for concurrent use.
type Drive struct {
	Config
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu      sync.Mutex
	files   map[demes.Hash]*file
	byChat  map[demes.ChatID]map[demes.Hash]*file // those that a chat has ever referenced; see filesOf
	former  map[source]*holding                   // the last lists of the devices that have left, for receipts
	others  map[source]*holding                   // the file lists that each peer has announced
	unsaved map[demes.ChatID]bool                 // chats whose state is not persisted yet
	serving map[demes.DeviceID]int                // streams
	arrived map[demes.DeviceID]bool               // those that have connected since the last announcements
	debts   map[Reference]Debt                    // of the messages that are deleted on this device
	changed chan struct{}                         // closed and replaced when something has changed
	started bool
	closed  bool

	endedDebts map[demes.ChatID][]Reference               // until the chat asks
	mailed     map[demes.ChatID]map[demes.Hash]PostStatus // the chats that use a mailbox; see SetPostStatus

	awake      context.Context // cancelled while this device sleeps
	fallAsleep context.CancelFunc
}

// idSet is a set of files.
type idSet = map[demes.Hash]bool

// file is the replication state of a file that at least one message references.
type file struct {
	id               demes.Hash
	size             int64     // as the message claims: the smallest, if several differ
	since            time.Time // when this device learned of it
	proven           bool      // the size is the one that the file's id proves
	sent             map[Message]bool
	withdrawn        map[Message]bool        // only on a keeper: see wanted.go
	doneWith         map[source]bool         // the peers that have held it, and deleted it; nil: none
	noRoom           bool                    // this device should store it, and cannot
	isDropped        bool                    // to make room; it is fetched again only on request
	isDropping       bool                    // it is about to be, so no peer may rely on this copy
	requests         map[source]time.Time    // for a file that this keeper has dropped
	stamp            stamp                   // of its newest message; 0: not known yet
	isRetired        bool                    // it is too old for the lists
	shown            map[demes.ChatID]Copies // what Copies returned last
	badPeers         map[demes.DeviceID]bool // they sent altered chunks of it
	round            *round                  // fetches it now; nil: nothing does
	holderHints      []demes.DeviceID        // likely holders, as named by members that lack the file
	successorsDialed bool                    // connections to the next in line were requested, to announce that there is no room here
	batched          bool                    // it is being requested in a batch, or written from a letter
	alone            bool                    // it was tried in a batch, and is fetched individually from then on
	reading          int                     // the chunk that the user is reading: the following chunks are fetched first
	predecessor      source                  // the account's old device, if the file is to move from there
	retryAt          int64                   // Unix ms before which it is not fetched in the background
}

// Message identifies a message of a chat.
type Message struct {
	Chat  demes.ChatID
	Event demes.EventID
}

// New returns a drive without files. Start begins its work.
func New(cfg Config) *Drive {
	if cfg.Limits == (Limits{}) {
		cfg.Limits = DefaultLimits
	}
	d := &Drive{
		Config: cfg, files: map[demes.Hash]*file{}, others: map[source]*holding{}, former: map[source]*holding{}, unsaved: map[demes.ChatID]bool{},
		serving: map[demes.DeviceID]int{}, arrived: map[demes.DeviceID]bool{},
		changed: make(chan struct{}), mailed: map[demes.ChatID]map[demes.Hash]PostStatus{},
		byChat: map[demes.ChatID]map[demes.Hash]*file{}, debts: map[Reference]Debt{}, endedDebts: map[demes.ChatID][]Reference{},
	}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.awake, d.fallAsleep = context.WithCancel(d.ctx)
	return d
}

// Start loads the persisted state, deletes unreferenced files, and starts fetching and announcing in the
// background. Every stored message with a file must have been added before. If a chat could not be read, pass
// complete as false: unreferenced files are then retained.
func (d *Drive) Start(complete bool) {
	complete = d.loadState() && complete
	for _, id := range d.Blobs.All() {
		if complete {
			d.RemoveIfUnused(id) // its message was deleted just before the last shutdown
		}
	}
	d.mu.Lock()
	d.started = true
	d.notifyWatchers()
	d.mu.Unlock()
	d.work.Go(d.fetchLoop)
	d.work.Go(d.announceLoop)
}

// Close cancels all transfers, persists the drive's state and closes the blob store.
func (d *Drive) Close() error {
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	d.cancel()
	d.work.Wait()
	d.SaveState()
	return d.Blobs.Close()
}

// Add records that message m references a file, and assumes that its sender holds the file.
func (d *Drive) Add(m Message, id demes.Hash, size int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	isNew := d.addReference(m, id, size)
	if isNew && d.started {
		d.files[id].stamp, d.files[id].isRetired = 0, false // it may be forwarded
	}
	if isNew && m.Event.Device != d.Self {
		d.holdingOf(source{m.Event.Device, m.Chat}).assumed[id] = true // until it announces its list
	}
}

// addReference records that message m references a file of the claimed size, and reports whether the reference is
// new. d.mu must be held.
func (d *Drive) addReference(m Message, id demes.Hash, size int64) bool {
	f := d.files[id]
	if f == nil {
		f = &file{id: id, size: size, since: time.Now(), sent: map[Message]bool{}, shown: map[demes.ChatID]Copies{}, badPeers: map[demes.DeviceID]bool{}}
		d.files[id] = f
	}
	if !f.proven {
		f.size = min(f.size, size) // the smallest claim applies until a fetch proves the size
	}
	if f.sent[m] {
		return false
	}
	f.sent[m] = true
	if d.byChat[m.Chat] == nil {
		d.byChat[m.Chat] = map[demes.Hash]*file{}
	}
	d.byChat[m.Chat][id] = f
	d.notifyWatchers()
	return true
}

// Drop removes the reference of a deleted message to a file, and deletes the file if it was the last reference.
func (d *Drive) Drop(m Message, id demes.Hash) {
	d.mu.Lock()
	f := d.files[id]
	if f != nil {
		delete(f.sent, m)
	}
	delete(d.debts, Reference{m, id})
	last := f != nil && len(f.sent) == 0
	if last {
		d.forget(f)
	}
	d.notifyWatchers()
	d.mu.Unlock()
	if last {
		d.remove(id)
	}
}

// DropChat removes all file references of a chat, and deletes the files that no other chat references.
func (d *Drive) DropChat(chat demes.ChatID) {
	var unused []demes.Hash
	d.mu.Lock()
	for id, f := range d.filesOf(chat) {
		delete(f.shown, chat)
		maps.DeleteFunc(f.sent, func(m Message, _ bool) bool { return m.Chat == chat })
		if len(f.sent) == 0 {
			d.forget(f)
			unused = append(unused, id)
		}
	}
	maps.DeleteFunc(d.former, func(by source, _ *holding) bool { return by.chat == chat })
	maps.DeleteFunc(d.others, func(by source, _ *holding) bool { return by.chat == chat })
	maps.DeleteFunc(d.debts, func(ref Reference, _ Debt) bool { return ref.Chat == chat })
	delete(d.endedDebts, chat)
	delete(d.mailed, chat)
	delete(d.byChat, chat)
	d.unsaved[chat] = true // in case the old state is being persisted right now
	d.notifyWatchers()
	d.mu.Unlock()
	for _, id := range unused {
		d.remove(id)
	}
}

// forget removes a file from memory and cancels its fetch, but leaves it on disk. d.mu must be held.
func (d *Drive) forget(f *file) {
	delete(d.files, f.id)
	for _, files := range d.byChat {
		delete(files, f.id)
	}
	f.round.stop()
}

// filesOf yields the files that a chat references. d.mu must be held.
func (d *Drive) filesOf(chat demes.ChatID) iter.Seq2[demes.Hash, *file] {
	return func(yield func(demes.Hash, *file) bool) {
		for id, f := range d.byChat[chat] {
			if f.isIn(chat) && !yield(id, f) {
				return
			}
		}
	}
}

// RemoveIfUnused deletes a file from the disk if no message references it.
func (d *Drive) RemoveIfUnused(id demes.Hash) {
	if d.find(id) == nil {
		d.remove(id)
	}
}

// remove deletes a file from the disk. A failure is only logged, because the file's key is already deleted.
func (d *Drive) remove(id demes.Hash) {
	if err := d.Blobs.Remove(id); err != nil {
		d.Log.Warn("a deleted file is still on the disk; it cannot be read without its key", "err", err)
	}
}

// find returns the state of a file, or nil if no message references it.
func (d *Drive) find(id demes.Hash) *file {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.files[id]
}

// isIn reports whether a message of the chat references the file. d.mu must be held.
func (f *file) isIn(chat demes.ChatID) bool {
	for m := range f.sent {
		if m.Chat == chat {
			return true
		}
	}
	return false
}

// chats returns the current membership of every chat.
func (d *Drive) chats() map[demes.ChatID]Chat {
	out := map[demes.ChatID]Chat{}
	for _, id := range d.Network.Chats() {
		out[id] = d.Network.Chat(id)
	}
	return out
}

// Wake makes the drive re-evaluate what to fetch and announce. Call it when a chat's members have changed.
func (d *Drive) Wake() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.notifyWatchers()
}

// notifyWatchers wakes all goroutines that wait for a change of the drive. d.mu must be held.
func (d *Drive) notifyWatchers() {
	close(d.changed)
	d.changed = make(chan struct{})
}

// watch returns a channel that closes at the next change.
func (d *Drive) watch() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.changed
}

// trackGoroutine registers a goroutine that Close must wait for, and that must call d.work.Done. It returns false
// if the drive is closed.
func (d *Drive) trackGoroutine() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return false
	}
	d.work.Add(1)
	return true
}

// chats returns the chats in which the file was sent. d.mu must be held.
func (f *file) chats() []demes.ChatID {
	all := map[demes.ChatID]bool{}
	for m := range f.sent {
		all[m.Chat] = true
	}
	return slices.Collect(maps.Keys(all))
}

// errNoSource means that no connected member has the missing chunks of a file.
var errNoSource = errors.New("nobody who is online has the rest of the file")
