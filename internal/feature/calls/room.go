package calls

import (
	"reflect"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/browser"
	"github.com/demes-chat/demes/internal/feature/calls/call"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	eventCall = "call"
	// publishInterval is the minimum time between two timer-driven view updates, in milliseconds.
	publishInterval = 150
)

// room holds the voice or video call of one chat, with its timer and its WebRTC connections to the user's browser.
// It implements call.World. Its methods require all.mu to be held, except tick.
type room struct {
	all    *Calls
	chat   demes.ChatID
	call   *call.Call
	source *browser.Source // nil: this device is not in the call, or is a browser
	feeds  map[call.Session]*browser.Feed

	leaseUntil int64 // Mono ms; 0: this device is no browser in the call

	timer   *time.Timer
	dueAt   int64 // when the timer fires, Mono ms; 0: it is not set
	shown   demes.CallView
	times   call.Times // of the last published view
	shownAt int64
	up      int // the call's limits on file transfers, in bits per second; 0: none set
	down    int
}

// applyAndSync runs the given function, which changes the call's state, and passes it the monotonic time in ms. It
// then publishes the new state to the UI, and closes WebRTC connections that are no longer needed.
func (r *room) applyAndSync(input func(now int64)) {
	r.apply(func(now int64) {
		input(now)
		r.syncBrowser()
	})
}

// apply runs the given function, which changes the call's state, and passes it the monotonic time in ms. It then
// arms the timer for the call's next deadline. A panic ends the call.
func (r *room) apply(input func(now int64)) {
	defer r.recoverPanic()
	now := r.all.cfg.Now().Mono
	input(now)
	if r.all.rooms[r.chat] != r {
		return
	}
	due := max(r.call.Deadline(), now)
	if r.dueAt != 0 && r.dueAt <= due {
		return
	}
	if wait := time.Duration(due-now) * time.Millisecond; r.timer == nil {
		r.timer = time.AfterFunc(wait, r.tick)
	} else {
		r.timer.Reset(wait)
	}
	r.dueAt = due
}

// tick is the timer callback: it advances the call's clock, and updates the UI at a limited rate.
func (r *room) tick() {
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	if r.all.rooms[r.chat] != r {
		return
	}
	r.dueAt = 0
	r.apply(func(now int64) {
		r.checkLease(now)
		r.call.Tick(now)
		if now >= r.shownAt+publishInterval || r.call.Session() == 0 {
			r.syncBrowser()
		}
	})
}

// syncBrowser publishes the call's state to the UI, and closes WebRTC connections to the browser that are no
// longer needed. If the call is over, it releases all of the call's resources.
func (r *room) syncBrowser() {
	r.publishIfChanged() // first, so that the UI learns why its connection closes
	if r.call.Session() == 0 {
		r.hangUp()
		r.endLease()
	}
	for session, feed := range r.feeds {
		if !r.call.Has(session) {
			feed.Close()
			delete(r.feeds, session)
		}
	}
	if r.call.IsOver() {
		r.destroy()
	}
}

// leave returns a function that makes this device leave the call for the given reason. Pass it to r.applyAndSync.
func (r *room) leave(why demes.CallEnd) func(now int64) {
	return func(now int64) { r.call.Leave(now, why) }
}

// attach registers feed as the WebRTC connection that sends one participant's media to the browser. It closes any
// previous connection for that participant.
func (r *room) attach(session call.Session, feed *browser.Feed) {
	if before := r.feeds[session]; before != nil {
		before.Close()
	}
	r.feeds[session] = feed
	r.all.work.Go(func() { <-feed.Closed() })
}

// hangUp closes the call's WebRTC connections between this node and the user's browser.
func (r *room) hangUp() {
	if r.source != nil {
		r.source.Close()
	}
	for _, feed := range r.feeds {
		feed.Close()
	}
	r.source = nil
	clear(r.feeds)
}

// destroy releases the call's browser connections and timer, and removes the call from the call manager. It is
// idempotent.
func (r *room) destroy() {
	if r.all.rooms[r.chat] != r {
		return
	}
	r.hangUp()
	if r.timer != nil {
		r.timer.Stop()
	}
	r.call.Close()
	delete(r.all.rooms, r.chat)
	r.all.count.Add(-1)
}

// publishIfChanged sends the call's current state to the UI if it differs from the state last sent.
func (r *room) publishIfChanged() {
	now := r.all.cfg.Now()
	v, times := r.call.View(now.Mono)
	onWall := func(at, before int64, shown *time.Time) *time.Time {
		if shown != nil && at == before { // clock drift alone must not trigger an update
			return shown
		}
		return new(time.UnixMilli(now.Wall - (now.Mono - at)).UTC())
	}
	if v.Message != "" {
		v.BeganAt = onWall(times.Began, r.times.Began, r.shown.BeganAt)
	}
	if times.Answered != 0 {
		v.AnsweredAt = onWall(times.Answered, r.times.Answered, r.shown.AnsweredAt)
	}
	r.times, r.shownAt = times, now.Mono
	if !reflect.DeepEqual(v, r.shown) {
		r.publish(v)
	}
}

// publish pushes the call state v to the UI, stamped with the next serial number.
func (r *room) publish(v demes.CallView) {
	r.shown = v
	r.all.serial++
	v.Serial = r.all.serial
	r.all.cfg.Publish(demes.LiveEvent{Type: eventCall, Chat: v.Chat, Detail: v})
}

// SendPresence sends another device this device's status in the call, such as joined or left. It uses the
// reliable, ordered connection, unlike media packets.
func (r *room) SendPresence(to demes.DeviceID, said *wire.CallPresence) {
	r.all.cfg.Network().Send(to, wire.Marshal(&wire.Frame{Chat: r.chat[:], Kind: &wire.Frame_Call{Call: said}}))
}

// Send sends an unreliable call packet to another device. Urgent packets overtake the others.
func (r *room) Send(to demes.DeviceID, packet []byte, urgent bool) {
	r.all.cfg.Network().SendPacket(to, packet, urgent)
}

// Want asks the node to connect to device, because the call needs to reach it.
func (r *room) Want(device demes.DeviceID) { r.all.cfg.Want(device) }

// LimitFiles throttles file transfers to the given upload and download rates, in bits per second, to leave
// bandwidth for this call. If several calls are active, the lowest limits apply. It returns the total bytes that
// file transfers have sent and received while throttled.
func (r *room) LimitFiles(up, down int) (sent, got int64) {
	r.up, r.down = up, down
	for _, other := range r.all.rooms {
		if other.up != 0 && other.call.IsActive() {
			up, down = min(up, other.up), min(down, other.down)
		}
	}
	return r.all.cfg.Network().LimitFiles(up, down)
}

// Play passes a participant's media packet to the browser for playback. It drops the packet if the browser has no
// connection for that participant.
func (r *room) Play(from call.Session, m call.Media) {
	if feed := r.feeds[from]; feed != nil {
		feed.Play(m)
	}
}

// WantKeyFrame requests a key frame from the video encoder of the user's browser.
func (r *room) WantKeyFrame() {
	if r.source != nil {
		r.source.WantKeyFrame()
	}
}

// SetVideoRate sets the rate of the video encoder of the user's browser, in bits per second.
func (r *room) SetVideoRate(rate int) {
	if r.source != nil {
		r.source.SetVideoRate(rate)
	}
}

// RecordStep asynchronously adds a status update (joined, declined or ended) to the chat message that represents
// the call.
func (r *room) RecordStep(message demes.EventID, step *wire.CallStep) {
	r.all.work.Go(func() { r.all.cfg.RecordStep(r.chat, message, step) })
}
