package join

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// mailedOfferTimeout is how long a join that another person has offered waits for an answer by mail: as long as the
// offer lasts. Except in a private chat, its sender does not repeat it once it has admitted this device.
const mailedOfferTimeout = 90 * 24 * time.Hour

// AcceptOffer starts joining a chat to which another person has offered the user an invite link. It does nothing
// if this device is already a member or is already joining. A renewed offer is tried beside the earlier one, whose
// inviter may never answer, or may have admitted this device already.
//
// Such an offer is sent directly to this device, through a chat that both people share.
func (s *Joins) AcceptOffer(ctx context.Context, link *wire.Link) error {
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	isRedundant := func(j *join) bool { return j.isActiveFor(id) && !j.isEarlierOffer(link) }
	if len(s.list(isRedundant)) > 0 {
		return nil
	}
	j := s.newJoin(rand.Text(), s.cfg.Profile.Name())
	j.offered = true
	if s.cfg.PrekeyFor != nil {
		j.secrets = s.cfg.PrekeyFor(link)
		j.keys, _ = mls.ParseKeyPackageSecrets(j.secrets) // without them, the join makes its own
	}
	_, err := s.begin(ctx, j, wire.PutLink(link))
	return err
}

// isEarlierOffer reports whether j was started by an offer whose link expires before the given one.
func (j *join) isEarlierOffer(link *wire.Link) bool {
	return j.offered && j.link != nil && j.link.GetNotAfterMs() < link.GetNotAfterMs()
}

// hasOtherDevice reports whether the given chat snapshot lists another of the user's devices as a member. The
// snapshot's sender cannot forge such an entry, because each member signs its own leaf of the MLS tree and the
// joining device verifies the tree.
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

// IsJoining reports whether this device is trying to join the chat by invite link, or to rejoin it. An attempt
// that has timed out without any response does not count, so that it cannot block a new attempt.
func (s *Joins) IsJoining(id demes.ChatID) bool {
	return len(s.list(func(j *join) bool { return j.isActiveFor(id) })) > 0
}

// isActiveFor reports whether j is a join by link or a return for the chat, and has neither ended nor timed out.
func (j *join) isActiveFor(id demes.ChatID) bool {
	forChat := (j.link != nil || j.returns) && j.chat == id
	isOver := j.cancelled.Load() || j.ended()
	return forChat && !isOver && !j.state().Unanswered
}
