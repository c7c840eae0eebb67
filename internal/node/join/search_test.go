package join

import (
	"context"
	"crypto/ed25519"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// searchingNetwork counts the searches that are in progress.
type searchingNetwork struct {
	Network
	searches atomic.Int32
}

func (n *searchingNetwork) Seek(ctx context.Context, _ []*wire.Rendezvous) bool {
	n.searches.Add(1)
	context.AfterFunc(ctx, func() { n.searches.Add(-1) })
	return true
}

func (n *searchingNetwork) FindMembers(ctx context.Context, _ ed25519.PublicKey, _ func(*wire.Contact)) {
	n.Seek(ctx, nil)
}

func TestAGuestSearchesOnlyWhileNoServerHasItsRequest(t *testing.T) {
	for name, c := range map[string]struct {
		hasServer           bool
		before, later, last bool // whether it searches after 3 s, after a minute, and when a relay has the request
	}{
		"with a server":      {hasServer: true, later: true},
		"with public relays": {before: true, later: true, last: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := &searchingNetwork{}
				joins := &Joins{ctx: t.Context(), cfg: Config{
					Profile: &profile.Profile{}, Network: network, Publish: func(demes.LiveEvent) {},
					Now: func() demes.Now { return demes.Now{Wall: time.Now().UnixMilli()} },
				}}
				j := joins.newJoin("id", "Ben")
				j.link = &wire.Link{Secret: make([]byte, 16), Contacts: []*wire.Contact{{Device: make([]byte, 32)}}}
				j.view.OwnMailbox = c.hasServer
				expect := func(when string, after time.Duration, want bool) {
					time.Sleep(after)
					if got := network.searches.Load() > 0; got != want {
						t.Errorf("%s, it searches: %v, want %v", when, got, want)
					}
				}
				j.seek(t.Context())
				expect("while it posts", 3*time.Second, c.before)
				expect("when no relay has answered", time.Minute, c.later)
				j.handleMailProgress(true, nil)
				expect("when a relay has the request", time.Second, c.last)
			})
		})
	}
}
