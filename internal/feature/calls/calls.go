// Package calls runs the voice and video calls of a node. It connects the pure state machine in package call to
// the clock, the network and the user's browser.
//
// Packets bypass the chats' goroutines, so a slow disk never delays audio. A chat only supplies its members and
// its exported keys. While there is no call, there is no timer, goroutine or socket.
//
//	browser ─▶ Source ─▶ call ─▶ transport
//	transport ─▶ Packet ─▶ call ─▶ Feed ─▶ browser
//	a chat's goroutine ─▶ SetRoom, HandlePresence, Join
package calls

import (
	"crypto/rand"
	"encoding/binary"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/browser"
	"github.com/demes-chat/demes/internal/feature/calls/call"
	"github.com/demes-chat/demes/internal/wire"
)

// Network is the part of the transport that calls use.
type Network interface {
	Send(to demes.DeviceID, frame []byte) bool
	SendPacket(to demes.DeviceID, packet []byte, urgent bool)
	LimitFiles(up, down int) (sent, got int64)
}

// Config holds the dependencies that a node provides for calls.
type Config struct {
	Self    demes.DeviceID
	Network func() Network
	Browser browser.Config
	// IsBrowser is true if the node runs in a browser. OnBrowserLeft, which may be nil and must not block, is then called
	// when it has left a call.
	IsBrowser     bool
	OnBrowserLeft func()
	Want          func(demes.DeviceID)
	// RecordStep adds a status update (joined, declined or ended) to the chat message that represents a call. It may
	// block.
	RecordStep func(chat demes.ChatID, message demes.EventID, step *wire.CallStep)
	Publish    func(demes.LiveEvent)
	Now        func() demes.Now
	Log        *slog.Logger
}

// Calls manages the calls in all chats of a node. It is safe for concurrent use.
type Calls struct {
	cfg         Config
	browserGate browser.Gateway
	count       atomic.Int32   // len(rooms), readable without mu
	work        sync.WaitGroup // running RecordStep calls, and open browser connections

	mu     sync.Mutex
	rooms  map[demes.ChatID]*room
	serial uint64
	closed bool
}

// New returns a manager for the voice and video calls of a node.
func New(cfg Config) *Calls {
	return &Calls{cfg: cfg, browserGate: browser.Gateway{Config: cfg.Browser}, rooms: map[demes.ChatID]*room{}}
}

// Close makes this device leave all voice and video calls. It waits until the calls' final status is written to
// the chats and all WebRTC connections to the browser are closed.
func (cs *Calls) Close() {
	cs.mu.Lock()
	for _, r := range cs.rooms {
		r.applyAndSync(r.leave(""))
		r.destroy()
	}
	cs.closed = true
	cs.mu.Unlock()
	cs.work.Wait()
}

// HasCall reports whether this device knows of an ongoing voice or video call in the chat. If true, changes to the
// chat's members and keys must be passed to SetRoom.
func (cs *Calls) HasCall(chat demes.ChatID) (known bool) {
	if cs.count.Load() > 0 {
		cs.withRoom(chat, func(*room) { known = true })
	}
	return known
}

// withRoom runs do on the state of the chat's call, while holding cs.mu. It does nothing if the chat has no call.
func (cs *Calls) withRoom(chat demes.ChatID, do func(*room)) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if r := cs.rooms[chat]; r != nil {
		do(r)
	}
}

// openRoom returns the state of the chat's call, creating it if necessary. cs.mu must be held.
func (cs *Calls) openRoom(chat demes.ChatID) *room {
	r := cs.rooms[chat]
	if r == nil {
		r = &room{all: cs, chat: chat, feeds: map[call.Session]*browser.Feed{}, shown: noCall(chat)}
		r.call = call.New(call.Config{Chat: chat, Self: cs.cfg.Self, World: r, Rand: random, Browser: cs.cfg.IsBrowser})
		cs.rooms[chat] = r
		cs.count.Add(1)
	}
	return r
}

// random returns a cryptographically secure random number.
func random() uint64 {
	var raw [8]byte
	_, _ = rand.Read(raw[:]) // never fails
	return binary.BigEndian.Uint64(raw[:])
}

// SetRoom gives a chat's ongoing call, if there is one, the chat's updated member list and encryption keys. If
// this device is no longer a member, it leaves the call.
func (cs *Calls) SetRoom(chat demes.ChatID, updated call.Room) {
	cs.withRoom(chat, func(r *room) { r.applyAndSync(func(at int64) { r.call.SetRoom(at, updated) }) })
}

// HandlePresence applies a peer's status announcement, such as joined or left, to a chat's voice or video call. If
// the call is new to this device, HandlePresence first obtains the chat's members and keys from the callback.
func (cs *Calls) HandlePresence(chat demes.ChatID, describe func() call.Room, from demes.DeviceID, presence *wire.CallPresence) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	known := cs.rooms[chat] != nil
	if cs.closed || !known && presence.GetRole() != wire.CallPresence_IN {
		return
	}
	r := cs.openRoom(chat)
	r.applyAndSync(func(now int64) {
		if !known {
			r.call.SetRoom(now, describe())
		}
		r.call.HandlePresence(now, from, presence)
	})
}

// Packet dispatches a packet from the transport to the call that it belongs to, if any.
func (cs *Calls) Packet(from demes.DeviceID, packet []byte) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for chat, r := range cs.rooms {
		if call.IsFor(chat, packet) {
			r.apply(func(now int64) { r.call.HandlePacket(now, from, packet) })
		}
	}
}

// View returns the current state of a chat's call. Its People list is empty if there is no call.
func (cs *Calls) View(chat demes.ChatID) demes.CallView {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	v := noCall(chat)
	if r := cs.rooms[chat]; r != nil {
		r.publishIfChanged()
		v = r.shown
	}
	v.Serial = cs.serial
	return v
}

// All returns the UI state of every call that has participants, sorted by chat.
func (cs *Calls) All() []demes.CallView {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	all := []demes.CallView{}
	for _, r := range cs.rooms {
		r.publishIfChanged()
		if len(r.shown.People) > 0 {
			all = append(all, r.shown)
			all[len(all)-1].Serial = cs.serial
		}
	}
	slices.SortFunc(all, func(a, b demes.CallView) int { return strings.Compare(a.Chat, b.Chat) })
	return all
}

// noCall returns the call state that the UI shows for a chat without a call.
func noCall(chat demes.ChatID) demes.CallView {
	return demes.CallView{Chat: chat.String(), People: []demes.CallerView{}}
}

// recoverPanic recovers from a panic in a voice or video call, logs it, and ends only that call, so that the rest
// of the node keeps running (promise B4). It must be deferred.
func (r *room) recoverPanic() {
	if fault := recover(); fault != nil {
		r.all.cfg.Log.Error("a call has stopped", "chat", r.chat.Short(), "fault", fault, "stack", string(debug.Stack()))
		r.publish(noCall(r.chat))
		r.destroy()
	}
}
