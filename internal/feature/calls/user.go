package calls

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/browser"
	"github.com/demes-chat/demes/internal/feature/calls/call"
)

// This file has the operations that the user invokes.

func errNoCall() error {
	return demes.Problem(demes.CodeNoCall, "There is no call in this chat", "It may have ended. Start a new one.")
}

func errNotIn() error {
	return demes.Problem(demes.CodeNoCall, "You are not in a call in this chat", "Join it first, or decline it if it rings.")
}

func errNoParticipant() error {
	return demes.Problem(demes.CodeUnknownMember, "This device is not in the call", "It may have left, or joined anew.")
}

// Connect answers the browser's WebRTC offer, and returns the connection on which the browser sends the user's
// audio and video. The caller must pass the connection to Join or close it.
func (cs *Calls) Connect(ctx context.Context, chat demes.ChatID, offer string) (*browser.Source, error) {
	return cs.browserGate.Source(ctx, offer, func(from *browser.Source, m call.Media) {
		cs.withRoom(chat, func(r *room) {
			if r.source == from {
				r.apply(func(now int64) { r.call.Send(now, m) })
			}
		})
	})
}

// Joining holds the parameters of Join.
type Joining struct {
	Room   call.Room
	Source *browser.Source // nil in a browser
	Pairs  bool            // the page connects to browsers
	Change demes.CallChange
	// Message restricts Join to the call with this message id; empty: any call.
	Message string
	// Start posts the message for a new call; nil: only join a running call.
	Start func() (demes.EventID, error)
}

// Join adds this device to a chat's voice or video call, starting the call if necessary. It first leaves any other
// call. session identifies this device as a participant. Join must run on the chat's goroutine.
func (cs *Calls) Join(chat demes.ChatID, j Joining) (session call.Session, err error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	var message demes.EventID
	switch r := cs.rooms[chat]; {
	case cs.closed:
		return 0, demes.ShuttingDown()
	case j.Message != "" && !isRunningCall(r, j.Message):
		return 0, errNoCall()
	case r != nil && r.call.IsOn():
		if err := checkRoomIn(r.call); err != nil {
			return 0, err
		}
	case j.Start == nil:
		return 0, errNoCall()
	default:
		if message, err = j.Start(); err != nil {
			return 0, err
		}
	}
	for _, other := range cs.rooms {
		if other.chat != chat && other.call.Session() != 0 {
			other.applyAndSync(other.leave(demes.CallLeft))
		}
	}
	r := cs.openRoom(chat)
	r.hangUp()
	r.applyAndSync(func(now int64) {
		r.call.SetRoom(now, j.Room)
		r.call.SetTakesPairs(j.Pairs)
		r.renewLease(now)
		if message.Seq != 0 {
			session = r.call.Start(now, message)
		} else {
			session = r.call.Join(now)
		}
		r.source = j.Source
		r.call.Change(now, demes.CallChange{Muted: new(false), Picture: demes.PictureNone})
		r.call.Change(now, j.Change)
	})
	if j.Source != nil {
		cs.work.Go(func() { cs.leaveWhenClosed(chat, j.Source) })
	}
	return session, nil
}

// leaveWhenClosed waits until a connection ends, and then leaves the call unless it has another one.
func (cs *Calls) leaveWhenClosed(chat demes.ChatID, source *browser.Source) {
	<-source.Closed()
	cs.withRoom(chat, func(r *room) {
		switch {
		case r.source != source:
		case source.IsLost():
			r.applyAndSync(r.call.Drop)
		default:
			r.applyAndSync(r.leave(""))
		}
	})
}

// isRunningCall reports whether r holds a running call that was announced by the given chat message. r may be nil.
func isRunningCall(r *room, message string) bool {
	return r != nil && r.call.IsOn() && r.call.Message().String() == message
}

// Feed opens a WebRTC connection on which the browser receives one call participant's media. It accepts the
// browser's SDP offer and returns the SDP answer. participant is a session id, in hex.
func (cs *Calls) Feed(ctx context.Context, chat demes.ChatID, participant, offer string) (answer string, err error) {
	session := parseSession(participant)
	attach := func(feed *browser.Feed) (err error) {
		err = errNotIn()
		cs.withRoom(chat, func(r *room) {
			switch {
			case r.call.Session() == 0:
			case !r.call.Has(session):
				err = errNoParticipant()
			case feed != nil:
				r.attach(session, feed)
				fallthrough
			default:
				err = nil
			}
		})
		return err
	}
	if err := attach(nil); err != nil {
		return "", err
	}
	feed, err := cs.browserGate.Feed(ctx, offer, func() {
		cs.withRoom(chat, func(r *room) { r.apply(func(now int64) { r.call.WantKeyFrame(now, session) }) })
	})
	if err != nil {
		return "", err
	}
	if err := attach(feed); err != nil {
		feed.Close()
		return "", err
	}
	return feed.Answer, nil
}

// Change updates this device's mute state or video source in the chat's call. A picture that the call has no room for is
// refused, and the rest is applied.
func (cs *Calls) Change(chat demes.ChatID, change demes.CallChange) error {
	err := errNotIn()
	cs.withRoom(chat, func(r *room) {
		if r.call.Session() == 0 {
			return
		}
		err = nil
		wantsPicture := change.Picture != "" && change.Picture != demes.PictureNone
		if wantsPicture && !r.call.MayShow() {
			err = errTooManyPictures("Yours stays off.")
		}
		r.applyAndSync(func(now int64) {
			r.renewLease(now)
			r.call.Change(now, change)
		})
	})
	return err
}

// Leave makes this device leave the chat's call. It fails if the device is not in the call. If a session id is
// given, it must be the one that the latest Join returned.
func (cs *Calls) Leave(chat demes.ChatID, session string) error {
	err := errNotIn()
	cs.withRoom(chat, func(r *room) {
		if own := r.call.Session(); own != 0 && (session == "" || session == own.String()) {
			err = nil
			r.applyAndSync(r.leave(demes.CallLeft))
		}
	})
	return err
}

// Decline rejects the chat's incoming call. It returns an error if none is ringing.
func (cs *Calls) Decline(chat demes.ChatID) error {
	rang := false
	cs.withRoom(chat, func(r *room) { r.applyAndSync(func(now int64) { rang = r.call.Decline(now) }) })
	if !rang {
		return demes.Problem(demes.CodeNoCall, "Nobody is calling you in this chat", "The call may have ended.")
	}
	return nil
}
