package webapp

import (
	"context"
	"crypto/ed25519"
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/p2p"
	"github.com/demes-chat/demes/internal/wire"
)

// membersOnly is the transport without joins, because a server relays only between members.
type membersOnly struct{ *p2p.Transport }

var errJoinsByMail = errors.New("the browser app joins only by mail")

// Join refuses what needs a connection to a stranger.
func (t membersOnly) Join(ctx context.Context, to wire.Target, raw []byte) ([]byte, demes.DeviceID, error) {
	if !wire.BrowserMayAsk(to, raw) {
		return nil, demes.DeviceID{}, errJoinsByMail
	}
	return t.Transport.Join(ctx, to, raw)
}

// Network reports nothing: a browser has no port or router.
func (membersOnly) Network(context.Context) demes.NetworkView {
	return demes.NetworkView{Open: []string{}}
}

func (membersOnly) ChangeSettings(demes.NetworkChange) error                            { return nil }
func (membersOnly) Seek(context.Context, []*wire.Rendezvous) bool                       { return false }
func (membersOnly) SetInvites([]wire.OpenInvite)                                        {}
func (membersOnly) Expect(context.Context, ed25519.PublicKey)                           {}
func (membersOnly) FindMembers(context.Context, ed25519.PublicKey, func(*wire.Contact)) {}

// openTransport starts the node's transport. p.mu must be held, or p not be shared yet.
func (p *profile) openTransport(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
	transport, err := p2p.Open(p2p.Config{Key: key, Handler: handler, Log: p.cfg.Log, Browser: true})
	if err != nil {
		return nil, err
	}
	transport.SetPaused(p.isHidden.Load())
	p.transport = transport
	return membersOnly{transport}, nil
}

// applyVisibility pauses the transport of a hidden page, unless that is in a call. Otherwise it resumes it.
func (p *profile) applyVisibility() {
	p.withNode(func(n *node.Node) { p.transport.SetPaused(p.isHidden.Load() && !n.IsInCall()) })
}

// hangUpGrace is how long a hidden page keeps its links after a call, so that the others learn that it has left.
const hangUpGrace = 2 * time.Second

func (p *profile) onCallLeft() { time.AfterFunc(hangUpGrace, p.applyVisibility) }
