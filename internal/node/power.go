package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// batteryPollInterval is the time between two checks of the battery.
const batteryPollInterval = 30 * time.Second

// power holds this device's power state. It is safe for concurrent use.
type power struct {
	changing        sync.Mutex // held until all components are notified, so that they see changes in order
	mu              sync.Mutex
	state           demes.Power
	batteryReported bool               // a caller has reported the battery state, so the node no longer polls it
	stop            context.CancelFunc // ends watchBattery
	watching        sync.WaitGroup
}

func (p *power) get() demes.Power {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Power returns this device's power state: whether it is asleep, whether it runs on battery, and whether it is a
// phone.
func (n *Node) Power() demes.Power { return n.power.get() }

// SetPower replaces this device's power state, which is not persisted. Errors are user-facing.
func (n *Node) SetPower(p demes.Power) error {
	return n.ChangePower(demes.PowerChange{Mode: p.Mode, Battery: &p.Battery, Phone: &p.Phone})
}

// ChangePower updates this device's power state; fields that are unset in the argument keep their values. Once a
// caller has set the battery state, the node stops polling the battery until the next start. Errors are
// user-facing.
func (n *Node) ChangePower(change demes.PowerChange) error {
	if m := change.Mode; m != "" && m != demes.PowerAwake && m != demes.PowerAsleep {
		return demes.Problem(demes.CodeBadInput, "There is no such mode", fmt.Sprintf("A node is awake or asleep, not %q.", m))
	}
	n.changePower(func(p *power) {
		if change.Mode != "" {
			p.state.Mode = change.Mode
		}
		if change.Battery != nil {
			p.state.Battery, p.batteryReported = *change.Battery, true
		}
		if change.Phone != nil {
			p.state.Phone = *change.Phone
		}
	})
	return nil
}

// changePower lets the callback modify the power state under its lock, and notifies the node's components if the
// state has changed.
func (n *Node) changePower(change func(*power)) {
	p := &n.power
	p.changing.Lock()
	defer p.changing.Unlock()
	p.mu.Lock()
	before := p.state
	change(p)
	now := p.state
	p.mu.Unlock()
	if now != before {
		n.propagatePower(now)
	}
}

// propagatePower passes a new power state to the transport, store-and-forward delivery, the chats and file
// replication.
func (n *Node) propagatePower(now demes.Power) {
	n.log.Debug("the power has changed", "mode", now.Mode, "battery", now.Battery, "phone", now.Phone)
	n.transport.SetPower(now)
	n.mail.SetAsleep(now.IsAsleep())
	n.chats.WakeAll()
	if n.drive != nil {
		n.drive.SetAsleep(now.IsAsleep())
	}
}

// watchBattery starts a goroutine that polls Config.OnBattery and updates the power state, until the node closes
// or a caller reports the battery state itself.
func (n *Node) watchBattery() {
	ctx, stop := context.WithCancel(context.Background())
	n.power.stop = stop
	if n.cfg.OnBattery == nil {
		return
	}
	n.power.watching.Go(func() {
		for reported := false; !reported && timing.Sleep(ctx, timing.Until(batteryPollInterval)); {
			battery := n.cfg.OnBattery()
			n.changePower(func(p *power) {
				reported = p.batteryReported
				if !reported {
					p.state.Battery = battery
				}
			})
		}
	})
}

// close stops the battery polling and waits for its goroutine to exit.
func (p *power) close() {
	p.stop()
	p.watching.Wait()
}
