package join

import (
	"context"
	"crypto/ed25519"
	"time"

	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxSeekDelay is the maximum delay between two lookups of a member. It is short because the user is waiting.
	maxSeekDelay = 4 * time.Second
	// serverTimeout is how long a chat's server has to take a request before the members are searched for.
	serverTimeout = MailDelay + 8*time.Second
)

// seek starts network lookups for the current addresses of the invite's creator and of any other chat member. It
// returns how long to wait for a first response to the join request.
func (j *join) seek(ctx context.Context) time.Duration {
	if j.link == nil || j.isServed() || j.isSecluded() {
		return ReachTimeout
	}
	key, err := wire.InviteKey(j.chat, j.link.GetSecret())
	if err != nil {
		return ReachTimeout
	}
	network, invite := j.joins.cfg.Network, key.Public().(ed25519.PublicKey)
	var meetings []*wire.Rendezvous
	maker := wire.Device(j.link.GetContacts()[0].GetDevice())
	if secret, err := wire.SharedSecret(key, maker[:]); err == nil && maker != j.joins.cfg.Profile.Device {
		meetings = append(meetings, &wire.Rendezvous{Device: maker, Secret: secret, As: invite, MaxInterval: maxSeekDelay})
	}
	usesDHT := j.searchWithoutServer(ctx, func(ctx context.Context) bool {
		network.FindMembers(ctx, invite, func(member *wire.Contact) { j.addContacts(contacts{member}) })
		return network.Seek(ctx, meetings)
	})
	if !usesDHT {
		return ReachTimeout
	}
	return seekTimeout
}

// searchWithoutServer calls search, and returns its result. If the chat has a server, it returns false instead, and
// search runs only from serverTimeout on, until the request is posted.
func (j *join) searchWithoutServer(ctx context.Context, search func(context.Context) bool) bool {
	if !j.state().OwnMailbox {
		return search(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(j.posted, cancel)
	timer := time.AfterFunc(serverTimeout, func() { search(ctx) })
	context.AfterFunc(ctx, func() { timer.Stop() })
	return false
}
