package phone

import (
	"context"
	"net/url"
	"time"

	"github.com/demes-chat/demes"
)

// sleepAfter is how long a node stays awake behind a hidden page. The user may only be picking a
// file, and a node that has just started catches up meanwhile.
const sleepAfter = 10 * time.Second

// Node is what Attend needs of a node.
type Node interface {
	SetPower(demes.Power) error
	NetworkChanged()
	Redial()
}

// Attend tells a node when to sleep, and of new networks and alarms, until the context ends. Only one node
// can be attended at a time.
func (s *Shell) Attend(ctx context.Context, node Node) {
	var last demes.Power
	for networkKey, alarms := "", 0; ; { // the first call tells the node that it need not look for itself
		now := s.current()
		if now.networkKey != networkKey {
			networkKey = now.networkKey
			node.NetworkChanged()
		}
		if now.alarms != alarms {
			alarms = now.alarms
			node.Redial()
		}
		power, due := now.power()
		if power != last {
			_ = node.SetPower(power) // it refuses only a mode that does not exist
		}
		if power.Mode != last.Mode {
			s.send("power", url.Values{"mode": {string(power.Mode)}})
		}
		last = power
		select {
		case <-s.changed:
		case <-due:
		case <-ctx.Done():
			return
		}
	}
}

// power returns the power that the node should have, and a channel that says when that changes by itself.
func (s state) power() (power demes.Power, due <-chan time.Time) {
	power = demes.Power{Mode: demes.PowerAwake, Battery: !s.charging, Phone: true}
	switch left := sleepAfter - time.Since(s.hiddenAt); {
	case s.hiddenAt.IsZero(), s.calling:
	case left > 0:
		due = time.After(left)
	default:
		power.Mode = demes.PowerAsleep
	}
	return power, due
}
