package metadata

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// SetSteadyHost names the device that keeps the chat's only vote (spec/log.md#the-steady-host). Zero names none. The
// founder and admins can do this.
func (md *Metadata) SetSteadyHost(d demes.DeviceID) error {
	named := []byte{}
	if !d.IsZero() {
		named = d[:]
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_SteadyHost{SteadyHost: named}})
}

// OnSteadyHostChange sets the callback that is invoked when a choice settles.
func (md *Metadata) OnSteadyHostChange(callback func()) { md.onSteadyHostChange = callback }

// SteadyHost returns the device that an admin has last named, or zero, and the index at which that has settled.
func (md *Metadata) SteadyHost() (d demes.DeviceID, index uint64) {
	return View{board: md.board}.SteadyHost()
}

// SteadyHost is Metadata.SteadyHost with the unsettled changes, whose index is 0.
func (mv View) SteadyHost() (d demes.DeviceID, index uint64) {
	posted := mv.board[partSteadyHost]
	return wire.Device(posted.change.GetSteadyHost()), posted.proof.GetIndex()
}
