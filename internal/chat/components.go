package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/barrier"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/elections"
	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/chat/feature/all"
	"github.com/demes-chat/demes/internal/chat/heartbeat"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/prekeys"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Chat is the state machine of one chat on one device. It is not safe for concurrent use: one goroutine owns it.
type Chat struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	hosts    *session.Hosts
	reads    *session.Reads
	verifier *session.Verifier
	status   *session.Status
	out      *session.Turn
	owner    session.Owner

	outbox      *outbox.Outbox
	keys        *keys.Keys
	contents    *contents.Contents
	metadata    *metadata.Metadata
	changes     *changes.Changes
	elections   *elections.Elections
	history     *history.History
	receipts    *receipts.Receipts
	membership  *membership.Membership
	hosting     *hosting.Hosting
	voting      *voting.Voting
	recovery    *recovery.Recovery
	gate        *rollback.Gate
	audit       *audit.Audit
	proofs      *proof.Proofs
	replication *replication.Replication
	snapshots   *snapshots.Snapshots
	barrier     *barrier.Barrier
	retention   *retention
	heartbeat   *heartbeat.Rate
	mailRaft    *mailraft.Raft
	mailbox     *mailbox.Mailbox
	servers     *server.Offers
	prekeys     *prekeys.Exchange
	announcer   *server.Announcer
	pushes      *push.Pushes
	pushMemos   *push.Memos
	fanout      *fanout.Fanout

	links        *Links
	hostWatch    *hostWatch
	signer       *signer
	lineSwitcher *lineSwitcher
	upgrader     *upgrader
	rosterFiller *rosterFiller
	readSync     *readSync
	removalWatch *removalWatch

	deletedAt int64                  // Unix ms when the user deleted the chat; 0: it is not deleted
	rebuiltAt session.PerPeer[int64] // Mono ms when each member was last sent an earlier state
	pollAt    int64                  // Mono ms when a pending leave or switch of lines is next polled
	storeNow  bool                   // the next output must not defer its batch
}

// newChat constructs and wires up the components of a chat. Each can access only the dependencies that it receives
// here.
func newChat(cfg session.Config, now demes.Now, state *ledger.State) *Chat {
	s, owner := session.New(cfg, now, state)
	c := &Chat{facts: s.Facts, roster: s.Roster, peers: s.Peers, hosts: s.Hosts, reads: s.Reads, verifier: s.Verifier, status: s.Status, out: s.Turn, owner: owner}
	c.outbox = outbox.New(c.facts, c.roster, c.peers, c.hosts, c.out)
	c.keys = keys.New(c.facts, c.roster, c.peers, c.hosts, c.verifier, c.out)
	c.rebuiltAt = session.NewPerPeer[int64](c.peers)
	c.snapshots = snapshots.New(c.facts, c.hosts, c.out)
	hasMailbox := func() bool { return c.mailbox.Boxes().HasAny() }
	c.proofs = proof.New(c.facts, c.roster, c.peers, c.hosts, c.out, c.snapshots.StateAt, hasMailbox)
	c.barrier = barrier.New(c.facts, c.hosts, owner.MarkSynced)
	c.retention = &retention{facts: c.facts, peers: c.peers, hosts: c.hosts, status: c.status, out: c.out, snapshots: c.snapshots, pruneAt: now.Mono + PruneInterval}
	c.heartbeat = heartbeat.New(c.facts, c.peers, c.hosts)
	c.changes = changes.New(c.facts, c.roster, c.out)
	c.elections = elections.New(c.facts, c.roster, c.peers, c.out)
	c.contents = contents.New(c.facts, c.roster, c.peers, c.hosts, c.reads, c.out, c.outbox, c.keys, c.changes)
	c.metadata = c.contents.Metadata()
	c.history = history.New(c.facts, c.roster, c.peers, c.verifier, c.status, c.out, c.contents, c.changes)
	c.receipts = receipts.New(c.facts, c.roster, c.peers, c.reads, c.out, c.outbox, c.changes, c.contents, c.history)
	c.membership = membership.New(c.facts, c.roster, c.peers, c.hosts, c.out, c.outbox, c.keys)
	c.hosting = hosting.New(c.facts, c.roster, c.peers, c.hosts, c.reads, c.out, c.outbox, c.keys, c.proofs, c.elections)
	c.hosting.SetBoard(c.metadata)
	c.hosting.SetRoles(c.changes)
	c.metadata.OnSteadyHostChange(func() { c.hosts.ScheduleDuties(0) })
	c.voting = voting.New(c.facts, c.roster, c.peers, c.hosts, c.verifier, c.status, c.out, func(index uint64, data []byte) bool { return c.audit.AcceptsEntry(index, data) })
	c.audit = audit.New(c.facts, c.roster, c.peers, c.hosts, c.verifier, c.out, c.keys, c.voting)
	c.gate = rollback.NewGate(c.facts, c.roster, c.peers, c.snapshots.StateNear)
	c.recovery = recovery.New(c.facts, c.roster, c.peers, c.hosts, c.status, c.out, c.membership, c.outbox, c.keys, c.voting, c.gate, c.snapshots.CanRollBackFor)
	c.replication = replication.New(c.facts, c.roster, c.peers, c.hosts, c.verifier, c.status, c.out, c.history, c.audit, c.proofs, c.keys, c.recovery, c.apply)
	c.mailRaft = mailraft.New(c.facts, c.roster, c.peers, c.hosts, c.out, c.keys, c.contents, c.membership, c.hosting, c.voting, c.replication, c.proofs)
	c.mailbox = mailbox.New(c.facts, c.roster, c.peers, c.hosts, c.reads, c.status, c.out, mailbox.Components{
		Outbox: c.outbox, Keys: c.keys, Contents: c.contents, History: c.history, Membership: c.membership, Voting: c.voting, Receipts: c.receipts,
		Recovery: c.recovery, Proofs: c.proofs, Replication: c.replication, Council: c.mailRaft, StepEvents: c.stepEvents, UpdatePhase: c.updatePhase,
		HandleJoin: func(from demes.DeviceID, ask *wire.JoinAsk) *wire.JoinAnswer {
			return c.answerJoin(c.facts.Now(), from, membership.MailAddress, ask)
		},
	})
	c.servers = server.NewOffers(c.facts, c.roster, c.peers, c.out, c.contents, c.mailbox)
	c.pushes = push.NewPushes(c.facts, c.roster, c.peers, c.out)
	c.prekeys = prekeys.New(c.facts, c.roster, c.peers, c.out)
	c.pushMemos = push.NewMemos(c.facts, c.roster, c.peers, c.out, c.servers, c.mailbox)
	c.announcer = server.NewAnnouncer(c.facts, c.roster, c.peers, c.pushes)
	c.fanout = fanout.New(c.facts, c.peers, c.hosts, func(host demes.DeviceID, f *wire.Frame) error { return c.Step(c.facts.Now(), host, f) })
	c.links = &Links{
		facts: c.facts, roster: c.roster, peers: c.peers, hosts: c.hosts, reads: c.reads, out: c.out, owner: c.owner,
		contents: c.contents, history: c.history, hosting: c.hosting, voting: c.voting, recovery: c.recovery, audit: c.audit, replication: c.replication, heartbeat: c.heartbeat,
		watch: heartbeat.NewWatch(c.facts, c.peers), announcer: c.announcer,
	}
	c.hostWatch = &hostWatch{
		facts: c.facts, roster: c.roster, peers: c.peers, hosts: c.hosts, out: c.out, owner: c.owner,
		keys: c.keys, hosting: c.hosting, voting: c.voting, audit: c.audit, replication: c.replication, heartbeat: c.heartbeat, links: c.links,
	}
	c.signer = &signer{
		facts: c.facts, peers: c.peers, hosts: c.hosts, out: c.out,
		outbox: c.outbox, keys: c.keys, contents: c.contents, membership: c.membership, recovery: c.recovery, replication: c.replication, onAccepted: c.onAccepted,
	}
	c.lineSwitcher = &lineSwitcher{
		facts: c.facts, peers: c.peers, hosts: c.hosts, status: c.status, out: c.out,
		contents: c.contents, hosting: c.hosting, voting: c.voting, recovery: c.recovery, audit: c.audit, replication: c.replication, snapshots: c.snapshots, rollBack: c.rollBack,
		proofs: c.proofs, gate: c.gate,
	}
	c.upgrader = &upgrader{
		facts: c.facts, peers: c.peers, status: c.status, out: c.out, owner: c.owner,
		keys: c.keys, metadata: c.metadata, voting: c.voting, recovery: c.recovery, replication: c.replication, snapshots: c.snapshots, rollBack: c.rollBack,
	}
	c.rosterFiller = &rosterFiller{facts: c.facts, roster: c.roster, out: c.out, snapshots: c.snapshots}
	c.readSync = &readSync{
		facts: c.facts, roster: c.roster, peers: c.peers, hosts: c.hosts, reads: c.reads, out: c.out,
		outbox: c.outbox, hosting: c.hosting,
	}
	c.removalWatch = &removalWatch{
		facts: c.facts, roster: c.roster, peers: c.peers, out: c.out,
		outbox: c.outbox, membership: c.membership, leave: c.Leave,
	}
	return c
}

// Facts returns the data that all of the chat's components read: the committed state, the pending events and this
// device's status.
func (c *Chat) Facts() *session.Facts { return c.facts }

// Roster returns the chat's current and former members, with their names and rights.
func (c *Chat) Roster() *session.Roster { return c.roster }

// Peers returns the tracker of remote devices and their connections.
func (c *Chat) Peers() *session.Peers { return c.peers }

// Hosts returns the tracker of the current host (Raft leader) and of the members' presence.
func (c *Chat) Hosts() *session.Hosts { return c.hosts }

// Reads returns the members' delivery and read receipts.
func (c *Chat) Reads() *session.Reads { return c.reads }

// Verifier returns the verifier of event signatures.
func (c *Chat) Verifier() *session.Verifier { return c.verifier }

// Outbox returns the component that queues the user's messages and actions for sending.
func (c *Chat) Outbox() *outbox.Outbox { return c.outbox }

// Keys returns the component that manages the chat's MLS secrets.
func (c *Chat) Keys() *keys.Keys { return c.keys }

// Contents returns the component that manages decrypted message contents.
func (c *Chat) Contents() *contents.Contents { return c.contents }

// Views returns the component that prepares messages for display.
func (c *Chat) Views() *contents.Views { return c.contents.Views() }

// Metadata returns the component that holds the chat's title, picture and similar properties.
func (c *Chat) Metadata() *metadata.Metadata { return c.metadata }

// Features returns the chat's message features, such as pins and polls.
func (c *Chat) Features() *all.Features { return c.contents.Features() }

// Changes returns the component that holds the system messages, such as joins and departures.
func (c *Chat) Changes() *changes.Changes { return c.changes }

// Membership returns the component that adds and removes members.
func (c *Chat) Membership() *membership.Membership { return c.membership }

// Hosting returns the component that performs the duties of the host (Raft leader).
func (c *Chat) Hosting() *hosting.Hosting { return c.hosting }

// Recovery returns the component that reunites members after a network partition or the loss of a Raft quorum.
func (c *Chat) Recovery() *recovery.Recovery { return c.recovery }

// Mailbox returns the component that delivers events to offline members by storing them, encrypted, at relays.
func (c *Chat) Mailbox() *mailbox.Mailbox { return c.mailbox }

// Proofs returns the component that collects the voters' signatures of the log.
func (c *Chat) Proofs() *proof.Proofs { return c.proofs }

// Prekeys returns the component that exchanges prekeys with the chat's server.
func (c *Chat) Prekeys() *prekeys.Exchange { return c.prekeys }

// Servers returns the component that holds the offers of the chat's own servers.
func (c *Chat) Servers() *server.Offers { return c.servers }

// ProveServer records that an origin has answered for a keeper, whose offer then counts.
func (c *Chat) ProveServer(keeper demes.DeviceID, origin string) {
	if offer := c.servers.Prove(keeper, origin); offer != nil {
		c.pushMemos.Step(keeper, offer)
	}
}

// ServerAccess returns who may use the chat's mailbox at this device, if it is a server.
func (c *Chat) ServerAccess() server.Access { return c.announcer.Access() }

// DrainCallers returns who may use this server's relay for calls, if that has changed.
func (c *Chat) DrainCallers() (passwords map[demes.DeviceID]string, hasChanged bool) {
	return c.announcer.DrainCallers()
}

// Links returns the chat's interface to the transport: whom to dial, connection changes and heartbeats.
func (c *Chat) Links() *Links { return c.links }

// Receipts returns the component that works out who has got and read each message.
func (c *Chat) Receipts() *receipts.Receipts { return c.receipts }
