package sim

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// The relay's part in joining by mail: the couriers read the boxes of invites, and a guest runs a joinbox.Joiner.

// guestPollInterval is how often a running guest looks into its box, in ms.
const guestPollInterval = 500

// mailGuest is a device that asks to join only by mail.
type mailGuest struct {
	*Node
	link    *wire.Link
	route   wire.MailRoute
	ask     *wire.JoinAsk
	seed    []byte           // of the key for the welcome and the history
	refusal *wire.JoinAnswer // nil: it has got none
	attempt *joinAttempt
}

// joinAttempt is what one run of a guest has read.
type joinAttempt struct {
	*joinbox.Joiner
	life     int
	cursor   int
	isPosted bool // the relay has taken its request
}

// inviteByMail has a running member make a link that shares the history, and is valid for so many ms. Like a real one,
// it names its maker and the voters.
func (r *relay) inviteByMail(n *Node, validFor int64) *wire.Link {
	r.readsInvites = true
	secret, state := demes.Sum(fmt.Append(nil, "link", n.Name, n.clock().Wall)), n.chat.Facts().State()
	account := state.AccountOf(n.ID)
	link := &wire.Link{Chat: r.Chat[:], Secret: secret[:], Account: account[:], Contacts: []*wire.Contact{{Device: n.ID[:], Relays: n.chat.Mailbox().Boxes().Relays()}}}
	for _, d := range state.Council {
		if d != n.ID {
			link.Contacts = append(link.Contacts, &wire.Contact{Device: d[:], Votes: true})
		}
	}
	key := r.inviteKeyOf(link)
	r.links[string(key)] = n
	n.input(func() {
		if !n.chat.Facts().State().History.On {
			_ = n.chat.At(n.clock()).Metadata().SetHistory(true) // only an admin can
		}
		if _, err := n.chat.At(n.clock()).Outbox().Invite(key, 10, validFor); err != nil {
			r.check.fail("%s cannot invite: %v", n.Name, err)
		}
	})
	return link
}

func (w *World) inviteKeyOf(link *wire.Link) ed25519.PublicKey {
	return w.inviteKey(link.GetSecret()).Public().(ed25519.PublicKey)
}

// addGuest adds a device that is off, and asks with a link whenever it runs, until it is in or refused.
func (r *relay) addGuest(link *wire.Link) *mailGuest {
	route, err := wire.InviteRoute(link)
	if err != nil {
		panic(err)
	}
	n := r.addLate(1)[0]
	n.guest, n.up, n.skew = true, false, r.Nodes[0].skew
	g := &mailGuest{Node: n, link: link, route: route, ask: n.request(r.inviteKey(link.GetSecret()))}
	secrets, err := n.keys.MarshalBinary()
	if err != nil {
		panic(err)
	}
	g.seed = wire.JoinSeed(secrets)
	r.pollFor(g)
	return g
}

func (r *relay) pollFor(g *mailGuest) {
	if g.hasChat() || g.refusal != nil {
		return
	}
	r.At(guestPollInterval, func() { r.pollFor(g) })
	if g.isReady() && g.chat == nil && !r.down {
		r.awaitResponse(g)
	}
}

// awaitResponse has a guest read its box, and enter or give up. It posts the request if the box lacks it.
func (r *relay) awaitResponse(g *mailGuest) {
	if g.attempt == nil || g.attempt.life != g.life {
		g.attempt = &joinAttempt{Joiner: joinbox.NewJoiner(g.key, g.route, g.ask, g.seed), life: g.life}
	}
	a, now := g.attempt, g.clock().Wall
	secrets := g.route.Secrets(now)
	for _, l := range r.lettersFor(g.Node, slices.Concat(secrets, wire.AnnexSecrets(secrets, g.ID)), a.cursor) {
		a.Step(l.raw)
		a.isPosted = a.isPosted || a.IsPosted()
	}
	a.cursor = len(r.letters)
	switch answer, from := a.Result(true); {
	case answer.GetState() == wire.JoinAnswer_WELCOME:
		r.trace(g.Node, "enters", "by a letter of "+r.node(from).Name)
		g.enter(answer.GetBase())
	case answer != nil:
		r.trace(g.Node, "gives up", answer.GetCode())
		g.refusal = answer
	case !a.isPosted:
		a.isPosted = r.offer(g.Node, secrets[0], a.Request(timing.Wall(now)), "a join request")
	}
}

func (g *mailGuest) enter(base *wire.Base) {
	inviter := demes.AccountID(wire.HashOf(g.link.GetAccount()))
	c, err := chat.CheckAndEnter(g.config(), g.clock(), base, g.world.Chat, &inviter, g.keys)
	if err != nil {
		g.world.check.fail("joiner %s cannot enter: %v", g.Name, err)
		return
	}
	g.beginAsJoiner(c)
}

// lettersFor returns the letters from an index on that a device finds under some secrets.
func (r *relay) lettersFor(n *Node, secrets []demes.Hash, from int) (found []stored) {
	for _, l := range r.letters[from:] {
		if l.isKeptFor(n) && slices.Contains(secrets, l.secret) {
			found = append(found, l)
		}
	}
	return found
}

// fetchRequests brings a member the letters in the boxes of invites that it has not read.
func (r *relay) fetchRequests(n *Node, rd *reader, m *mailbox.Mailbox) {
	box := rd.plan.Invites
	if !r.readsInvites || len(box.Secrets) == 0 {
		return
	}
	if !slices.Equal(rd.invites, box.Secrets) {
		rd.invites, rd.cursors[mailbox.InvitesID] = box.Secrets, box.Cursor
	}
	m.JoinBoxes().SetRead(!r.down)
	if r.down {
		return
	}
	found := r.lettersFor(n, box.Secrets, int(rd.cursors[mailbox.InvitesID]["relay"]))
	for _, l := range found {
		m.JoinBoxes().Step(l.raw, l.secret, timing.Wall(l.at))
	}
	if len(found) > 0 {
		r.trace(n, "reads", fmt.Sprint(len(found), " letters about guests"))
	}
	rd.cursors[mailbox.InvitesID] = map[string]int64{"relay": int64(len(r.letters))}
}
