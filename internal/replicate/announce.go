package replicate

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// announceTimeout bounds an announcement to one device.
	announceTimeout = 5 * time.Second
	// announceIntervalPerMember, times the number of members, is the pause between two announcements in a chat: in a
	// chat of 250, everybody receives the accumulated changes once in 25 s.
	announceIntervalPerMember = 100 * time.Millisecond
	// maxConcurrentAnnounces limits the announcements in flight.
	maxConcurrentAnnounces = 8
	// maxAnnounceAttempts is how often the same version is sent to a device that does not respond.
	maxAnnounceAttempts = 3
)

// announcer holds this device's file lists for one chat, and tracks which versions its peers have received.
type announcer struct {
	drive        *Drive
	chat         demes.ChatID
	held, wanted ownList // only keepers receive the wanted list
	listeners    map[demes.DeviceID]*listener
	next         time.Time // the earliest time of the next announcement

	prunedFor Chat // see pruneIfDue
	prunedAt  time.Time
}

// versions are the version numbers of an announcer's two lists.
type versions struct{ held, wanted int }

// listener is the announcement progress of one peer.
type listener struct {
	since  uint64 // Peer.Since: a device that returns has forgotten the lists
	knows  versions
	tried  versions // the versions of the last attempt
	tries  int      // attempts with these versions
	linked bool     // an announcement has succeeded since it connected
}

// announceLoop announces this device's file lists to its peers, reports changed copy counts and persists the
// drive's state, until the drive is closed.
func (d *Drive) announceLoop() {
	announcers := map[demes.ChatID]*announcer{}
	var savedAt time.Time
	for {
		news := d.watch()
		d.reviewDebts()
		d.notifyCopiesChanged()
		if d.Keeper || d.IsShortLived || time.Since(savedAt) > saveInterval {
			savedAt = time.Now()
			d.SaveState()
		}
		chats, arrived := d.Network.Chats(), d.drainArrived()
		maps.DeleteFunc(announcers, func(chat demes.ChatID, _ *announcer) bool { return !slices.Contains(chats, chat) })
		for _, chat := range chats {
			if announcers[chat] == nil {
				announcers[chat] = &announcer{drive: d, chat: chat, listeners: map[demes.DeviceID]*listener{}}
			}
			announcers[chat].pruneIfDue()
			announcers[chat].unlink(arrived)
			announcers[chat].announceAll()
		}
		if !pause(d.ctx, scanInterval, nil) || !pause(d.ctx, retryDelay, news) {
			return
		}
	}
}

// Connected has the lists compared with a device that has a new connection. It may have restarted, however quickly.
func (d *Drive) Connected(device demes.DeviceID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.arrived[device] = true
	d.notifyWatchers()
}

func (d *Drive) drainArrived() []demes.DeviceID {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer clear(d.arrived)
	return slices.Collect(maps.Keys(d.arrived))
}

// unlink forgets the attempts on the earlier connections of some devices.
func (t *announcer) unlink(devices []demes.DeviceID) {
	for _, device := range devices {
		if l := t.listeners[device]; l != nil {
			*l = listener{since: l.since, knows: l.knows}
		}
	}
}

// announceAll sends the connected devices of the chat the changes of this device's file lists since their last
// announcement, subject to a rate limit. A device that has reconnected compares the checksums.
func (t *announcer) announceAll() {
	d := t.drive
	in := d.Network.Chat(t.chat)
	if time.Now().Before(t.next) {
		return
	}
	t.updateLists()
	if !slices.Contains(d.Network.Chats(), t.chat) {
		return // it was just deleted here, which must not withdraw its files
	}
	maps.DeleteFunc(t.listeners, func(device demes.DeviceID, l *listener) bool {
		peer, isPeer := in.Peers[device]
		return !isPeer || peer.Since != l.since
	})
	var all sync.WaitGroup
	defer all.Wait()
	semaphore := make(chan struct{}, maxConcurrentAnnounces)
	for device, peer := range in.Peers {
		withWanted := peer.Keeper && !d.Keeper
		if l := t.beginAttempt(device, peer.Since, d.Network.IsUp(device), withWanted); l != nil {
			t.next = time.Now().Add(time.Duration(len(in.Peers)) * announceIntervalPerMember)
			semaphore <- struct{}{}
			all.Go(func() {
				defer func() { <-semaphore }()
				if t.announceTo(device, l, withWanted) == nil {
					l.knows, l.linked, l.tries = l.tried, true, 0
				}
			})
		}
	}
}

// beginAttempt counts an announcement attempt for a device and returns its progress. It returns nil if the device
// is disconnected, is up to date, or has exhausted its attempts.
func (t *announcer) beginAttempt(device demes.DeviceID, since uint64, up, withWanted bool) *listener {
	now := versions{held: t.held.version}
	if withWanted {
		now.wanted = t.wanted.version
	}
	l := t.listeners[device]
	firstContact := l == nil || !l.linked
	nothingToAnnounce := firstContact && !withWanted && len(t.wanted.rows) == 0
	switch {
	case !up, nothingToAnnounce:
		return nil
	case l == nil:
		l = &listener{since: since, knows: now} // it may have persisted the lists: the checksums will show
		t.listeners[device] = l
	}
	if l.tried != now {
		l.tried, l.tries = now, 0
	}
	if l.linked && l.knows == now || l.tries >= maxAnnounceAttempts {
		return nil
	}
	l.tries++
	return l
}

// updateLists brings the chat's lists of held and wanted files up to date with the drive.
func (t *announcer) updateLists() {
	d := t.drive
	d.dateFiles(t.chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.retireOldest(t.chat)
	for id := range t.wanted.rows {
		if f := d.files[id]; f == nil || !f.isIn(t.chat) || f.isRetired {
			t.wanted.change(id, unlisted)
			t.held.change(id, unlisted)
		}
	}
	for id, f := range d.filesOf(t.chat) {
		if f.isRetired || f.stamp == 0 && !d.Keeper { // the next update has its time
			continue
		}
		t.wanted.change(id, wantedValue(uint64(f.size), f.stamp))
		switch {
		case f.isDropping: // a peer may have been told already
			t.held.change(id, isDropped)
		case d.Blobs.Has(id):
			t.held.change(id, isStored)
		case f.isDropped:
			t.held.change(id, isDropped)
		case f.noRoom:
			t.held.change(id, hasNoRoom)
		default:
			t.held.change(id, unlisted)
		}
	}
}

// announceTo sends a device the deltas of the file lists, and then the whole lists if the checksums differ.
// withWanted includes the list for keepers.
func (t *announcer) announceTo(to demes.DeviceID, l *listener, withWanted bool) error {
	d := t.drive
	ctx, cancel := context.WithTimeout(d.ctx, announceTimeout)
	defer cancel()
	ask := &wire.FileAsk{Chat: t.chat[:], HeldChanges: t.held.since(l.knows.held)}
	if withWanted {
		ask.WantedChanges = t.wanted.since(l.knows.wanted)
	}
	answer, err := t.sendChanges(ctx, to, ask)
	if err != nil || answer.GetSame() {
		return err
	}
	ask = &wire.FileAsk{Chat: t.chat[:], Held: t.held.asHeld()}
	if withWanted {
		ask.Wanted = t.wanted.asWanted()
	}
	s, err := d.dial(ctx, to, ask)
	if err != nil {
		return err
	}
	return s.Close()
}

// sendChanges sends list deltas to a device, and returns its response on whether the checksums match.
func (t *announcer) sendChanges(ctx context.Context, to demes.DeviceID, ask *wire.FileAsk) (*wire.ListAnswer, error) {
	s, err := t.drive.dial(ctx, to, ask)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	raw, err := s.receive(nil, maxConfirmation)
	if err != nil {
		return nil, err
	}
	answer := &wire.ListAnswer{}
	return answer, wire.Unmarshal(raw, answer)
}
