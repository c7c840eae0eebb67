package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/wire"
)

// Components are the other parts of a chat that its Mailbox uses.
type Components struct {
	Outbox      *outbox.Outbox
	Receipts    *receipts.Receipts
	Keys        *keys.Keys
	Contents    *contents.Contents
	History     *history.History
	Membership  *membership.Membership
	Voting      *voting.Voting
	Recovery    *recovery.Recovery
	Proofs      *proof.Proofs
	Replication *replication.Replication
	Council     *mailraft.Raft
	// StepEvents applies the events of a letter, as if its sender had sent them in a frame.
	StepEvents func(from demes.DeviceID, m *wire.Events) error
	// HandleJoin returns the reply to a join request by mail, and leaves the commit to the end of the turn.
	HandleJoin func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer
	// UpdatePhase is called when this device may have learned that it is out.
	UpdatePhase func()
}

// New returns a chat's Mailbox, which exchanges messages with offline members through store-and-forward relays. No
// relays are set yet.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, reads *session.Reads, status *session.Status, out *session.Turn,
	c Components,
) *Mailbox {
	m := newMailbox(facts, roster, peers, hosts, reads, status, out, c)
	c.Contents.Metadata().OnMailboxChange(m.boxSettled)
	return m
}

// newMailbox returns a Mailbox that is not told of settled changes.
func newMailbox(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, reads *session.Reads, status *session.Status, out *session.Turn,
	c Components,
) *Mailbox {
	m := &Mailbox{
		localLog: localLog{facts, &clock{}}, roster: roster, peers: peers, hosts: hosts, reads: reads, out: out,
		outbox: c.Outbox, receipts: c.Receipts, keys: c.Keys, contents: c.Contents, history: c.History, council: c.Council,
	}
	m.initParts(roster, peers, hosts, reads, status, out, c)
	return m
}

// initParts creates the parts from the top down. Each gets only what it needs.
func (m *Mailbox) initParts(
	roster *session.Roster, peers *session.Peers, hosts *session.Hosts, reads *session.Reads, status *session.Status, out *session.Turn,
	c Components,
) {
	m.signals = &signals{localLog: m.localLog}
	m.numbering = &numbering{}
	m.obligations = &obligations{}
	m.revocations = &Revocations{}
	m.rejoins = &rejoins{localLog: m.localLog, roster: roster, peers: peers, keys: c.Keys, membership: c.Membership}
	m.boxes = &Boxes{
		localLog: m.localLog, roster: roster, peers: peers, hosts: hosts, out: out,
		outbox: c.Outbox, contents: c.Contents, council: c.Council,
		signals: m.signals,
		boxSent: session.NewPerPeer[int64](peers),
	}
	m.readers = &Readers{
		localLog: m.localLog, roster: roster, peers: peers, hosts: hosts, reads: reads, out: out,
		signals: m.signals, obligations: m.obligations, revocations: m.revocations, boxes: m.boxes,
	}
	m.backlog = &Backlog{
		localLog: m.localLog, out: out,
		proofs:  c.Proofs,
		signals: m.signals, numbering: m.numbering, boxes: m.boxes, readers: m.readers,
	}
	m.requester = &requester{localLog: m.localLog, peers: peers, contents: c.Contents, history: c.History, signals: m.signals}
	m.catchUp = &CatchUp{
		localLog: m.localLog, roster: roster,
		keys: c.Keys, history: c.History, proofs: c.Proofs,
		signals: m.signals, numbering: m.numbering, rejoins: m.rejoins, boxes: m.boxes, readers: m.readers,
		requester: m.requester,
	}
	m.joinBoxes = joinbox.New(m.facts, roster, peers, hosts, c.Membership, &m.storedJoinBoxes, &m.obligations.Owed, joinbox.Owner{
		Persist: m.boxes.persist, Replan: m.boxes.planChanged, Relays: m.boxes.Relays, Announce: m.signals.announce,
		HasArrived: m.readers.hasArrived, MayServe: m.readers.mayServe, MayBeBehind: m.catchUp.mayBeBehind,
		HandleJoin: c.HandleJoin, Welcomed: m.welcomed, Post: m.postResponse,
	})
	m.phases = &phases{
		localLog: m.localLog, status: status,
		signals: m.signals, obligations: m.obligations, rejoins: m.rejoins, boxes: m.boxes, readers: m.readers,
		backlog: m.backlog, joinBoxes: m.joinBoxes,
	}
	m.sides = &Sides{
		localLog: m.localLog, roster: roster, hosts: hosts,
		recovery: c.Recovery,
		readers:  m.readers, phases: m.phases,
	}
	m.copyCheck = &copyCheck{
		localLog: m.localLog, status: status,
		voting: c.Voting, proofs: c.Proofs, stepEvents: c.StepEvents,
		signals: m.signals, boxes: m.boxes, catchUp: m.catchUp, phases: m.phases,
	}
	m.slips = &slips{localLog: m.localLog, out: out, numbering: m.numbering, boxes: m.boxes, readers: m.readers}
	m.stragglers = &stragglers{
		localLog: m.localLog, roster: roster, hosts: hosts,
		signals: m.signals, numbering: m.numbering, obligations: m.obligations, revocations: m.revocations, boxes: m.boxes,
		readers: m.readers, joinBoxes: m.joinBoxes, slips: m.slips,
	}
	m.responder = &responder{
		localLog: m.localLog, roster: roster,
		contents: c.Contents, history: c.History,
		requester: m.requester,
	}
	m.answers = &answers{
		localLog: m.localLog, roster: roster, peers: peers, out: out,
		signals: m.signals, obligations: m.obligations, rejoins: m.rejoins, boxes: m.boxes, readers: m.readers,
		backlog: m.backlog, joinBoxes: m.joinBoxes, phases: m.phases, slips: m.slips, stragglers: m.stragglers,
		responder: m.responder,
	}
	m.answers.initDispatches()
	m.repeater = &repeater{
		localLog: m.localLog, roster: roster, out: out,
		council: c.Council,
		signals: m.signals, numbering: m.numbering, obligations: m.obligations, revocations: m.revocations, boxes: m.boxes,
		readers: m.readers, backlog: m.backlog, catchUp: m.catchUp, joinBoxes: m.joinBoxes, phases: m.phases,
		stragglers: m.stragglers, answers: m.answers,
	}
	m.writer = &Writer{
		localLog: m.localLog, roster: roster, peers: peers, hosts: hosts, reads: reads, out: out,
		outbox: c.Outbox, receipts: c.Receipts, contents: c.Contents, recovery: c.Recovery, proofs: c.Proofs, council: c.Council,
		signals: m.signals, numbering: m.numbering, obligations: m.obligations, revocations: m.revocations, rejoins: m.rejoins,
		boxes: m.boxes, readers: m.readers, backlog: m.backlog, requester: m.requester, catchUp: m.catchUp,
		joinBoxes: m.joinBoxes, phases: m.phases, sides: m.sides, copyCheck: m.copyCheck, slips: m.slips,
		stragglers: m.stragglers, answers: m.answers, repeater: m.repeater,
	}
	m.inbox = &inbox{
		localLog: m.localLog, roster: roster, peers: peers, hosts: hosts, status: status,
		receipts: c.Receipts, keys: c.Keys, membership: c.Membership, proofs: c.Proofs, replication: c.Replication,
		council: c.Council, stepEvents: c.StepEvents, updatePhase: c.UpdatePhase,
		numbering: m.numbering, revocations: m.revocations, rejoins: m.rejoins, boxes: m.boxes, readers: m.readers,
		backlog: m.backlog, requester: m.requester, catchUp: m.catchUp, joinBoxes: m.joinBoxes, phases: m.phases,
		sides: m.sides, copyCheck: m.copyCheck, answers: m.answers, repeater: m.repeater, writer: m.writer,
	}
}

// JoinBoxes returns the boxes in which this device looks for join requests.
func (m *Mailbox) JoinBoxes() *joinbox.Boxes { return m.joinBoxes }

// Dispatches returns the queue of frames for single devices.
func (m *Mailbox) Dispatches() *dispatch.Queue { return m.answers.dispatches }

// Slips returns the queue of a lane.
func (m *Mailbox) Slips(lane Lane) *SlipQueue { return &m.slips.lanes[lane] }

// Boxes returns the chat's boxes and relays.
func (m *Mailbox) Boxes() *Boxes { return m.boxes }

// Readers returns what is known of the other devices.
func (m *Mailbox) Readers() *Readers { return m.readers }

// Backlog returns what the relays hold of the log.
func (m *Mailbox) Backlog() *Backlog { return m.backlog }

// CatchUp returns what this device lacks, and has requested.
func (m *Mailbox) CatchUp() *CatchUp { return m.catchUp }

// Sides returns what letters say of other lines.
func (m *Mailbox) Sides() *Sides { return m.sides }

// Writer returns the part that composes letters.
func (m *Mailbox) Writer() *Writer { return m.writer }

// Revocations returns the revocations that letters pass on.
func (m *Mailbox) Revocations() *Revocations { return m.revocations }
