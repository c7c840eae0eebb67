package sim

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// sometimes are states that the worlds of TestSeeds together must reach: what is
// never reached is never tested.
var sometimes = []string{
	"the chat continued", "a line left for another", "back in the first line", "another council", "entries unsettled",
	"a majority lost for good", "the lost came back", "entered again",
	"a crash after a vote", "a crash of who speaks of lines", "a crash in a hand-over", "a crash at the begin of a line",
	"a member removed", "a member removed during a split", "a member left", "a commit void", "a member renamed", "a late member",
	"a clock that jumped", "provisional", "everybody restarted",
	"a member returned", "come back by an external commit", "a race for an epoch lost", "a commit unsettled",
	"contents revealed by a peer", "keys refreshed", "an old copy", "a frame of a liar",
	"a timer on a device that is out", "expired before it settled", "a host fell asleep", "a sleeper hosts",
	"sparse: written with a host", "sparse: written to members without a host", "sparse: written to a keeper", "sparse: written to nobody",
	"sparse: a role changed", "sparse: a member removed", "sparse: a guest waits", "sparse: settled by mail", "sparse: settled in turns",
	"sparse: a guest joined by mail",
}

// rare is what a seed's world does beside the common faults, and how often.
type rare struct {
	odds  map[string]float64 // per step
	crash float64            // of a device that has just voted, or told others of lines
	trap  bool               // crash who has just entered a line
	seen  map[string]int
	keys  int
	keyed keyTraces
}

var rarities = []string{"remove", "rename", "invites", "pause", "clock", "absence", "sides", "restart"}

// drawRare has about half of the rare faults happen in a world, each at a rate of
// its own.
func (w *World) drawRare(seen map[string]int) *rare {
	r := &rare{odds: map[string]float64{}, seen: seen, keyed: keyTraces{commits: map[*Node][]uint64{}}}
	for _, what := range rarities {
		if w.Rand.IntN(2) == 0 {
			r.odds[what] = 0.06 * w.Rand.Float64()
		}
	}
	for _, what := range keyRarities {
		if w.Rand.IntN(2) == 0 {
			r.odds[what] = 0.1 * w.Rand.Float64()
		}
	}
	if w.Rand.IntN(3) == 0 {
		r.crash = 0.3 * w.Rand.Float64()
	}
	r.trap = w.Rand.IntN(2) == 0
	w.watch = func(n *Node, f session.Outgoing) { r.sent(w, n, f.Frame) }
	w.onDurable = func(n *Node, b *journal.Batch) { r.kept(w, n, b) }
	return r
}

func (r *rare) mark(what string) {
	if r.seen != nil {
		r.seen[what]++
	}
}

// sent crashes who has just said something that it must remember: at once, so that
// what was sent arrives from the dead, or a little later.
func (r *rare) sent(w *World, n *Node, f *wire.Frame) {
	r.keysSent(f)
	what := ""
	switch kind := f.GetKind().(type) {
	case *wire.Frame_Raft:
		if m := kind.Raft.GetMessage(); len(m) > 1 && m[0] == 8 && m[1] == 6 { // MsgVoteResp
			what = "a crash after a vote"
		}
	case *wire.Frame_Lines, *wire.Frame_ContinueAsk:
		what = "a crash of who speaks of lines"
	case *wire.Frame_Handover:
		what = "a crash in a hand-over"
	}
	odds := r.crash
	if what == "a crash in a hand-over" {
		odds = 1 // only a sole voter sends this frame, in a few of a hundred worlds
	}
	if what == "" || odds == 0 || w.Rand.Float64() >= odds {
		return
	}
	r.crashSoon(w, n, what, w.Rand.Int64N(4))
}

func (r *rare) crashSoon(w *World, n *Node, what string, wait int64) {
	life := n.life
	w.At(wait, func() {
		if n.up && n.life == life && w.watch != nil { // the faults may have ended meanwhile
			r.mark(what)
			n.Crash()
		}
	})
}

// kept looks at what has just become durable.
func (r *rare) kept(w *World, n *Node, b *journal.Batch) {
	r.keysKept(n, b)
	if b.Unsettle != nil {
		r.mark("entries unsettled")
	}
	for _, s := range b.Settled {
		if s.Event == nil {
			continue
		}
		switch s.Event.Kind {
		case demes.KindCommit:
			if s.Void != "" {
				r.mark("a commit void")
			}
		case demes.KindLeave:
			r.mark("a member left")
		case demes.KindProfile:
			r.mark("a member renamed")
		}
	}
	moved := slices.ContainsFunc(b.Put, func(v journal.Put) bool { return v.Key.String() == "left" })
	if moved && r.trap && w.Rand.IntN(3) == 0 {
		r.crashSoon(w, n, "a crash at the begin of a line", 0)
	}
}

// look notes what the world has come to.
func (r *rare) look(w *World, before map[*Node]*ledger.State) {
	for _, n := range w.Up() {
		if n.chat.Facts().Mode() == demes.ModeProvisional {
			r.mark("provisional")
		}
		f, old := n.chat.Facts().State(), before[n]
		switch {
		case old == nil:
		case f.Head.Line == old.Head.Line:
			if !slices.Equal(f.Council, old.Council) {
				r.mark("another council")
			}
		case f.Head.Line == 0:
			r.mark("back in the first line")
		case old.Head.Line == 0:
			r.mark("the chat continued")
		default:
			r.mark("a line left for another")
		}
		before[n] = &ledger.State{Head: f.Head, Council: slices.Clone(f.Council)}
	}
}

// happen lets the rare faults of this world happen.
func (r *rare) happen(w *World, step int) error {
	for _, what := range slices.Concat(rarities, keyRarities) {
		if w.Rand.Float64() >= r.odds[what] {
			continue
		}
		if err := r.one(w, what, step); err != nil {
			return err
		}
	}
	return nil
}

// remove has the founder remove a node, if enough are left.
func (r *rare) remove(w *World, n *Node, what string) {
	founder := w.Nodes[0]
	if n == founder || !founder.up || founder.chat == nil || w.leavers >= len(w.Nodes)/3 || !w.othersStay(n) {
		return
	}
	founder.input(func() {
		if founder.chat.Facts().State().Members[n.ID] != nil && founder.Remove(n) == nil {
			w.leavers++
			r.mark(what)
		}
	})
}

func (r *rare) one(w *World, what string, step int) error {
	n := w.Nodes[w.Rand.IntN(len(w.Nodes))]
	switch what {
	case "remove":
		r.remove(w, n, "a member removed")
	case "rename":
		if n.up && n.chat != nil {
			n.input(func() { _ = n.chat.At(n.clock()).Outbox().Rename(fmt.Sprint(n.Name, " ", step), nil) })
		}
	case "invites":
		if n.up && n.chat != nil {
			n.input(func() {
				for range 1 + w.Rand.IntN(8) {
					r.keys++
					public := key(w.Seed, 5000+r.keys).Public().(ed25519.PublicKey)
					_, _ = n.chat.At(n.clock()).Outbox().Invite(public, 1+uint32(w.Rand.IntN(3)), 1+w.Rand.Int64N(100_000))
					_ = n.chat.At(n.clock()).Metadata().SetHistory(w.Rand.IntN(2) == 0)
				}
			})
		}
	case "pause":
		if n.up && n.chat != nil {
			line := n.chat.Facts().State().Head.Line
			n.Pause()
			w.Run(15_000 + w.Rand.Int64N(40_000))
			for _, other := range w.Up() {
				if other.chat.Facts().State().Head.Line != line && n.chat != nil && n.chat.Facts().State().Head.Line == line {
					r.mark("a pause across lines")
					break
				}
			}
			n.Resume()
		}
	case "clock":
		r.mark("a clock that jumped")
		for _, other := range w.Nodes { // one clock is wrong at a time: most are right
			other.skew = 0
		}
		n.skew = []int64{-300 * day, -3_600_000, 3_600_000, 300 * day}[w.Rand.IntN(4)]
	case "absence": // who orders the chat is away for longer than the others wait
		if host := w.Host(); host != nil {
			host.Crash()
			w.Run(66_000 + w.Rand.Int64N(20_000))
			return host.Start()
		}
	case "sides": // the chat falls apart, and in both parts somebody goes on
		side := w.Rand.Perm(len(w.Nodes))[:1+w.Rand.IntN(len(w.Nodes)-1)]
		w.Partition(side...)
		w.Run(5_000)
		n.continueWithoutLost()
		w.Nodes[side[0]].continueWithoutLost()
		if w.Rand.IntN(2) == 0 {
			w.skip(ledger.RefreshGap + 1) // so that both sides mean to renew keys
		}
		for i := range 8 {
			if i == 4 && r.odds["remove"] > 0 {
				r.remove(w, n, "a member removed during a split")
			}
			_ = n.Say("on one side")
			_ = w.Nodes[side[0]].Say("on the other side")
			w.Run(w.Rand.Int64N(20_000))
		}
		w.Partition()
	case "restart": // everybody at once, in the middle of what is under way
		r.mark("everybody restarted")
		for _, other := range w.Nodes {
			other.Crash()
		}
		for _, other := range w.Nodes {
			if err := other.Start(); err != nil {
				return err
			}
		}
	default:
		return r.keyFault(w, what, n)
	}
	return nil
}
