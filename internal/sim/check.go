package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// checker verifies the promises (the protocol's invariants) at every step.
type checker struct {
	world    *World
	err      error
	failedAt int64 // when err was set

	states  map[demes.Head]demes.Hash        // S9: head → state
	heads   map[*Node]demes.Head             // S8: the highest head shown by each node
	named   map[*Node]demes.Head             // S8: the highest head that each node has told others of
	own     map[*Node]map[demes.EventID]bool // S6: said and not seen settled
	stored  map[*Node]map[demes.EventID]bool // S6: those of own that the disk has held since the node started
	held    map[demes.EventID]map[*Node]bool // S2: who has ever held it durably; true: as settled
	checked map[*Node]uint64                 // audited up to this index
	keys    map[string]string                // B5: public state of the group → authenticator
	texts   map[demes.EventID][]string       // B2: what was said; by a device and its copies
	title   string                           // with which the chat was founded
	signed  signatures                       // S11
	lied    bool                             // a voter may get two orders signed: see orders.go
	misled  map[*Node]bool                   // nodes to which a host told a false entry or head: they fetch the last term again

	takenBack map[holding]bool // S2: those of held that a power cut has taken from the disk

	orders   orders      // S1, S8, S10
	changes  keptChanges // S13
	removals []*removal  // C4: that users have asked for
	expiry   expiry      // C5
	screens  signs       // P1 to P5
}

func (c *checker) init(w *World) {
	*c = checker{
		world: w, orders: newOrders(), changes: keptChanges{}, states: map[demes.Head]demes.Hash{},
		heads: map[*Node]demes.Head{}, named: map[*Node]demes.Head{}, own: map[*Node]map[demes.EventID]bool{}, held: map[demes.EventID]map[*Node]bool{},
		checked: map[*Node]uint64{}, keys: map[string]string{}, texts: map[demes.EventID][]string{},
		signed: newSignatures(), misled: map[*Node]bool{}, stored: map[*Node]map[demes.EventID]bool{}, takenBack: map[holding]bool{},
	}
}

// recordSent records a message that a node's user has sent. It may leave the outbox only when it is seen settled
// (S6).
func (c *checker) recordSent(n *Node, id demes.EventID, text string) {
	c.texts[id] = append(c.texts[id], text)
	c.recordTimer(n, id, text)
	for _, r := range c.removals {
		byRemover := n == r.by && r.settled
		r.secrets[id] = byRemover || n != r.of && r.isSettledBy(n)
	}
	if c.own[n] == nil {
		c.own[n] = map[demes.EventID]bool{}
	}
	c.own[n][id] = true
}

// checkBatch runs all checks on a batch that has become durable on a node.
func (c *checker) checkBatch(n *Node, b *journal.Batch) {
	if c.world.onDurable != nil {
		c.world.onDurable(n, b)
	}
	for _, e := range b.Events {
		c.recordHeld(n, e.ID, false)
	}
	c.allowRewrites(n, b)
	c.recordChanges(n, b)
	c.checkSignatures(n, b.Events)
	for _, s := range b.Settled {
		c.checkOneOrder(n, s)
		if s.Event != nil {
			c.checkSettledOnce(n, s)
			c.recordHeld(n, s.Event.ID, true)
			delete(c.own[n], s.Event.ID)
			n.world.trace(n, "settles", fmt.Sprintf("%d:%d %s of %s/%d%s", s.Line, s.Index, s.Event.Kind, n.world.node(s.Event.ID.Device).Name, s.Event.ID.Seq, void(s.Void)))
		} else {
			n.world.trace(n, "settles", fmt.Sprintf("%d:%d record, term %d", s.Line, s.Index, s.Term))
		}
	}
	if b.Unsettle != nil {
		n.world.trace(n, "unsettles", fmt.Sprint("back to ", *b.Unsettle))
		c.checked[n] = 0
	}
	c.screens.screen(n).changed = true
	c.checkOwnRetained(n)
	c.recordShown(n, b)
	c.checkRemovedStayOut(n, b)
	c.audit(n)
}

// checkSettledOnce checks that a node has not settled an entry's event at another index (S3).
func (c *checker) checkSettledOnce(n *Node, s journal.Entry) {
	if first, _, _ := n.disk.Event(n.disk.Chat, s.Event.ID); first.Index != 0 && first.Index != s.Index {
		c.broke(S3, "%s settles %s/%d at %d and again at %d", n.Name, c.world.node(s.Event.ID.Device).Name, s.Event.ID.Seq, first.Index, s.Index)
	}
}

// checkOwnRetained checks that a member's disk drops no message of its user that it has not seen settled (S6).
func (c *checker) checkOwnRetained(n *Node) {
	stored := map[demes.EventID]bool{}
	for id := range c.own[n] {
		stored[id] = n.stores(id)
		dropped := c.stored[n][id] && !stored[id]
		if dropped && n.chat != nil && n.isMember(n.chat) {
			c.broke(S6, "%s drops its message %d from its disk, and has not seen it settled", n.Name, id.Seq)
		}
	}
	c.stored[n] = stored
}

// stores reports whether a node's disk has an event of its own, signed or not.
func (n *Node) stores(id demes.EventID) bool {
	_, waits := n.disk.Outbox[id.Seq]
	return waits || n.disk.Has(id)
}

// isMember reports whether a node is a member by the state of its chat.
func (n *Node) isMember(of *chat.Chat) bool {
	m := of.Facts().State().Members[n.ID]
	return m != nil && !m.Leaving
}

// checkSurvival checks, after a power cut of all, that every event that was settled is still on a disk (S2).
func (c *checker) checkSurvival() {
	for id, by := range c.held {
		onDisk := slices.ContainsFunc(c.world.Nodes, func(n *Node) bool { return n.disk.Has(id) })
		if !onDisk && slices.Contains(slices.Collect(maps.Values(by)), true) {
			c.broke(S2, "%s/%d was settled, and no disk has it after the power cut", c.world.node(id.Device).Name, id.Seq)
		}
	}
}

// recordHeld records that a node has an event on its disk, and whether as settled, for the durability check (S2).
func (c *checker) recordHeld(n *Node, id demes.EventID, settled bool) {
	if c.held[id] == nil {
		c.held[id] = map[*Node]bool{}
	}
	c.held[id][n] = c.held[id][n] || settled
	delete(c.takenBack, holding{n, id})
}

// holding is an event on the disk of a node.
type holding struct {
	node  *Node
	event demes.EventID
}

// recordTakenBack records which events a power cut has taken from a node's disk (S12).
func (c *checker) recordTakenBack(n *Node) {
	for id, by := range c.held {
		if _, had := by[n]; had && !n.disk.Has(id) {
			c.takenBack[holding{n, id}] = true
		}
	}
}

// survivesOnlyOnLost reports whether power cuts have taken an event from every member that had it, while it has
// survived on the disk of a device that is no member any more.
func (c *checker) survivesOnlyOnLost(members []*Node, id demes.EventID) bool {
	for _, m := range members {
		if _, had := c.held[id][m]; had && !c.takenBack[holding{m, id}] {
			return false
		}
	}
	return slices.ContainsFunc(c.world.Nodes, func(n *Node) bool { return !slices.Contains(members, n) && n.disk.Has(id) })
}

func void(reason string) string {
	if reason == "" {
		return ""
	}
	return " void: " + reason
}

// audit checks the node's whole settled log: each author's
// events in order without a gap (S4), nothing before what its author had been
// shown (S5), positions without a gap.
func (c *checker) audit(n *Node) {
	if len(n.disk.Entries)%16 != 0 { // the log is walked now and then, and at the end
		return
	}
	c.auditAll(n)
}

func (c *checker) auditAll(n *Node) {
	seen := map[demes.DeviceID]uint64{}
	left := map[demes.DeviceID]bool{} // what they write afterwards never counts
	position, whole := uint64(0), true
	for i, s := range n.disk.Entries {
		startsLate := i == 0 && s.Index != 1
		followsGap := i > 0 && s.Index != n.disk.Entries[i-1].Index+1
		if startsLate || followsGap {
			cameInThere := s.Index == n.entered.Index+1 || slices.Contains(n.enteredBefore, s.Index-1)
			if i > 0 && !cameInThere {
				c.broke(S4, "the log of %s has a gap at %d", n.Name, s.Index)
			}
			position, whole = 0, false
			clear(seen)
		}
		if s.Position != 0 {
			if position != 0 && s.Position != position+1 {
				c.fail("positions of %s jump from %d to %d", n.Name, position, s.Position)
			}
			position = s.Position
		}
		if s.Event == nil {
			continue
		}
		id := s.Event.ID
		if last, any := seen[id.Device]; any && id.Seq != last+1 {
			c.broke(S4, "%s settled %s/%d after %d", n.Name, c.world.node(id.Device).Name, id.Seq, last)
		}
		seen[id.Device] = id.Seq
		left[id.Device] = left[id.Device] || s.Event.Kind == demes.KindLeave || s.Void == ledger.VoidFork
		for _, m := range s.Event.After {
			_, was := n.chat.Facts().State().Gone[m.Device]
			author := n.chat.Facts().State().Members[m.Device]
			neverJoined := author == nil && !was
			joinedLater := author != nil && author.SinceIndex > s.Index
			if neverJoined || joinedLater {
				continue // it joined in another line, and was no member of this one yet
			}
			departed := left[m.Device] || c.world.removed[m.Device]
			if whole && seen[m.Device] < m.Seq && !departed {
				c.broke(S5, "%s consumed %s/%d before %s/%d", n.Name, c.world.node(id.Device).Name, id.Seq, c.world.node(m.Device).Name, m.Seq)
			}
		}
	}
}

// checkTurn checks a node's head, state, keys and views at the end of a turn.
func (c *checker) checkTurn(n *Node) {
	f := n.chat.Facts().State()
	last := c.heads[n]
	c.checkHeadKept(n, last)
	if f.Head != last {
		state := f.Hash()
		if n.keeper { // it has all but the title
			whole := f.Wire()
			whole.Title, whole.Slot = c.title, 0 // as in State.Hash
			state = demes.Sum(wire.Marshal(whole))
		} else if c.title == "" {
			c.title = f.Title
		}
		if have, was := c.states[f.Head]; was && have != state && !c.misled[n] {
			c.broke(S9, "the state of %s at %s is not that of another", n.Name, f.Head)
		}
		if !c.misled[n] {
			c.states[f.Head] = state
		}
	}
	c.heads[n] = f.Head
	c.checkKeys(n)
	c.checkChangesKept(n)
	c.checkStillShown(n)
	c.checkSigns(n)
}

// checkKeys checks that keys change in one way: all who are in an epoch have the
// same, and none is ever left for another of its number (B5).
func (c *checker) checkKeys(n *Node) {
	epoch, secret := n.chat.Keys().Authenticator()
	if secret == nil || epoch != n.chat.Facts().State().Epoch {
		return
	}
	group := string(n.chat.Facts().State().GroupState())
	if have, was := c.keys[group]; was && have != string(secret) {
		c.broke(B5, "%s has other keys in epoch %d than another", n.Name, epoch)
	}
	c.keys[group] = string(secret)
}

// unread is the first settled message that a node cannot show as it was said;
// empty when it can show all (B2).
func (c *checker) unread(n *Node) string {
	for _, s := range n.disk.Entries {
		if s.Position == 0 {
			continue
		}
		view := n.shows(s.Event.ID)
		want, said := c.texts[s.Event.ID]
		expired := c.expiry.used && view.Deleted && view.ExpiresAt != nil
		if !said || slices.Contains(want, view.Text) || expired {
			continue
		}
		name := fmt.Sprintf("%s/%d at %d", c.world.node(s.Event.ID.Device).Name, s.Event.ID.Seq, s.Index)
		if view.Text != "" {
			c.broke(B2, "%s shows %s as %q, not one of %q", n.Name, name, view.Text, want)
		}
		whileOut := n.isMember(n.chat) && s.Index < n.chat.Facts().State().MayReadFrom(n.ID) // it may have settled that as it left
		if whileOut || !c.readable(s.Event.ID) {
			continue
		}
		return name
	}
	return ""
}

// readable reports whether a member can still supply what an event says: it has the text in its log.
// If the author has gone before anybody could read it, nobody can.
func (c *checker) readable(id demes.EventID) bool {
	return slices.ContainsFunc(c.world.members(), func(n *Node) bool {
		entry, _, _ := n.disk.Event(n.chat.Facts().ChatID(), id)
		return entry.Index != 0 && n.shows(id).Text != ""
	})
}

// shows is an event as the node shows it to its user.
func (n *Node) shows(id demes.EventID) demes.MessageView {
	entry, _, _ := n.disk.Event(n.chat.Facts().ChatID(), id)
	return n.chat.Views().Message(entry)
}

// checkRestart checks that a restart remembers everything that the device has signed, and all that
// waits to be signed (S6). Who was removed signs nothing before it comes in again, and reads it then.
func (c *checker) checkRestart(n *Node, opened *chat.Chat) {
	if !n.isMember(opened) {
		return
	}
	saved := n.disk.Load() // anew: the chat may have changed what it was given
	last, _ := opened.Facts().Pending().End(opened.Facts().State(), n.ID)
	for _, e := range saved.Tail {
		if e.ID.Device == n.ID && e.ID.Seq > last {
			c.broke(S6, "%s forgot its event %d at a restart; the last one that it remembers is %d", n.Name, e.ID.Seq, last)
		}
	}
	if len(opened.Outbox().Unsigned()) < len(saved.Outbox) {
		c.broke(S6, "%s remembers %d of the %d events in its outbox at a restart", n.Name, len(opened.Outbox().Unsigned()), len(saved.Outbox))
	}
}

// recordCrash drops the expectations about a crashed node's messages and removals that it had not stored yet.
func (c *checker) recordCrash(n *Node) {
	delete(c.stored, n)
	c.changes.of(n).stopped()
	c.screens.stopped(n, false)
	c.removals = slices.DeleteFunc(c.removals, func(r *removal) bool { return r.by == n && !r.stored })
	maps.DeleteFunc(c.own[n], func(id demes.EventID, _ bool) bool { return !n.stores(id) })
}

// furthest is who has the newest log of the line in which most running nodes are.
func (w *World) furthest() (far *Node) {
	in, up := map[uint64]int{}, w.Up()
	for _, n := range up {
		in[n.chat.Facts().State().Head.Line]++
	}
	var head demes.Head
	for _, n := range up {
		f := n.chat.Facts().State()
		inLargerLine := in[f.Head.Line] > in[head.Line]
		isAhead := in[f.Head.Line] == in[head.Line] && f.Head.Index > head.Index
		if far == nil || inLargerLine || isAhead {
			far, head = n, f.Head
		}
	}
	return far
}

// members are the running nodes that are members by the furthest log: one that
// left while it was away is not told.
func (w *World) members() (out []*Node) {
	far := w.furthest()
	for _, n := range w.Up() {
		if m := far.chat.Facts().State().Members[n.ID]; m != nil && !m.Leaving && !far.divergesFrom(n) {
			out = append(out, n)
		}
	}
	return out
}

// divergesFrom reports whether other was admitted at a log position that n's log lacks: in a line (log branch)
// that n has left, or was never in. Then other has to be invited again. Entries before a gap are ignored: they may
// be the order of a host that lied.
func (n *Node) divergesFrom(other *Node) bool {
	at := other.entered
	if at == n.entered {
		return false
	}
	i, here := slices.BinarySearchFunc(n.disk.Entries, at.Index, func(s journal.Entry, index uint64) int { return cmp.Compare(s.Index, index) })
	rest := n.disk.Entries[i:]
	return here && rest[0].Hash != at.Hash && rest[len(rest)-1].Index == at.Index+uint64(len(rest)-1)
}

// Settled reports whether everything that anybody said is settled everywhere,
// with equal heads.
func (w *World) Settled() bool {
	up := w.members()
	for _, n := range up {
		if n.writing != nil || n.chat.Facts().State().Head != up[0].chat.Facts().State().Head {
			return false
		}
		if len(w.check.own[n]) > 0 || len(n.chat.Views().Unsettled()) > 0 {
			return false
		}
	}
	if len(up) == 0 || w.Host() == nil {
		return false
	}
	for _, n := range up {
		if n.chat.View().Keys.State != demes.KeysGood || w.check.unread(n) != "" {
			return false
		}
	}
	return true
}

// Final runs the checks that need an idle world: the logs are whole, all members have every event that any member
// has ever settled, and some member has every event that any has ever held (S2).
func (w *World) Final() error {
	members := w.members()
	if len(members) == 0 {
		return w.check.err
	}
	for _, n := range members {
		w.check.auditAll(n)
	}
	w.check.checkRemovalsDone(members)
	w.check.checkChanges(members)
	for id, by := range w.check.held {
		author, settled, held := w.node(id.Device), false, false
		for _, m := range members {
			as, has := by[m]
			settled, held = settled || as, held || has
		}
		if !held || w.removed[id.Device] || members[0].divergesFrom(author) {
			continue // what was not settled of who is removed is forgotten
		}
		if buildsOnTheLost(members, id, map[demes.EventID]bool{}) || w.check.survivesOnlyOnLost(members, id) {
			continue
		}
		lacks := func(n *Node) bool { return !n.disk.Has(id) }
		whole := func(n *Node) bool {
			have := n.disk.Entries
			return len(have) > 0 && have[len(have)-1].Index == uint64(len(have))
		}
		if at := slices.IndexFunc(members, func(n *Node) bool { return whole(n) && lacks(n) }); settled && at >= 0 {
			w.check.broke(S2, "%s lacks %s/%d, which a member had settled", members[at].Name, author.Name, id.Seq)
		}
		if slices.Contains(members, author) && !slices.ContainsFunc(members, func(n *Node) bool { return !lacks(n) }) {
			w.check.broke(S2, "nobody has %s/%d any more, which a member held", author.Name, id.Seq)
		}
	}
	return w.check.err
}

// buildsOnTheLost reports whether an event can never settle: it needs one that was lost with its author.
func buildsOnTheLost(members []*Node, id demes.EventID, seen map[demes.EventID]bool) bool {
	needs := []demes.EventID{{Device: id.Device, Seq: id.Seq - 1}}
	for _, n := range members {
		if entry, has, _ := n.disk.Event(n.disk.Chat, id); has {
			for _, m := range entry.Event.After {
				needs = append(needs, demes.EventID{Device: m.Device, Seq: m.Seq})
			}
		}
	}
	return slices.ContainsFunc(needs, func(need demes.EventID) bool {
		if author := members[0].chat.Facts().State().Members[need.Device]; author == nil || need.Seq <= author.LastSeq || seen[need] {
			return false
		}
		seen[need] = true
		return !slices.ContainsFunc(members, func(n *Node) bool { return n.disk.Has(need) }) || buildsOnTheLost(members, need, seen)
	})
}

// Describe says where everybody stands, for a failure message.
func (w *World) Describe() (out string) {
	for _, n := range w.Nodes {
		if !n.up || n.chat == nil {
			out += fmt.Sprintf("%s down\n", n.Name)
			continue
		}
		v := n.chat.View()
		host := "nobody"
		if v.Host != nil {
			host = v.Host.Name
		}
		epoch, _ := n.chat.Keys().Authenticator()
		out += fmt.Sprintf("%s %s %s head %s host %s term %d, %d unsettled, %d of its own not seen settled, keys %s of epoch %d in %d, unread %q, problem %v\n",
			n.Name, v.Phase, v.Mode, n.chat.Facts().State().Head, host, v.Term, len(n.chat.Views().Unsettled()), len(w.check.own[n]),
			v.Keys.State, epoch, v.Epoch, w.check.unread(n), v.Problem)
		if v.Apart != nil || len(v.CanContinue) > 0 {
			out += fmt.Sprintf("    its page: %+v, continue without %v\n", v.Apart, v.CanContinue)
		}
		if v.Host == nil {
			out += w.describePeers(n)
		}
	}
	return out
}

// describePeers says who votes, as a node knows it, and whom the others follow.
func (w *World) describePeers(n *Node) (out string) {
	for _, other := range w.Nodes {
		p := n.chat.Peers().All()[other.ID]
		votes, member := slices.Contains(n.chat.Facts().State().Council, other.ID), n.chat.Facts().State().Members[other.ID] != nil
		if !votes && !member {
			continue
		}
		out += fmt.Sprintf("    %s: member %t, votes %t", other.Name, member, votes)
		if p != nil && p.Connected() {
			follows := "nobody"
			if h := p.Hosting(); h != nil {
				follows = fmt.Sprintf("%s in line %d, term %d", w.node(wire.Device(h.GetHost())).Name, h.GetLine(), h.GetTerm())
			}
			out += fmt.Sprintf(", connected, in line %d, follows %s, lost its vote %t", p.Line(), follows, p.LostVote())
		}
		out += "\n"
	}
	return out
}
