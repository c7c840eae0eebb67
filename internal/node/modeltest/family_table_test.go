package modeltest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// The habits are assumptions.
var (
	prompt = manner{perDay: 3, answers: 0.9, after: 5 * time.Minute}
	slow   = manner{perDay: 1, answers: 0.6, after: 2 * time.Hour}
)

// TestMeasureFamilies prints the table of docs/benchmarks.md#a-family-of-phones. It is a benchmark, but only tests can
// have virtual time.
func TestMeasureFamilies(t *testing.T) {
	if os.Getenv("DEMES_MEASURE") == "" {
		t.Skip("a benchmark: DEMES_MEASURE=1 runs it")
	}
	first, last := uint64(0), uint64(9)
	if os.Getenv("DEMES_SEED")+os.Getenv("DEMES_SEEDS") != "" {
		first, last = seedRange(t, 0)
	}
	t.Run("visits", measureFirstVisits)
	t.Run("prompt", func(t *testing.T) { measureFirstMessages(t, "prompt", prompt, first, last) })
	t.Run("slow", func(t *testing.T) { measureFirstMessages(t, "slow", slow, first, last) })
	t.Run("steps", func(t *testing.T) { measureSilentSteps(t, first, last) })
	t.Run("laptop", measureJoinBesideLaptop)
	t.Run("bytes", measureIdleVisit)
	t.Run("words", measureReturnByWords)
}

// liveUntil lets people use their phones until a condition holds.
func (f *familyWorld) liveUntil(holds func() bool) {
	for end := time.Now().Add(month); !holds(); {
		p := f.awaitVisit()
		if p == nil || time.Now().After(end) {
			f.fatalf("it never comes to that")
		}
		f.visit(p, nil)
	}
}

func measureFirstVisits(t *testing.T) {
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		before := f.visits
		c := f.writeTo(cy, "", di)
		f.liveUntil(func() bool { return di.has(c.text) })
		read := f.visits - before
		f.liveUntil(func() bool { return c.answer != nil && cy.has(c.answer) })
		fmt.Printf("| visits until a first private message is read; until its answer is | %d; %d |\n", read, f.visits-before)
	})
}

// measureFirstMessages has each of six pairs begin a private chat at some time of day, and the author write there again a
// day later. A reader's delay is the same for both, so that the two medians differ only by what DeMes does.
func measureFirstMessages(t *testing.T, name string, habit manner, firstSeed, lastSeed uint64) {
	var first, later []float64
	for seed := firstSeed; seed <= lastSeed; seed++ {
		playFamily(t, seed, habit, func(f *familyWorld) {
			for i, author := range f.phones {
				for _, reader := range f.phones[i+1:] {
					var c *conversation
					hour, draws := time.Duration(8+f.IntN(13))*time.Hour, f.Uint64()
					first = append(first, f.hoursUntilRead(reader, hour, draws, func() *item { c = f.writeTo(author, "", reader); return c.text }))
					later = append(later, f.hoursUntilRead(reader, hour, draws, func() (text *item) {
						f.visit(author, func() { text = f.write(author.visitor, c.chat, 20) })
						return text
					}))
				}
			}
		})
	}
	slices.Sort(first)
	slices.Sort(later)
	fmt.Printf("| median hours until %s people read it; a later message; of %d each | %.2f; %.2f |\n", name, len(first), first[len(first)/2], later[len(later)/2])
}

// hoursUntilRead has a text written at an hour of the next day. From then on, the reader's choices follow from draws.
func (f *familyWorld) hoursUntilRead(reader *phone, hour time.Duration, draws uint64, write func() *item) float64 {
	at := time.Now().Truncate(day).Add(day + hour)
	f.liveUntil(func() bool { _, next := f.nextVisit(); return next.After(at) && len(f.pushed) == 0 })
	f.pass(max(0, time.Until(at)))
	f.takePushes()
	reader.reseed(draws)
	text := write()
	f.liveUntil(func() bool { return reader.has(text) })
	return reader.gotAt[text].Sub(text.writtenAt).Hours()
}

func measureSilentSteps(t *testing.T, first, last uint64) {
	silent := 0
	for seed := first; seed <= last; seed++ {
		for _, finding := range playFamily(t, seed, byPushOnly, (*familyWorld).liveByPushes) {
			if strings.HasPrefix(finding, string(ruleFinish)) {
				silent++
			}
		}
	}
	fmt.Printf("| steps that wait for a subscribed person who gets no push, in %d families | %d |\n", last-first+1, silent)
}

func measureJoinBesideLaptop(t *testing.T) {
	familyScene(t, func(f *familyWorld, ben, _, _, _ *phone) {
		f.browser = "Ben1 Ana1 Cy1 Di1 Ed1"
		f.open(ben.visitor)
		laptop := f.addDeviceByWords(ben.owner)
		guest := f.addVisitor(f.newPerson())
		join := func(d *device) time.Duration {
			link, _, err := ben.Invite(ctx, f.chat, 1, 0)
			f.must(err)
			began := time.Now()
			_, err = d.Join(ctx, link, "", "")
			f.must(err)
			for !d.isMember() && time.Since(began) < time.Minute {
				f.pass(time.Second / 10)
			}
			return time.Since(began)
		}
		join(laptop)
		f.pass(time.Minute)
		laptop.stop()
		fmt.Printf("| seconds until a guest is in, with the admin's phone open and the new laptop closed | %.1f |\n", join(guest.device).Seconds())
	})
}

// measureIdleVisit counts what a phone reads at the relay.
func measureIdleVisit(t *testing.T) {
	familyScene(t, func(f *familyWorld, ben, _, cy, _ *phone) {
		for range 2 {
			f.finish(f.beginJoin(ben))
		}
		for range 3 {
			for _, p := range f.phones {
				f.visit(p, nil)
			}
			f.pass(time.Hour)
		}
		before := cy.traffic.down.Load()
		f.visit(cy, nil)
		fmt.Printf("| KB that one of six phones reads from the mailbox at a visit with nothing new | %d |\n", (cy.traffic.down.Load()-before)/1000)
	})
}

// measureReturnByWords has a member without the vote lose her phone. Nobody looks without a push.
func measureReturnByWords(t *testing.T) {
	familyScene(t, func(f *familyWorld, _, _, _, di *phone) {
		p, _ := f.returnByWords(di, f.storeAccountFile(di))
		var visitors []string
		for !p.hasJoined(f.chat) {
			next := f.awaitVisit()
			if next == nil {
				f.fatalf("nobody gets a push")
			}
			if next != p {
				visitors = append(visitors, next.name)
			}
			f.visit(next, nil)
		}
		fmt.Printf("| visits of others, each by a push, until a member is back by the words; Ben1 has the vote | %d: %s |\n", len(visitors), strings.Join(visitors, " "))
	})
}
