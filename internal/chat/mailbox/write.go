package mailbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxLetterBytes is the approximate limit on log data in one letter. A short connection should be enough to upload
	// it, even to a relay that accepts few events.
	maxLetterBytes = 256 << 10
	// markBytes is the approximate size of a settled entry that only refers to its event.
	markBytes = 100
	// maxMarksSpan is how many entries are read to find the marks that have changed. After more, a letter has all.
	maxMarksSpan = 256
)

// Letter is a signed store-and-forward message that is ready to be posted to the relays.
type Letter struct {
	Box     uint64 // the ID of a box in the Plan
	Secret  demes.Hash
	Raw     []byte
	Annexes []Annex

	body   *wire.LetterBody // with whole enclosures
	have   []byte           // the encoded version vector, with all marks
	parcel parcel
	asked  []byte // hash of its enclosure request

	staleBefore int64 // as stored when it was composed
	dispatched  []inventory.Obligation
	side        sideNews
	onSpares    bool // only a spare relay has taken it
}

// Writer decides when the next letter is due, composes it, and records what became of it. Times are Mono ms; 0 means
// never.
//
// Invariants:
//   - A letter is composed only while the boxes are read to their end, and the log is durable.
//   - Its content counts as posted only once a relay has accepted it: only Posted updates ReadPosted and its like.
type Writer struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	reads  *session.Reads
	out    *session.Turn

	outbox   *outbox.Outbox
	receipts *receipts.Receipts
	contents *contents.Contents
	recovery *recovery.Recovery
	proofs   *proof.Proofs
	council  *mailraft.Raft

	signals     *signals
	numbering   *numbering
	obligations *obligations
	revocations *Revocations
	rejoins     *rejoins
	boxes       *Boxes
	readers     *Readers
	backlog     *Backlog
	requester   *requester
	catchUp     *CatchUp
	joinBoxes   *joinbox.Boxes
	phases      *phases
	sides       *Sides
	copyCheck   *copyCheck
	slips       *slips
	stragglers  *stragglers
	answers     *answers
	repeater    *repeater

	stored storedWriter

	seen   progress // of the log when a scan was last scheduled for it
	proven uint64   // the index up to which the log was proven at the last review
	own    uint64   // this device's last sequence number then

	received      bool   // a letter has brought data since this device last posted
	hasNewMessage bool   // that includes an event, whose author waits for a tick
	lastHave      []byte // the encoded version vector in this device's last letter
	receiptAt     int64
	receiptedAt   int64
	receiptDelay  int64

	councilAt int64 // when this device's Raft state has to be posted
}

// storedWriter is the part of Writer that survives a restart.
type storedWriter struct {
	Revoked       []byte           `json:",omitempty"` // the hash of the revocations for which a letter was last scheduled
	RevokedPosted []byte           `json:",omitempty"` // that hash in the last letter that a relay has accepted
	RemovalFrom   uint64           `json:",omitempty"` // letters from this number on have the user's last removal; 0: one is posted
	EarlyPosted   []receipts.Early `json:",omitempty"` // the early receipts in this device's last letter
	ReadPosted    uint64           `json:",omitempty"` // the read receipt in this device's last letter
	LacksPosted   session.Lacks    `json:",omitzero"`  // the missing contents in this device's last letter
	CouncilPosted demes.Hash       `json:",omitzero"`  // the councilHash when the whole order was last posted
	HeadPosted    demes.Head       `json:",omitzero"`  // the head in this device's last letter
	SidePosted    sideNews         `json:",omitzero"`  // what this device's last letter said of its side
}

// Compose builds and signs the next letter (store-and-forward message), or returns nil if none is due. The caller
// must persist the chat's pending writes before posting the letter.
func (w *Writer) Compose() *Letter {
	facts := w.facts
	if !w.IsDue() || !facts.IsDurable() || facts.Gone() {
		return nil
	}
	w.backlog.updateReaders()
	p := w.gather()
	if p.box == nil {
		w.phases.publishStatus()
		return nil
	}
	if !w.signals.urgent && p.oldest != 0 && len(w.peers.ConnectedMembers()) > 0 { // the delay of these events has not passed yet
		p = parcel{box: p.box, isOld: p.isOld, more: true}
	}
	earlier := w.answers.boxOfAsker()
	if earlier != nil { // it gets only the responses, because a removed device may know its secret
		p = parcel{box: earlier, more: true}
	}
	w.numbering.advance(w.wall())
	w.signals.markChanged()
	w.out.MakeStrict()
	if !p.isClosed && w.catchUp.wantsResend() {
		w.catchUp.requestResend()
	}
	body := &wire.LetterBody{Chat: facts.RawChatID(), Number: w.numbering.Number, Have: w.have(), Held: facts.State().Position, Events: p.events, More: p.more, Resend: w.catchUp.stored.Resend}
	body.Read, body.Spares = w.outbox.ReadMarks().Receipt(), w.boxes.sparesMark()
	body.Box, body.Farewells = w.boxes.newest().Index, w.readers.farewells()
	body.Revoked, body.Revocations = w.revocations.hash, w.readers.unconfirmedRevocations()
	body.Accepted = w.joinBoxes.Accepted()
	body.Lacks = w.reads.OwnLacks().Wire()
	body.Early = receipts.PutEarly(w.receipts.Reporter().Early())
	body.Council, body.Proof = w.composeCouncil(), w.proofs.Compose()
	if isSuperseded := p.isOld || p.isClosed || earlier != nil; isSuperseded && p.box.isStale(facts.State()) {
		body.Council.Append, body.Council.Settled = nil, nil // a former member may read along
	}
	for _, e := range w.copyCheck.forks {
		body.Events = append(body.Events, wire.PutEvent(e))
	}
	if signed := (&wire.SignedHead{}); len(p.order) > 0 && wire.Unmarshal(p.signed.Raw, signed) == nil {
		body.Order = &wire.Settled{From: p.from, Entries: p.order, Signed: w.proofs.Attach(signed, p.from)}
	}
	if earlier == nil && !p.isAhead {
		for _, o := range w.obligations.Owed.Due(inventory.Resent) {
			body.Resent = append(body.Resent, o.Version)
		}
	}
	l := &Letter{Box: p.box.ID, Secret: p.box.secretIn(weekOf(w.wall())), body: body, parcel: p, staleBefore: w.backlog.stored.StaleBefore}
	offersKeys := w.sides.HasRival() || w.readers.anyRecipient(func(r *recipient) bool { return r.Service.AwaitsKeys })
	body.Side, body.Keys, l.side = w.recovery.SideForLetter(len(body.Resent) > 0), w.rejoins.keyFrameToPost(offersKeys), w.sides.currentSideNews()
	var enclosures []*wire.Enclosure
	annexes := annexBodies{}
	if !p.isOld && !p.isAhead {
		enclosures = w.answers.sealEnclosures(annexes)
	}
	if !p.isOld && !p.isClosed && earlier == nil {
		l.dispatched = w.answers.dispatches.Seal(maxLetterBytes, func(to demes.DeviceID, sealed []byte) {
			annexes.of(to).Dispatches = append(annexes.of(to).Dispatches, sealed)
		})
		body.Ask, l.asked = w.requester.enclosureRequest()
	}
	l.have = wire.Marshal(body.Have)
	body.Have.Marks = w.newMarks(body)
	body.Enclosures = labelsOf(enclosures)
	l.Raw, l.Annexes = wire.SealLetter(facts.Config().Key, body), w.signAnnexes(l.Secret, annexes)
	body.Enclosures = enclosures
	return l
}

// Posted records that a relay has accepted a letter (store-and-forward message), and schedules the next one if
// needed.
func (w *Writer) Posted(l *Letter) {
	facts := w.facts
	if len(w.boxes.stored.Boxes) == 0 {
		return
	}
	w.repeater.recordPosted(&letter{LetterBody: l.body, from: facts.Self(), isPartial: l.parcel.isAhead && l.parcel.repeats, expiry: w.wall() + letterTTL})
	w.readers.recordOwed(l.body)
	if w.backlog.stored.Order >= facts.State().Head.Index {
		w.stored.CouncilPosted = w.councilHash()
	}
	w.recordRemovalPosted(l)
	w.updateOwesLetter(l)
	if !l.parcel.more && l.staleBefore == w.backlog.stored.StaleBefore {
		w.backlog.endRefill()
	}
	if l.asked != nil {
		w.requester.recordPosted(l.asked)
	}
	w.numbering.recordPosted(l.body.GetNumber(), markOf(&letter{LetterBody: l.body}, facts.Self()).Seq)
	w.catchUp.markRead()
	w.signals.recordPost()
	w.copyCheck.clearForks()
	w.receiptAt, w.lastHave = 0, l.have
	w.stored.HeadPosted = wire.GetHead(l.body.GetHave().GetHead())
	if l.body.GetHave().GetHead().GetLine() == facts.State().Head.Line && l.parcel.to <= facts.State().Head.Index {
		w.backlog.markCleared(l.parcel)
	}
	for _, raw := range l.body.GetEvents() {
		if id := wire.GuessID(raw.GetBody()); id.Device == facts.Self() {
			w.notifyMailed(id)
		}
	}
	if w.signals.urgent && l.parcel.more || w.obligations.hasOpenRequests() {
		w.signals.scanAtOnce()
	} else if w.signals.urgent || w.signals.scanAt == 0 {
		w.own = min(w.own, w.numbering.Marked)
		w.signals.cancelScan()
		w.scheduleScanForNew()
	}
	w.stored.RevokedPosted = l.body.GetRevoked()
	w.stored.ReadPosted, w.stored.SidePosted = l.body.GetRead(), l.side
	w.stored.EarlyPosted = receipts.GetEarly(l.body.GetEarly())
	w.stored.LacksPosted = session.ReadLacks(l.body.GetLacks())
	if f := l.body.GetKeys(); f != nil && !l.parcel.isOld {
		w.rejoins.recordPosted(f)
	}
	w.answers.dispatches.Posted(l.dispatched, timing.Wall(w.wall()+letterTTL))
	w.council.Posted(l.body.GetCouncil())
	w.proofs.Posted(l.body.GetProof())
	w.recordWherePosted(l)
	w.signals.clearUrgent()
	w.hasNewMessage = w.hasNewMessage && !bytes.Equal(w.lastHave, wire.Marshal(w.have()))
	w.signals.scheduleGapCheck()
	w.phases.publishStatus()
}

// updateOwesLetter records whether the others need a further letter after one that was posted.
func (w *Writer) updateOwesLetter(l *Letter) {
	isOrderCut := l.body.GetOrder() != nil && l.parcel.to < l.parcel.signed.Index // it counts only with the rest
	if isOrderCut && l.parcel.isOld {
		w.backlog.recordCut(cutOrder{l.Box, l.parcel.signed.Index})
	}
	confirmsBox := !l.parcel.isOld && l.body.GetBox() == w.boxes.newest().Index
	hasRevocations := bytes.Equal(l.body.GetRevoked(), w.revocations.hash)
	hasAcceptances := len(l.body.GetAccepted()) >= len(w.joinBoxes.Accepted())
	hasExclusions := hasRevocations && w.stored.RemovalFrom == 0
	saysAll := confirmsBox && hasExclusions && hasAcceptances
	switch {
	case isOrderCut:
		w.signals.oweLetter()
	case saysAll:
		w.signals.clearOwedLetter()
	}
}

// Failed records that no relay accepted a letter (store-and-forward message), and schedules a retry with backoff.
// If the chat has since moved to other relays, its contents go there instead, because the old relays may be gone
// and would block all later letters.
func (w *Writer) Failed(l *Letter) {
	w.signals.recordFailure()
	if l.parcel.isOld && len(w.boxes.stored.Boxes) > 0 && !slices.Equal(l.parcel.box.Relays, w.boxes.Relays()) {
		if len(w.boxes.Relays()) == 0 {
			w.backlog.skipTo(l.parcel.to)
		}
		w.backlog.setSkipsOldBoxes(true)
		w.signals.resetBackoff()
		w.signals.markChanged()
		w.stragglers.forget()
		w.stragglers.markAll()
		w.boxes.markUnannounced(w.boxes.stored.RelaysAt) // the others may not find the new relays
		w.phases.publishStatus()
	}
	w.signals.scheduleScan(0, allEvents)
	w.answers.scheduleDispatches()
	w.received, w.lastHave = true, nil
	w.signals.scheduleGapCheck()
}

// have returns a summary of what this device holds, for posting to the relays: its log position, version vector
// and proofs of member removals.
func (w *Writer) have() *wire.Have {
	facts := w.facts
	var marks []demes.Mark
	for _, d := range demes.SortedDevices(facts.State().Members) {
		if seq, hash := facts.Pending().End(facts.State(), d); seq > 0 {
			marks = append(marks, demes.Mark{Device: d, Seq: seq, Hash: hash})
		}
	}
	var inThisLine session.Peer
	inThisLine.RecordLine(facts.State().Head.Line)
	return &wire.Have{
		Head: wire.PutHead(facts.State().Head), Marks: wire.PutMarks(marks), Removals: w.roster.RemovalProofsFor(&inThisLine),
		Version: &wire.Version{Release: wire.Release},
	}
}

// newMarks returns the marks that a letter needs: the sender's own, and those that may have changed since its last
// letter. The answer to a resend has all, and so do a request for one and the first letter in a line.
func (w *Writer) newMarks(body *wire.LetterBody) []*wire.Mark {
	all, head, last := body.GetHave().GetMarks(), w.facts.State().Head, w.stored.HeadPosted
	isInStep := last.Line == head.Line && last.Index+1 >= w.facts.Log().First() && head.Index-last.Index <= maxMarksSpan
	isResend := body.GetResend() != 0 || len(body.GetResent()) > 0
	if last.Index == 0 || !isInStep || isResend || w.sides.HasRival() {
		return all
	}
	isNew := map[demes.DeviceID]bool{w.facts.Self(): true}
	for entry := range w.entries(last.Index+1, head.Index) {
		if entry.Event != nil {
			isNew[entry.Event.ID.Device] = true
		}
	}
	return slices.DeleteFunc(all, func(raw *wire.Mark) bool {
		author := wire.GetMark(raw).Device
		return !isNew[author] && len(w.facts.Pending().Logs[author]) == 0
	})
}

// gather collects the events and committed entries for the next post to the store-and-forward relays, up to about
// maxLetterBytes. It selects what some member lacks and the relays do not hold. The committed log must be durable.
func (w *Writer) gather() parcel {
	w.backlog.storeProof()
	p := w.backlog.fill(w.phases.nextRange(w.backlog.stored.cursor))
	isLongRepetition := p.repeats && (p.more || p.size > smallBacklog)
	hasAsk := len(w.obligations.Owed.Due(inventory.Enclosure)) > 0
	yields := p.repeats && timing.Mono(w.now()) < w.repeater.yield.until
	precedesAnswer := hasAsk && w.HasUnpostedNews()
	if yields || isLongRepetition || precedesAnswer {
		if news := w.gatherNews(); (yields || news.oldest != 0) && !news.isOld {
			return news
		}
	}
	return p
}

// gatherNews collects only what the relays have never held, so that it need not wait for a repetition or an answer.
func (w *Writer) gatherNews() parcel {
	posted := w.backlog.stored.Inventory.Order.Last()
	p := w.phases.nextRange(cursor{max(w.backlog.stored.Order, posted), max(w.backlog.stored.Settled, posted)})
	p.isAhead = true
	p = w.backlog.fill(p)
	p.more = true
	return p
}

// PostedToSpares records that only a spare relay has accepted a letter. Call it instead of Posted.
func (w *Writer) PostedToSpares(l *Letter) {
	l.onSpares = true
	w.Posted(l)
}

// recordWherePosted records whether a letter went to the spares. When the other relays work again, it schedules what
// is not acknowledged for reposting, because not every member reads the spares.
func (w *Writer) recordWherePosted(l *Letter) {
	if w.boxes.stored.OnSpares == l.onSpares {
		return
	}
	w.boxes.setOnSpares(l.onSpares)
	w.out.Notify(session.Notice{Kind: session.NoticeMembers})
	if !l.onSpares {
		w.repeater.repostUnacknowledged()
	}
}

// notifyMailed notifies the UI that a relay has stored an event, if the event is a message.
func (w *Writer) notifyMailed(id demes.EventID) {
	if e := w.findEvent(id.Device, id.Seq); e != nil && e.Kind == demes.KindMessage {
		w.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	}
}

func (w *Writer) reset() { w.stored = storedWriter{} }
