package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// relay stands for all relays of a chat, and for the couriers of its devices.
type relay struct {
	*World
	rand    *rand.Rand
	faults  float64 // how often it refuses, drops, delays and repeats a letter, each
	down    bool
	letters []stored
	readers map[*Node]*reader
	known   map[*Node]map[demes.Hash]bool // the secrets that each device has ever had
	unused  map[*Node]bool                // whose users have not agreed

	lies       []*wire.LetterBody // that the devices of their authors do not get
	unreadable *Node              // whose letters it takes, and loses

	readsInvites bool             // from the first link for a guest by mail on; see relay_guests_test.go
	drives       map[*Node]*drive // nil until the first file; see relay_files_test.go
}

type stored struct {
	secret demes.Hash
	raw    []byte           // nil: it is forgotten
	body   *wire.LetterBody // nil for a slip, a join request or a file letter
	from   *Node
	at     int64 // by its author's clock
}

// annex returns the contents of a letter that is for one reader, or nil.
func (l stored) annex() *wire.LetterBody {
	letter, body := &wire.Letter{}, &wire.LetterBody{}
	if wire.Unmarshal(l.raw, letter) != nil || wire.Unmarshal(letter.GetBody(), body) != nil || body.GetNumber() != 0 {
		return nil
	}
	return body
}

// reader is the courier of one run of a device.
type reader struct {
	chat    *chat.Chat
	plan    mailbox.Plan
	cursors map[uint64]map[string]int64
	read    bool
	letter  *mailbox.Letter // composed, and not posted yet
	busy    bool
	posting [mailbox.Lanes]bool // a slip is under way
	invites []demes.Hash        // the secrets to which the cursor of the invites' boxes refers
	files   *fileMail           // nil until it is needed
}

// isKeptFor reports whether the relay still has a letter when a device looks.
func (l stored) isKeptFor(n *Node) bool { return l.raw != nil && n.clock().Wall-l.at < 14*day }

// addRelay gives a world a relay, and has the founder turn the mailbox on.
func (w *World) addRelay(faults float64) *relay {
	r := &relay{World: w, rand: rand.New(rand.NewPCG(w.Seed, 3)), faults: faults, readers: map[*Node]*reader{}, known: map[*Node]map[demes.Hash]bool{}, unused: map[*Node]bool{}}
	w.idle, w.check.screens.mailed = r.serve, map[demes.EventID]bool{}
	for _, n := range w.Up() {
		n.input(func() {})
	}
	founder := w.Nodes[0]
	founder.input(func() {
		_ = founder.chat.At(founder.clock()).Mailbox().Boxes().SetRelays([]string{"wss://relay.example"})
	})
	w.Run(5_000)
	return r
}

func (r *relay) happens() bool { return r.rand.Float64() < r.faults }

// later does something with the mailbox of a run after a round trip, unless that run has ended.
func (r *relay) later(n *Node, rd *reader, do func(m *mailbox.Mailbox)) {
	r.At(20+r.rand.Int64N(200), func() {
		n.input(func() {
			if n.chat == rd.chat {
				do(n.chat.At(n.clock()).Mailbox())
			}
		})
	})
}

// serve does what a courier does after a turn.
func (r *relay) serve(n *Node) {
	rd, m := r.readers[n], n.chat.Mailbox()
	if rd == nil || rd.chat != n.chat {
		rd = &reader{chat: n.chat, cursors: map[uint64]map[string]int64{}}
		r.readers[n] = rd
		r.later(n, rd, func(m *mailbox.Mailbox) { m.SetEnabled(!n.keeper && !r.unused[n], "") })
	}
	if rd.plan.Version != m.Boxes().Version() {
		rd.plan, rd.read = m.Plan(), false
		r.learn(n, rd)
		r.fetch(n, rd)
	}
	for lane := range mailbox.Lanes {
		r.postSlip(n, rd, lane)
	}
	switch l := rd.letter; {
	case l != nil:
		rd.letter = nil
		r.post(n, rd, l)
	case m.Writer().IsDue() && !rd.busy && !r.down:
		rd.busy = true
		r.later(n, rd, func(m *mailbox.Mailbox) {
			rd.letter = m.Writer().Compose()
			rd.busy = rd.letter != nil
		})
	}
	r.reviewFiles(n, rd)
}

// postSlip takes, loses or refuses the next slip of a lane.
func (r *relay) postSlip(n *Node, rd *reader, lane mailbox.Lane) {
	s := n.chat.Mailbox().Slips(lane).Next()
	if s == nil || rd.posting[lane] || r.down {
		return
	}
	rd.posting[lane] = true
	isTaken := r.offerAnnexes(n, s.Annexes) && r.offer(n, s.Secret, s.Raw, "a slip")
	r.later(n, rd, func(m *mailbox.Mailbox) {
		rd.posting[lane] = false
		m.Slips(lane).Done(n.clock(), s, isTaken)
	})
}

// offerAnnexes takes, loses or refuses each annex, up to the first that it refuses.
func (r *relay) offerAnnexes(n *Node, annexes []mailbox.Annex) (areTaken bool) {
	return !slices.ContainsFunc(annexes, func(a mailbox.Annex) bool { return !r.offer(n, a.Secret, a.Raw, "an annex") })
}

// offer takes, loses or refuses a letter that is not judged. It returns false if it refuses.
func (r *relay) offer(n *Node, secret demes.Hash, raw []byte, what string) (isTaken bool) {
	isTaken = !r.down && !r.happens()
	if isTaken && n != r.unreadable && !r.happens() {
		r.store(stored{secret: secret, raw: raw, from: n, at: n.clock().Wall})
	}
	r.trace(n, "posts", what)
	return isTaken
}

func (r *relay) learn(n *Node, rd *reader) {
	if r.known[n] == nil {
		r.known[n] = map[demes.Hash]bool{}
	}
	for _, b := range rd.plan.Boxes {
		if rd.cursors[b.ID] == nil {
			rd.cursors[b.ID] = b.Cursor
		}
		for secret, week := b.Secrets[0], 0; week < 30; secret, week = wire.NextSecret(secret), week+1 {
			r.known[n][secret] = true
		}
	}
}

// fetch brings a device the letters that it has not read.
func (r *relay) fetch(n *Node, rd *reader) {
	r.later(n, rd, func(m *mailbox.Mailbox) {
		var found, personal [][]byte
		for _, b := range rd.plan.Boxes {
			if r.down {
				break
			}
			for i, l := range r.letters {
				isOwnLie := l.from == n && slices.Contains(r.lies, l.body)
				isKept := l.isKeptFor(n) && !isOwnLie
				if int64(i) < rd.cursors[b.ID]["relay"] {
					if isKept && l.from == n && slices.Contains(b.Secrets, l.secret) {
						m.CatchUp().FoundOwn(l.body.GetNumber())
						r.foundOwn(n, rd, l.raw)
					}
					continue
				}
				if isKept && slices.Contains(b.Personal, l.secret) {
					personal = append(personal, l.raw)
				}
				if isKept && slices.Contains(slices.Concat(b.Secrets, b.Annexes), l.secret) {
					found = append(found, l.raw)
					if r.faults > 0 && l.body != nil { // a faultless relay leaves an old copy no excuse
						r.check.signed.recordFrame(n, haveFor(n, l.body))
					}
				}
			}
			rd.cursors[b.ID] = map[string]int64{"relay": int64(len(r.letters))}
		}
		if r.happens() {
			r.rand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
		}
		if len(found) > 0 {
			r.trace(n, "reads", fmt.Sprint(len(found), " letters"))
			r.step(n, rd, m, found)
		}
		m.StepPersonal(personal)
		r.fetchRequests(n, rd, m)
		positions := map[uint64]mailbox.Position{}
		for id, cursor := range rd.cursors {
			positions[id] = mailbox.Position{Cursor: cursor}
		}
		if rd.files == nil || !rd.files.At(n.clock()).AwaitsMessages() {
			m.Boxes().SetPositions(rd.plan.Version, positions)
		}
		if version := rd.plan.Version; rd.read == r.down {
			rd.read = !r.down
			r.later(n, rd, func(m *mailbox.Mailbox) {
				if version == rd.plan.Version {
					m.SetRead(version, !r.down)
				}
			})
		}
	})
}

// haveFor returns what a letter tells a device of its own log.
func haveFor(n *Node, body *wire.LetterBody) *wire.Frame {
	have := &wire.Have{}
	for _, raw := range body.GetHave().GetMarks() {
		if mark := wire.GetMark(raw); mark.Device == n.ID {
			have.Remembered = mark.Seq
		}
	}
	return &wire.Frame{Kind: &wire.Frame_Have{Have: have}}
}

// post judges a letter, and takes it or not.
func (r *relay) post(n *Node, rd *reader, l *mailbox.Letter) {
	body, _, err := wire.OpenLetter(l.Raw, r.Chat)
	if err != nil {
		r.check.fail("%s writes a letter that cannot be read: %v", n.Name, err)
		return
	}
	for _, f := range []*wire.Frame{{Kind: &wire.Frame_Have{Have: body.GetHave()}}, {Kind: &wire.Frame_Events{Events: &wire.Events{Events: body.GetEvents()}}}} {
		r.check.checkFrame(n, session.Outgoing{To: n.ID, Frame: f})
		if r.watch != nil {
			r.watch(n, session.Outgoing{To: n.ID, Frame: f})
		}
	}
	r.keepsOut(n, l.Secret, body)
	report, one := (*mailbox.Writer).Failed, stored{l.Secret, l.Raw, body, n, n.clock().Wall}
	if r.offerAnnexes(n, l.Annexes) && !r.down && !r.happens() {
		report = (*mailbox.Writer).Posted
		for _, e := range body.GetEvents() {
			r.check.screens.mailed[wire.GuessID(e.GetBody())] = true
		}
		switch {
		case n == r.unreadable || r.happens():
		case r.happens():
			r.At(r.rand.Int64N(day), func() { r.store(one) })
		default:
			r.store(one)
		}
	}
	if r.happens() && len(r.letters) > 0 {
		r.store(r.letters[r.rand.IntN(len(r.letters))])
	}
	r.trace(n, "posts", fmt.Sprintf("%d events, %d entries from %d, head %d, resend %t, resent %d, ask %t, enclosures %d, voter %v", len(body.GetEvents()), len(body.GetOrder().GetEntries()),
		body.GetOrder().GetFrom(), body.GetHave().GetHead().GetIndex(), body.GetResend() != 0, len(body.GetResent()), body.GetAsk() != nil, len(body.GetEnclosures()), voterOf(body)))
	r.later(n, rd, func(m *mailbox.Mailbox) { rd.busy = false; report(m.Writer(), l) })
}

// voterOf describes the Raft state in a letter.
func voterOf(body *wire.LetterBody) string {
	s := body.GetCouncil().GetState()
	return fmt.Sprintf("%v in term %d, log %d/%d, round %d, %d bytes appended", s.GetRole(), s.GetTerm(), s.GetLastTerm(), s.GetLastIndex(), s.GetRounds(), len(body.GetCouncil().GetAppend()))
}

// keepsOut checks that a removed device cannot open a letter with what was written after the next secret had settled (C4).
// Planted bugs write none, so a minute with a host stands for that.
func (r *relay) keepsOut(n *Node, secret demes.Hash, body *wire.LetterBody) {
	for _, removal := range r.check.removals {
		for _, raw := range slices.Concat(body.GetEvents(), appendedEvents(body)) {
			e, _ := wire.ReadEvent(raw)
			if slices.Contains(r.check.texts[e.ID], longAfterRemoval) && r.known[removal.of][secret] {
				r.check.broke(C4, "%s posts %s/%d under a secret that %s knows", n.Name, r.node(e.ID.Device).Name, e.ID.Seq, removal.of.Name)
			}
		}
	}
}

// appendedEvents returns the events in a leader's append.
func appendedEvents(body *wire.LetterBody) (events []*wire.Event) {
	message := &pb.Message{}
	_ = wire.Unmarshal(body.GetCouncil().GetAppend(), message)
	for _, e := range message.GetEntries() {
		entry := &wire.Entry{}
		if e.GetType() == pb.EntryNormal && wire.Unmarshal(e.GetData(), entry) == nil && entry.GetEvent() != nil {
			events = append(events, entry.GetEvent())
		}
	}
	return events
}

const longAfterRemoval = "long after the removal"

func (r *relay) store(one stored) {
	r.letters = append(r.letters, one)
	r.tellAll()
}

func (r *relay) tellAll() {
	for _, n := range r.Nodes {
		if rd := r.readers[n]; rd != nil && n.up && rd.chat == n.chat {
			r.fetch(n, rd)
		}
	}
}

func (r *relay) setDown(down bool) {
	if down != r.down {
		r.down = down
		r.tellAll()
	}
}

func (r *relay) forget() {
	for i := range r.letters {
		r.letters[i].raw = nil
	}
}

// misbehave lets the relay go down, come back or lose everything.
func (r *relay) misbehave() {
	r.setDown(r.happens())
	if rarely := r.happens(); rarely && r.happens() {
		r.forget()
	}
}

// delivered checks that a device which has read a faultless relay has the messages that it holds, and can read them (P5).
// Newcomers and members whose lines differ are left out.
func (r *relay) delivered(n *Node) {
	state := n.chat.Facts().State()
	if r.faults > 0 || n.guest || n.keeper || r.unused[n] || len(r.check.removals) > 0 || slices.ContainsFunc(r.Nodes, func(m *Node) bool { return m.guest }) {
		return
	}
	for _, l := range r.letters {
		for _, raw := range l.body.GetEvents() {
			id := wire.GuessID(raw.GetBody())
			if seq, _ := n.chat.Facts().Pending().End(state, id.Device); seq < id.Seq && n.clock().Wall-l.at > 5_000 && len(n.chat.Facts().Lines().Known) == 0 {
				r.check.broke(P5, "%s lacks %s/%d, which %s has posted\n%s", n.Name, r.node(id.Device).Name, id.Seq, l.from.Name, r.Describe())
			}
		}
	}
}
