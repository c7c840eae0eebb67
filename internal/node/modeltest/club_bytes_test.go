package modeltest

import (
	"fmt"
	"math"
	"os"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
)

// crowd says how guests come by one link.
type crowd struct {
	size        int
	staysOpen   bool // otherwise each phone is closed soon after its join
	withHistory bool
}

// crowdCost is what a crowd has caused. Bytes are those on the way to the server's relay, with padding, base64 and JSON.
type crowdCost struct {
	commits   int // void ones too
	mailbox   int // bytes at the server
	closed    int // that a phone fetches which was closed all the time, to read one text
	lastGuest int // that the last guest has fetched
}

// addClubPhone returns the running phone of a new person.
func (f *familyWorld) addClubPhone() *phone {
	owner := &person{name: fmt.Sprintf("Member%d-", len(f.guests))}
	f.guests = append(f.guests, owner)
	f.browser += fmt.Sprintf(" %[1]s1 %[1]s2 ", owner.name)
	return f.addPhone(f.addVisitor(owner), byPushOnly)
}

func (f *familyWorld) mailBytes() (total int) {
	for _, size := range f.server.web.MailBytes() {
		total += int(size)
	}
	return total
}

// admitCrowd has guests join in turn, while the founder's phone is open. It leaves that open.
func (f *familyWorld) admitCrowd(c crowd) (cost crowdCost) {
	ben, closed := f.phones[0], f.phones[2]
	f.partBytes = 0
	f.open(ben.visitor)
	f.pass(glance)
	f.decree(ben.visitor, "chooses the history setting", demes.SettingsChange{History: &c.withHistory})
	link, _, err := ben.Invite(ctx, f.chat, c.size, 0)
	f.must(err)
	f.pass(glance)
	before, stored := ben.view().Head.Index, f.mailBytes()
	for range c.size {
		guest := f.addClubPhone()
		_, err := guest.Join(ctx, link, "", "")
		f.must(err)
		if !f.await(time.Minute, guest.isMember) {
			f.fatalf("%s does not get in", guest.name)
		}
		f.pass(3 * time.Second)
		cost.lastGuest = int(guest.traffic.down.Load())
		if !c.staysOpen {
			f.shut(guest)
		}
	}
	f.pass(time.Minute)
	text := f.write(ben.visitor, f.chat, 20)
	f.pass(time.Minute)
	cost.mailbox = f.mailBytes() - stored
	fetched := closed.traffic.down.Load()
	f.visit(closed, nil)
	if !closed.has(text) {
		f.fatalf("%s lacks the text", closed.name)
	}
	cost.commits = f.countCommits(closed, before)
	cost.closed = int(closed.traffic.down.Load() - fetched)
	return cost
}

// guestBytes is what one join may add to the download of a closed phone: a commit, its order, and the receipts.
const guestBytes = 48 << 10

// judgeCrowd has a crowd join, and checks that each guest costs the others the same, however many came before.
func (f *familyWorld) judgeCrowd(c crowd) {
	cost := f.admitCrowd(c)
	if cost.commits > c.size || cost.closed > visitBytes+c.size*guestBytes {
		f.flag(ruleBytes, f.phones[2].visitor, "fetches %d KB and %d commits after %d joins", cost.closed>>10, cost.commits, c.size)
	}
}

func TestACrowdThatJoinsByMailCostsEachGuestOnce(t *testing.T) {
	longtest.Only(t)
	for name, c := range map[string]crowd{"open": {size: 10, staysOpen: true}, "with the history": {size: 10, withHistory: true}} {
		t.Run(name, func(t *testing.T) {
			reportDense(t, playFamily(t, 0, byPushOnly, func(f *familyWorld) { f.judgeCrowd(c) }))
		})
	}
}

// countCommits counts the commits in a closed phone's log after an index.
func (f *familyWorld) countCommits(p *phone, after uint64) (n int) {
	f.must(p.prepare(func(profile *store.Store) error {
		for {
			entries, err := profile.Settled(f.chat, after+1, 100)
			if len(entries) == 0 {
				return err
			}
			for _, entry := range entries {
				if entry.Event != nil && entry.Event.Kind == demes.KindCommit {
					n++
				}
				after = entry.Index
			}
		}
	}))
	return n
}

// bytesOfReading returns all mail for one text that each phone reads at a visit of its own.
func (f *familyWorld) bytesOfReading() int {
	everybodyVisits := func(act func(*phone)) {
		for _, p := range f.phones {
			f.visit(p, func() { act(p); f.pass(phoneVisit) })
		}
	}
	everybodyVisits(func(p *phone) { f.write(p.visitor, f.chat, 20) })
	read := func(p *phone) { f.must(p.MarkRead(ctx, f.chat, math.MaxUint32)) }
	everybodyVisits(read)
	everybodyVisits(read)
	before := f.mailBytes()
	f.visit(f.phones[0], func() { f.write(f.phones[0].visitor, f.chat, 20) })
	everybodyVisits(read)
	return f.mailBytes() - before
}

// TestMeasureClubs prints the table of docs/benchmarks.md#a-club-of-phones.
func TestMeasureClubs(t *testing.T) {
	if os.Getenv("DEMES_MEASURE") == "" {
		t.Skip("a benchmark: DEMES_MEASURE=1 runs it")
	}
	for name, c := range map[string]crowd{"open": {22, true, false}, "history": {22, false, true}, "hundred": {100, true, false}} {
		t.Run(name, func(t *testing.T) {
			familyScene(t, func(f *familyWorld, _, _, _, _ *phone) { fmt.Printf("%s: %+v\n", name, f.admitCrowd(c)) })
		})
	}
	t.Run("receipts", func(t *testing.T) {
		familyScene(t, func(f *familyWorld, ben, _, _, _ *phone) {
			f.admitCrowd(crowd{size: 40 - len(f.phones)})
			f.shut(ben)
			fmt.Printf("KB of mail for one text that 40 have read: %d\n", f.bytesOfReading()/1000)
		})
	})
}
