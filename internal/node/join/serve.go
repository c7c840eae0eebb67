package join

import (
	"context"
	"crypto/rand"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxServedJoins replaces maxJoins for the joins that members ask of a server. After a lost disk, many wait for voters.
const maxServedJoins = 512

// Serve starts or retries the join that a device has asked of this server (spec/server.md#adding-a-server).
func (s *Joins) Serve(ctx context.Context, from demes.DeviceID, link *wire.Link) error {
	link = proto.CloneOf(link)
	link.Contacts = []*wire.Contact{{Device: from[:]}}
	j := s.newJoin(rand.Text(), s.cfg.Profile.Name())
	j.offered = true
	for _, other := range s.waiting() { // a device has one join for each chat
		isOfDevice := other.isServed() && wire.Device(other.link.GetContacts()[0].GetDevice()) == from
		if isOfDevice && slices.Equal(other.link.GetChat(), link.GetChat()) && !slices.Equal(other.link.GetSecret(), link.GetSecret()) {
			s.withdraw(other)
		}
	}
	_, err := s.begin(ctx, j, wire.PutLink(link))
	return err
}

// IsWaitingFor reports whether a join of a chat by link has not ended.
func (s *Joins) IsWaitingFor(id demes.ChatID) bool {
	return slices.ContainsFunc(s.waiting(), func(j *join) bool { return j.link != nil && j.chat == id })
}

// isServed reports whether a member has asked this server for the join.
func (j *join) isServed() bool { return j.offered && j.link != nil && j.joins.cfg.Keeper }

func (j *join) maxOfItsKind() int {
	if j.isServed() {
		return maxServedJoins
	}
	return maxJoins
}

// currentTargets returns whom to ask. A served join dials no address that a member names: it uses open connections.
func (j *join) currentTargets() (out []wire.Target) {
	if !j.isServed() {
		return j.dialable().targets(j.joins.cfg.Profile.Device, maxTargets)
	}
	for _, c := range j.currentContacts() {
		if !c.GetKeeper() && len(out) < maxTargets {
			out = append(out, wire.Target{Device: c.GetDevice()})
		}
	}
	return out
}
