package mls

import (
	"bytes"
	"fmt"
	"time"
)

// Received is what a message turned out to be. Kind says which of the fields
// below it are set.
type Received struct {
	Kind ContentType
	// Sender is who signed the message: the leaf whose key verified it, and the
	// only thing that says who wrote it. It is meaningless if ByOutsider.
	Sender LeafIndex
	// ByOutsider reports a proposal or external commit from outside the group.
	ByOutsider bool
	// Leaf is the sender's leaf in the epoch of the message, nil if ByOutsider.
	Leaf *LeafNode
	// AuthenticatedData is what the sender signed along.
	AuthenticatedData []byte

	Data     []byte    // of ContentApplication
	Proposal *Proposal // of ContentProposal
	Ref      []byte    // of ContentProposal
	Commit   *Staged   // of ContentCommit
}

// Receive reads a public or private message of the group (RFC 9420 §6). at is the
// time by which lifetimes are judged; members that are to agree on the validity of
// commits pass the same.
//
// Application messages and proposals take effect at once: the key of an
// encrypted one is gone, a proposal waits for its commit. A proposal from outside
// the group is refused unless it is valid as it stands and Policy.Credential accepts
// whom it adds. A commit is only staged and changes nothing before Merge. On an error
// nothing has changed.
func (g *Group) Receive(message []byte, at time.Time) (*Received, error) {
	if g.expelled {
		return nil, fmt.Errorf("receive: %w", ErrRemoved)
	}
	r, wire, err := openMessage(message)
	if err != nil {
		return nil, fmt.Errorf("receive: %w", err)
	}
	var out *Received
	switch wire {
	case WirePublic:
		out, err = g.receivePublic(r.b, at)
	case WirePrivate:
		out, err = g.receivePrivate(r.b, at)
	default:
		err = fmt.Errorf("wire format %d is not for a group: %w", wire, ErrMalformed)
	}
	if err != nil {
		return nil, fmt.Errorf("receive: %w", err)
	}
	return out, nil
}

// addressed checks that a message is for this group and epoch, and of a kind that
// it may still take.
func (g *Group) addressed(groupID []byte, epoch uint64, kind ContentType) error {
	if err := g.epoch.addressed(groupID, epoch); err != nil {
		return err
	}
	if kind == ContentApplication {
		return nil
	}
	return g.usable()
}

// addressed checks that a message is for this group and epoch.
func (e *publicEpoch) addressed(groupID []byte, epoch uint64) error {
	if !bytes.Equal(groupID, e.context.GroupID) {
		return ErrWrongGroup
	}
	if epoch != e.context.Epoch {
		return fmt.Errorf("epoch %d, at %d: %w", epoch, e.context.Epoch, ErrWrongEpoch)
	}
	return nil
}

// receivePublic handles a PublicMessage (RFC 9420 §6.2).
func (g *Group) receivePublic(b []byte, at time.Time) (*Received, error) {
	m, err := decodeAll(b, decodeOutline)
	if err != nil {
		return nil, err
	}
	if err := g.addressed(m.content.groupID, m.content.epoch, m.content.kind); err != nil {
		return nil, err
	}
	if m.content.kind == ContentProposal && m.content.sender.kind != senderMember && len(b) > maxOutsideProposal {
		return nil, fmt.Errorf("proposal from outside of %d bytes: %w", len(b), ErrTooLarge)
	}
	e := g.epoch
	if err := m.checkMembership(e.suite, e.secrets.membership, e.encoded); err != nil {
		return nil, err
	}
	if m.content.sender == memberSender(e.self) {
		return nil, ErrOwnMessage
	}
	if err := e.verifySender(&m.authenticated, &g.policy); err != nil {
		return nil, err
	}
	if m, err = decodeFor(e.tree.leaves(), bytes.Clone(b), decodePublicMessage); err != nil {
		return nil, err
	}
	return g.accept(&m.authenticated, at)
}

// verifySender verifies the signature of a public message (RFC 9420 §6.1).
func (e *publicEpoch) verifySender(a *authenticated, policy *Policy) error {
	key, err := e.senderKey(a)
	if err != nil {
		return err
	}
	return a.verify(e.suite, key, e.encoded, policy.cache())
}

// senderKey finds the key that must have signed a public message (RFC 9420 §6.1).
func (e *publicEpoch) senderKey(a *authenticated) ([]byte, error) {
	if a.content.kind == ContentCommit {
		l, err := e.committerLeaf(a)
		if err != nil {
			return nil, err
		}
		return l.SignatureKey, nil
	}
	from := a.content.sender
	switch from.kind {
	case senderMember:
		if l := e.tree.leaf(LeafIndex(from.index)); l != nil {
			return l.SignatureKey, nil
		}
		return nil, fmt.Errorf("sender %d is not a member: %w", from.index, ErrLeaf)
	case senderExternal:
		senders, err := ExternalSenders(e.context.Extensions)
		if err != nil {
			return nil, err
		}
		if from.index < uint32(len(senders)) {
			return senders[from.index].SignatureKey, nil
		}
	case senderNewMemberProposal:
		if p := a.content.proposal; p.Type == ProposalAdd {
			return p.KeyPackage.Leaf.SignatureKey, nil
		}
	}
	return nil, fmt.Errorf("no such sender: %w", ErrMalformed)
}

// receivePrivate handles a PrivateMessage (RFC 9420 §6.3). The ratchet moves only
// after everything has been verified.
func (g *Group) receivePrivate(b []byte, at time.Time) (*Received, error) {
	m, err := decodeAll(b, decodePrivateMessage)
	if err != nil {
		return nil, err
	}
	if err := g.addressed(m.groupID, m.epoch, m.kind); err != nil {
		return nil, err
	}
	if m.kind != ContentApplication { // a handshake message outlives the caller's buffer
		m, _ = decodeAll(bytes.Clone(b), decodePrivateMessage)
	}
	o, isOpen := g.opened[string(b)]
	if !isOpen {
		if o.from, err = g.sender(m); err != nil {
			return nil, err
		}
	}
	key, advance, err := g.ratchets.receive(o.from.leaf, ratchetOf(m.kind), o.from.generation)
	if err != nil {
		return nil, err
	}
	if !isOpen {
		e := g.epoch
		if o.content, err = m.openContent(e.suite, o.from, key); err != nil {
			return nil, err
		}
		if err := o.content.verify(e.suite, e.tree.leaf(o.from.leaf).SignatureKey, e.encoded, nil); err != nil {
			return nil, err
		}
	}
	out, err := g.accept(o.content, at)
	if err != nil || out.Kind == ContentCommit {
		return out, err
	}
	g.ratchets.apply(advance)
	key.erase()
	delete(g.opened, string(b))
	return out, nil
}

// sender finds out which other member encrypted a message.
func (g *Group) sender(m *privateMessage) (senderData, error) {
	e := g.epoch
	from, err := m.openSender(e.suite, e.secrets.senderData)
	switch {
	case err != nil:
		return from, err
	case e.tree.leaf(from.leaf) == nil:
		return from, fmt.Errorf("sender %d is not a member: %w", from.leaf, ErrLeaf)
	case from.leaf == e.self:
		return from, ErrOwnMessage
	}
	return from, nil
}

// accept takes in authenticated content. The author is the sender whose key
// verified it.
func (g *Group) accept(a *authenticated, at time.Time) (*Received, error) {
	out := &Received{Kind: a.content.kind, Sender: LeafIndex(a.content.sender.index),
		AuthenticatedData: bytes.Clone(a.content.authenticatedData)}
	if a.content.sender.kind == senderMember {
		out.Leaf = g.epoch.tree.leaf(out.Sender)
	} else {
		out.ByOutsider = true
	}
	switch a.content.kind {
	case ContentApplication:
		out.Data = a.content.data
	case ContentProposal:
		if err := g.checkProposal(a, at); err != nil {
			return nil, err
		}
		out.Proposal = a.content.proposal
		out.Ref = g.remember(a, nil)
	case ContentCommit:
		var err error
		if out.Commit, err = g.stage(a, at); err != nil {
			return nil, fmt.Errorf("commit: %w", err)
		}
	}
	return out, nil
}

// SealedWith names the message key of a private message of this epoch: who sealed it
// and the generation of that member's ratchet (RFC 9420 §9.1). No two messages may
// ever share one. It opens the sender data only, also of this member's own messages,
// and uses no key up; that the message is good it does not say.
func (g *Group) SealedWith(message []byte) (sender LeafIndex, generation uint32, err error) {
	m, err := decodeMessage(message, WirePrivate, decodePrivateMessage)
	if err != nil {
		return 0, 0, fmt.Errorf("sealed with: %w", err)
	}
	if err := g.addressed(m.groupID, m.epoch, m.kind); err != nil {
		return 0, 0, fmt.Errorf("sealed with: %w", err)
	}
	from, err := m.openSender(g.epoch.suite, g.epoch.secrets.senderData)
	if err != nil {
		return 0, 0, fmt.Errorf("sealed with: %w", err)
	}
	return from.leaf, from.generation, nil
}

// SkipMessages deletes the keys of another member's application messages below a generation,
// for an application that knows that those messages never arrive. Receive then reaches
// MaxForward beyond it. It moves the ratchet by at most limit steps, and returns their number.
//
// Any member can forge what SealedWith reports. Authenticate the sender by other means before
// skipping for such a message.
func (g *Group) SkipMessages(sender LeafIndex, below, limit uint32) (steps uint32, err error) {
	switch {
	case g.expelled:
		err = ErrRemoved
	case g.epoch.tree.leaf(sender) == nil:
		err = fmt.Errorf("sender %d is not a member: %w", sender, ErrLeaf)
	case sender == g.epoch.self:
		err = ErrOwnMessage
	default:
		steps, err = g.ratchets.skip(sender, below, limit)
	}
	if err != nil {
		return 0, fmt.Errorf("skip messages: %w", err)
	}
	return steps, nil
}
