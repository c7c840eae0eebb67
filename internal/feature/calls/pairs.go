package calls

import (
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/call"
)

// This file has what pairs need from a node (spec/contents.md#pairs).

// leaseTimeout is how long a browser stays in a call after its page's last change, in ms. No connection tells its node
// that the page has stopped.
const leaseTimeout = 15_000

func errTooManyPictures(advice demes.Words) error {
	limit := demes.Wordsf("While a browser takes part, a call has at most %d cameras.", demes.MaxPicturesWithBrowser)
	return demes.ProblemOf(demes.CodeTooMany, "Too many cameras are on", limit+" "+advice)
}

// checkRoomIn returns an error if a call has no room for this device.
func checkRoomIn(c *call.Call) error {
	switch limit := c.MaxDevices(); {
	case c.IsFull() && limit < demes.MaxInCall:
		return demes.ProblemOf(demes.CodeTooMany, "This call is full", demes.Wordsf("While a browser takes part, a call has at most %d devices.", limit))
	case c.IsFull():
		return demes.ProblemOf(demes.CodeTooMany, "This call is full", demes.Wordsf("A call has at most %d devices.", limit))
	case c.HasTooManyPictures():
		return errTooManyPictures("Ask some to turn theirs off, then join.")
	}
	return nil
}

// parseSession returns 0 on error, which matches no session.
func parseSession(hex string) call.Session {
	number, _ := strconv.ParseUint(hex, 16, 64)
	return call.Session(number)
}

// SendSignal passes the page's signal to the other participant of a pair. own must be this device's current session.
func (cs *Calls) SendSignal(chat demes.ChatID, own, to string, signal demes.CallSignal) error {
	err := errNotIn()
	cs.withRoom(chat, func(r *room) {
		if session := r.call.Session(); session == 0 || session != parseSession(own) {
			return
		}
		r.apply(func(now int64) {
			err = nil
			if !r.call.SendSignal(now, parseSession(to), signal) {
				err = errNoParticipant()
			}
		})
	})
	return err
}

// Signal returns the latest signal of the other participant of a pair.
func (cs *Calls) Signal(chat demes.ChatID, from string) (signal demes.CallSignal, err error) {
	exists := false
	cs.withRoom(chat, func(r *room) { signal, exists = r.call.Signal(parseSession(from)) })
	if !exists {
		return signal, errNoParticipant()
	}
	return signal, nil
}

// IsInCall reports whether this device is in any call.
func (cs *Calls) IsInCall() bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, r := range cs.rooms {
		if r.call.Session() != 0 {
			return true
		}
	}
	return false
}

// renewLease keeps a browser in the call for leaseTimeout.
func (r *room) renewLease(now int64) {
	if r.all.cfg.IsBrowser {
		r.leaseUntil = now + leaseTimeout
	}
}

// checkLease drops a browser whose page has stopped from the call.
func (r *room) checkLease(now int64) {
	if r.leaseUntil != 0 && now >= r.leaseUntil {
		r.call.Drop(now)
	}
}

// endLease notifies the node if a browser has just left the call.
func (r *room) endLease() {
	if r.leaseUntil != 0 && r.all.cfg.OnBrowserLeft != nil {
		r.all.cfg.OnBrowserLeft()
	}
	r.leaseUntil = 0
}

// IsBrowser reports whether the node runs in a browser, and so joins without a connection.
func (cs *Calls) IsBrowser() bool { return cs.cfg.IsBrowser }
