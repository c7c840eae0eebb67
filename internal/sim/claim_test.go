package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestAClaimAloneMakesNobodyHost: while most of the council is away, a member
// without a vote says that it hosts, and tells an order of its own.
func TestAClaimAloneMakesNobodyHost(t *testing.T) {
	onlyLong(t)
	w := live(t, 51, 4, lan)
	w.Run(10_000)
	_ = w.Nodes[0].Say("all is well")
	settle(t, w, 10_000)
	w.Run(5_000)
	var voters []*Node
	var liar *Node
	for _, n := range w.Nodes {
		if slices.Contains(w.Nodes[0].chat.Facts().State().Council, n.ID) {
			voters = append(voters, n)
		} else {
			liar = n
		}
	}
	v := turnBad(liar)
	voters[0].Crash()
	voters[1].Crash()
	w.Run(5_000)
	victim := voters[2]
	before, order := victim.chat.Facts().State().Head, v.order(victim, v.made(3))
	for range 2_000 {
		v.claim(victim, v.fold.Term+5)
		v.say(victim, order)
		w.Run(5)
	}
	if now := victim.chat.Facts().State().Head; now != before {
		t.Errorf("%s settled %s by the word of one member", victim.Name, now)
	}
}

// TestWhoWasAloneWithALiarFindsBack: a voter that meets nobody but another, which
// lies, settles what that one tells after a while. Once it meets the others it has
// their order again.
func TestWhoWasAloneWithALiarFindsBack(t *testing.T) {
	longtest.Only(t)
	for seed := range worlds(10) { // in half of them, the lie is as long as what the others settle before it is back
		t.Run(fmt.Sprint("seed ", 53+seed), func(t *testing.T) { aloneWithALiar(t, 53+seed) })
	}
}

func aloneWithALiar(t *testing.T, seed uint64) {
	w := live(t, seed, 5, lan)
	w.Run(10_000)
	_ = w.Nodes[0].Say("all is well")
	settle(t, w, 10_000)
	w.Run(5_000)
	var voters []*Node
	for _, n := range w.Nodes {
		if slices.Contains(w.Nodes[0].chat.Facts().State().Council, n.ID) {
			voters = append(voters, n)
		}
	}
	liar, victim := voters[0], voters[1]
	v := turnBad(liar)
	w.check.lied = true
	honest := others(w, liar)
	for _, n := range honest {
		if n != victim {
			n.Crash()
		}
	}
	w.Run(9_000)
	before, order := victim.chat.Facts().State().Head, v.order(victim, v.made(3))
	for range 2_000 {
		v.claim(victim, v.fold.Term+5)
		v.say(victim, order)
		w.Run(5)
	}
	if victim.chat.Facts().State().Head == before {
		t.Fatal("the liar told nothing: this shows nothing")
	}
	for _, n := range honest {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	together := func() bool {
		for _, n := range honest {
			if n.chat.Facts().State().Head != honest[0].chat.Facts().State().Head || n.chat.Facts().Mode() != "settled" {
				return false
			}
		}
		return true
	}
	w.Trace = &strings.Builder{}
	w.Run(5_000)
	_ = honest[len(honest)-1].Say("we are back")
	w.Run(2_000)
	if !w.Until(60_000, together) || w.Err() != nil {
		t.Log(w.Trace.String()[max(0, len(w.Trace.String())-2500):])
		t.Fatalf("%s has another order still\n%s%v", victim.Name, w.Describe(), w.Err())
	}
}

// TestWhoAloneConvictsAHostFindsBack: one voter takes the host for a liar, and continues alone.
// The others elect this host again, so the voter returns to them.
func TestWhoAloneConvictsAHostFindsBack(t *testing.T) {
	w := live(t, 54, 4, lan)
	settleQuiet(t, w)
	host := w.Host()
	rest := others(w, host)
	judge, witness := rest[0], rest[1]
	// The judge hears of another order, and the host's signature under the true one does not arrive.
	w.check.lied = true
	w.tamper = func(from *Node, f session.Outgoing) bool {
		if from != host || f.To != judge.ID {
			return false
		}
		if status := f.Frame.GetStatus(); status != nil {
			status.Head = nil
		}
		return true
	}
	_ = witness.Say("is it ten?")
	settle(t, w, 10_000)
	told := witness.chat.Links().Beat()
	told.Head = wire.PutHead(judge.chat.Facts().State().Head)
	told.Head.Hash = make([]byte, 32)
	judge.input(func() { judge.chat.Links().HandleBeat(judge.clock(), witness.ID, wire.SlowBeat, told) })
	alone := func() bool { return judge.chat.Facts().State().Head.Line != 0 && judge.chat.Hosts().Raft().IsHost() }
	if !w.Until(30_000, alone) || len(judge.chat.Hosts().Lies()) == 0 {
		t.Fatalf("%s has not convicted the host: this shows nothing\n%s", judge.Name, w.Describe())
	}
	w.Partition(judge.index)
	for _, turn := range [][2]*Node{{host, witness}, {witness, host}} {
		from, to := turn[0], turn[1]
		from.input(func() { _ = from.chat.At(from.clock()).Hosting().Handover(&to.ID) })
		if !w.Until(20_000, func() bool { return to.chat.Hosts().Raft().IsHost() }) {
			t.Fatalf("%s does not host\n%s", to.Name, w.Describe())
		}
		w.Run(3_000)
	}
	w.tamper = nil
	w.Partition()
	settle(t, w, 60_000)
	if len(judge.chat.Hosts().Lies()) != 0 || judge.chat.Facts().State().Head.Line != 0 {
		t.Errorf("%s is not back\n%s", judge.Name, w.Describe())
	}
}
