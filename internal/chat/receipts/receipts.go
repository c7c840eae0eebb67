// Package receipts works out the audience of each message, and who of them has its content and has read it
// (spec/contents.md#receipts). The members' reports by position are in session.Reads, and their joins in package
// changes. A pending message has no position, so it gets an *early* receipt, by sequence number.
package receipts

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
)

// maxCachedPositions limits the cache of positions.
const maxCachedPositions = 8

// Receipts derives the receipts of one chat, and what this device reports as missing.
type Receipts struct {
	facts    *session.Facts
	roster   *session.Roster
	reads    *session.Reads
	changes  *changes.Changes
	contents *contents.Contents
	history  *history.History
	early    *Collector
	reporter *Reporter

	positions map[uint64]uint64 // cache of positionAt, by log index
	present   present
}

// New returns the receipts of a chat, and registers them as the source of what this device lacks.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, reads *session.Reads, out *session.Turn,
	outbox *outbox.Outbox, changes *changes.Changes, contents *contents.Contents, history *history.History,
) *Receipts {
	r := &Receipts{facts: facts, roster: roster, reads: reads, changes: changes, contents: contents, history: history, positions: map[uint64]uint64{}}
	r.early = newCollector(facts, roster, reads, out)
	r.reporter = newReporter(facts, roster, peers, reads, outbox)
	reads.SetOwnLacks(r.ownLacks)
	return r
}

// Collector returns the store of the others' early receipts.
func (r *Receipts) Collector() *Collector { return r.early }

// Reporter returns the source of this device's receipts that need no host.
func (r *Receipts) Reporter() *Reporter { return r.reporter }

// Unsettle clears the cache after a rollback of the log.
func (r *Receipts) Unsettle() {
	clear(r.positions)
	clear(r.early.positions)
	r.present = present{}
}

// ownLacks returns a range that covers the messages whose contents this device may see, and lacks.
func (r *Receipts) ownLacks() session.Lacks {
	unopened := r.contents.Unopened()
	if fetch := r.history.Progress(); fetch != nil {
		unopened = contents.Span{From: 1, To: max(fetch.Total, unopened.To)}
	}
	if skipped := r.skippedUpTo(); skipped != 0 {
		unopened = contents.Span{From: 1, To: max(skipped, unopened.To)}
	}
	if unopened.Empty() {
		return session.Lacks{}
	}
	span := session.Positions{From: r.positionAt(unopened.From-1) + 1, To: r.positionAt(unopened.To)}
	return session.NewLacks(span, r.presentInGap())
}

// skippedUpTo returns the last index that this device may see and that precedes its log, or 0 if there is none. A late
// welcome leaves such a gap.
func (r *Receipts) skippedUpTo() uint64 {
	last := max(r.facts.Log().First(), 1) - 1 // the log of a new chat begins at 0
	if last <= r.facts.State().MayReadFrom(r.facts.Self()) {
		return 0
	}
	return last
}

// positionAt returns the position of the last message at or below a log index. The log must be stored above it.
func (r *Receipts) positionAt(index uint64) uint64 {
	if index == 0 {
		return 0
	}
	if index >= r.facts.State().Head.Index {
		return r.facts.State().Position
	}
	position, isCached := r.positions[index]
	if isCached {
		return position
	}
	if len(r.positions) >= maxCachedPositions {
		clear(r.positions)
	}
	r.positions[index] = r.changes.PositionAt(index)
	return r.positions[index]
}

// Audience returns the recipients of the messages of a device's person.
func (r *Receipts) Audience(author demes.DeviceID) Audience {
	if r.facts.IsKeeper() {
		return nil
	}
	people, early := r.people(), r.early.byPosition()
	delete(people, r.roster.PersonOf(author))
	joins := r.lastJoins()
	var all Audience
	for account, p := range people {
		one := Recipient{
			Account: account, Devices: p.devices, joined: r.joinOf(p, joins[account.String()]), hasHistory: p.visibleFrom <= 1,
			delivered: r.reads.DeliveredTo(account), read: r.reads.ReadByPerson(account), early: early[account], HasLeft: p.hasLeft,
		}
		if r.facts.Config().Planted.Has(planted.Backdated) {
			one.joined = join{}
		}
		if r.roster.IsMine(p.devices[0]) {
			one.delivered = r.reads.DeliveredToUser()
		}
		all = append(all, one)
	}
	return newAudience(all)
}

// PendingAudience returns the recipients of the pending messages of a device, with sequence numbers in place of
// positions. It is empty unless the device is the user's, because only an author gets early receipts.
func (r *Receipts) PendingAudience(author demes.DeviceID) (all Audience) {
	if !r.roster.IsMine(author) {
		return nil
	}
	for _, p := range r.Audience(author) {
		next := Recipient{Account: p.Account, Devices: p.Devices, HasLeft: p.HasLeft}
		for _, one := range r.early.all {
			isTheirs := one.reader == p.Account || r.facts.Config().Planted.Has(planted.Sweeping)
			if isTheirs && one.author == author {
				next.delivered, next.read = one.seqs, one.read
			}
		}
		all = append(all, next)
	}
	return all
}

// PendingRuns returns the counts of early receipts by the user's devices, or nil if there are none.
func (r *Receipts) PendingRuns() map[string][]demes.ReceiptRun {
	if len(r.early.all) == 0 {
		return nil
	}
	runs := map[string][]demes.ReceiptRun{}
	for _, one := range r.early.all {
		if author := one.author.String(); runs[author] == nil {
			runs[author] = r.PendingAudience(one.author).Runs()
		}
	}
	return runs
}

// people returns everybody who is in the chat, or whom the state remembers as gone.
func (r *Receipts) people() map[demes.AccountID]*membership {
	people := map[demes.AccountID]*membership{}
	for _, d := range demes.SortedDevices(r.facts.State().Members) {
		m := r.facts.State().Members[d]
		if people[m.Account] == nil {
			people[m.Account] = &membership{visibleFrom: math.MaxUint64, hasLeft: true}
		}
		p := people[m.Account]
		p.hasLeft = p.hasLeft && m.Leaving // without a host, the commit that removes it can take until the next message
		p.devices = append(p.devices, d)
		p.visibleFrom = min(p.visibleFrom, m.VisibleFrom)
	}
	for _, d := range demes.SortedDevices(r.facts.State().Gone) {
		if r.roster.VisibleFrom(d) == 0 {
			continue
		}
		account := r.roster.PersonOf(d)
		if people[account] == nil {
			people[account] = &membership{visibleFrom: math.MaxUint64, hasLeft: true}
		}
		p := people[account]
		if !p.hasLeft {
			continue
		}
		p.devices = append(p.devices, d)
		p.visibleFrom = min(p.visibleFrom, r.roster.VisibleFrom(d))
	}
	return people
}

// membership is what the ledger state says of a person.
type membership struct {
	devices     []demes.DeviceID
	visibleFrom uint64
	hasLeft     bool
}

// join is where a person joined: a log index, and the position of the last message before it.
type join struct{ index, position uint64 }

// lastJoins returns the last join of each account in this device's log.
func (r *Receipts) lastJoins() map[string]join {
	joins := map[string]join{}
	for index, all := range r.changes.Between(0, math.MaxUint64) {
		for i := range all {
			if change := &all[i]; change.Kind == demes.ChangeJoined {
				joins[change.Member.Account] = join{index, change.AfterPosition}
			}
		}
	}
	return joins
}

// joinOf returns where a person's membership began, given their last join in this device's log. If it began in a part
// of the log that this device lacks, the result is where they may read from.
func (r *Receipts) joinOf(p *membership, logged join) join {
	isLogged := logged.index != 0 && logged.index >= p.visibleFrom
	if isLogged {
		return logged
	}
	if p.visibleFrom <= 1 {
		return join{}
	}
	// The person joined at visibleFrom, so not after the next change that this device knows.
	for index, all := range r.changes.Between(p.visibleFrom-1, math.MaxUint64) {
		if len(all) > 0 {
			return join{index, all[0].AfterPosition}
		}
	}
	return join{p.visibleFrom, r.facts.State().Position}
}
