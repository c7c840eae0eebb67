package join

import (
	"context"
	"crypto/rand"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Take joins a chat by the invite that a member of another chat has sent, unless this device
// is in the chat or about to join it.
func (s *Joins) Take(ctx context.Context, link *wire.Link) error {
	if s.IsJoining(demes.ChatID(wire.HashOf(link.GetChat()))) {
		return nil
	}
	j := s.newJoin(rand.Text(), s.cfg.Profile.Name())
	j.offered = true
	_, err := s.begin(ctx, j, wire.PutLink(link))
	return err
}

// hasOtherDevice reports whether a welcome has another device of this account as a member. Nobody can
// make that up: each member has signed its own leaf of the chat's tree, which entering checks.
func (j *join) hasOtherDevice(base *wire.Base) bool {
	me := j.joins.cfg.Profile
	for _, m := range base.GetState().GetMembers() {
		if demes.AccountID(wire.HashOf(m.GetCert().GetAccount())) != me.Account {
			continue
		}
		if device, _, err := wire.OpenCert(m.GetCert()); err == nil && device != me.Device && device == wire.Device(m.GetDevice()) {
			return true
		}
	}
	return false
}

// IsJoining reports whether this device is about to join a chat. A join that nobody answers does not count:
// it must not stand in the way of another one.
func (s *Joins) IsJoining(id demes.ChatID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, j := range s.all {
		if (j.link != nil || j.returns) && j.chat == id && !j.ended() && !j.state().Unanswered {
			return true
		}
	}
	return false
}
