package profile

import "github.com/demes-chat/demes"

// maxToggle is the largest valid toggle value, far below overflow.
const maxToggle = 1 << 53

// hidden holds the privacy settings that apply on all of the user's devices: what is withheld from chat members.
type hidden struct {
	Read     toggle `json:"read,omitempty"`
	LastSeen toggle `json:"last_seen,omitempty"`
}

// toggle is a replicated boolean that is on while its value is odd. Each change increases it to at least twice the
// Unix time in seconds, so replicas merge by taking the maximum.
type toggle uint64

func (t toggle) isOn() bool { return t%2 == 1 }

// set returns a copy of t, a last-writer-wins boolean, with its value set to *on. If on is nil, it returns t
// unchanged.
func (t toggle) set(on *bool, now demes.Now) toggle {
	if on == nil || *on == t.isOn() {
		return t
	}
	// The counter must grow with each change, and be odd for true.
	next := max(t+1, toggle(max(now.Wall, 0)/1000*2))
	if next.isOn() != *on {
		next++
	}
	return next
}

func (h hidden) merged(other hidden) hidden {
	return hidden{Read: max(h.Read, other.Read), LastSeen: max(h.LastSeen, other.LastSeen)}
}

// HidesRead reports whether the user has turned off sending read receipts.
func (c *Consent) HidesRead() bool { return c.current.Load().Hidden.Read.isOn() }

// Unseen returns the "hide my last-seen time" setting, encoded as a version counter for sending to other members.
// Odd means on, and even means off.
func (c *Consent) Unseen() uint64 { return uint64(c.current.Load().Hidden.LastSeen) }

// SetPrivacy changes and persists the settings that hide the user's read receipts and last-seen time from other
// members.
func (c *Consent) SetPrivacy(change demes.PrivacyChange, now demes.Now) error {
	return c.update(func(all *choices) error {
		all.Hidden = hidden{Read: all.Hidden.Read.set(change.HideRead, now), LastSeen: all.Hidden.LastSeen.set(change.HideLastSeen, now)}
		return nil
	})
}
