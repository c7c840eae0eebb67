package join

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A chat may wait for the very device that its user has lost. Members name that device in their responses, the user
// revokes it, and the request carries the revocation back (spec/members.md#revocations).

// mayHaveChats reports whether the account was restored from its words, so that it may be in chats that this device
// does not know of.
func (s *Joins) mayHaveChats() bool {
	account, err := s.cfg.Profile.View()
	return err == nil && account.Recovered
}

// recordOwnVoters stores what a WAITING response says about the user's other devices, and reports whether it names the
// first of them.
func (j *join) recordOwnVoters(waiting *wire.JoinAnswer) (isFirst bool) {
	own := j.ownVotersIn(waiting)
	if len(own.OwnVoters) == 0 {
		own.OwnVoters = j.own.Load().GetOwnVoters() // their revocations stay in the request
	}
	before := j.own.Swap(own)
	if len(own.OwnVoters) == 0 || proto.Equal(before, own) {
		return false
	}
	j.joins.cfg.Publish(demes.LiveEvent{Type: "account"})
	j.signalChange() // the user may have revoked it before
	return len(before.GetOwnVoters()) == 0
}

// ownVotersIn returns a response's word on the user's other devices, without certificates that the account has not signed.
func (j *join) ownVotersIn(waiting *wire.JoinAnswer) *wire.JoinAnswer {
	me, own := j.joins.cfg.Profile, &wire.JoinAnswer{}
	for _, cert := range waiting.GetOwnVoters()[:min(len(waiting.GetOwnVoters()), maxVoters)] {
		if me.Owns(cert) && wire.Device(cert.GetDevice()) != me.Device {
			own.OwnVoters, own.NeedsOwn = append(own.OwnVoters, wire.BareCert(cert)), waiting.GetNeedsOwn()
		}
	}
	return own
}

// OwnVoters returns the certificates of the user's devices that members have named, once for each chat that this
// device is joining.
func (s *Joins) OwnVoters() (all []*wire.DeviceCert) {
	for _, j := range s.pending() {
		all = append(all, j.own.Load().GetOwnVoters()...)
	}
	return all
}

// pending lists the unfinished joins and returns.
func (s *Joins) pending() []*join { return s.list(func(j *join) bool { return !j.ended() }) }

// isOwnVoter reports whether a member has proven that a device is the user's.
func (j *join) isOwnVoter(device []byte) bool {
	return slices.ContainsFunc(j.own.Load().GetOwnVoters(), func(cert *wire.DeviceCert) bool { return bytes.Equal(cert.GetDevice(), device) })
}

// isOwn reports whether a contact is a device of the user. Without proof it goes by the name, so it is only fit for
// display.
func (j *join) isOwn(c *wire.Contact) bool {
	switch {
	case j.isOwnVoter(c.GetDevice()) || j.joins.isRevoked(wire.Device(c.GetDevice())):
		return true
	case j.link != nil && bytes.Equal(c.GetDevice(), j.link.GetContacts()[0].GetDevice()):
		return bytes.Equal(j.link.GetAccount(), j.joins.cfg.Profile.Account[:])
	}
	return j.returns && !wire.ValidName(c.GetName()) || j.isOwnName(c.GetName())
}

// isOwnName reports whether a member's name probably means the user.
func (j *join) isOwnName(name string) bool { return name == j.name && (j.returns || j.isRecovered) }

// withoutOwn returns the contacts that are other people's.
func (j *join) withoutOwn(all contacts) contacts {
	return slices.DeleteFunc(slices.Clone(all), j.isOwn)
}

// isRevoked reports whether the user has revoked a device.
func (s *Joins) isRevoked(d demes.DeviceID) bool { return s.cfg.Revoked.Has(s.cfg.Profile.Account, d) }

// awaitedDevices returns the user's devices that have to come online or be revoked, by a member's word.
func (j *join) awaitedDevices() (devices []string) {
	own := j.own.Load()
	for _, cert := range own.GetOwnVoters() {
		if d := wire.Device(cert.GetDevice()); own.GetNeedsOwn() && !j.joins.isRevoked(d) {
			devices = append(devices, d.String())
		}
	}
	return devices
}

// awaitsOwn reports whether the members who were reached wait for a device of the user. An only voter that waits
// for a confirmation after its restart gives just the name.
func (j *join) awaitsOwn() bool {
	best := j.responses.best
	return best.verdict == admitted && (j.own.Load().GetNeedsOwn() || j.isOwnName(best.waits.String()))
}

// ownDeviceProblem returns the user-facing advice for a join that waits for a device of the user, or nil once that is
// revoked.
func (j *join) ownDeviceProblem() *demes.ProblemView {
	why := &demes.Error{Code: demes.CodeUnreachable, Title: "Your other device has to be online"}
	isNamed := j.own.Load().GetNeedsOwn()
	switch {
	case isNamed && len(j.awaitedDevices()) == 0:
		return nil
	case isNamed || j.returns:
		why.Detail = "Start DeMes there. If it is lost, remove it, or ask a member of this chat to go on without it."
	default:
		why.Detail = "Start DeMes there. If it is lost, ask a member of this chat to go on without it."
	}
	return why.View()
}

// revocations returns the newest revocations of the user's devices, to attach to the request: the members may have no
// other way to learn of them. A link may lead to strangers, who get only those of devices that they have named.
func (j *join) revocations() (own []*wire.Revocation) {
	for _, one := range j.joins.cfg.Revoked.All() {
		who := wire.Certified(one.GetRevoked())
		concernsChat := j.returns || j.isOwnVoter(who.Device[:]) || contacts(j.link.GetContacts()).index(who.Device) >= 0
		if who.Account == j.joins.cfg.Profile.Account && concernsChat {
			own = append(own, one)
		}
	}
	return own[max(0, len(own)-maxRequestRevocations):]
}

// SendRevocations immediately repeats the requests that a new revocation may concern.
func (s *Joins) SendRevocations() {
	for _, j := range s.pending() {
		if j.returns {
			j.resetBackoff.Store(true)
		} else if len(j.revocations()) == 0 {
			continue
		}
		j.signalChange()
		j.retryNow()
		j.publish()
	}
}

// signalChange makes the exchange by mail check whether its request lacks a revocation. It does not block.
func (j *join) signalChange() {
	select {
	case j.changed <- struct{}{}:
	default:
	}
}
