package chat

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// commits has a guest's device write a commit event of its own making.
func (r *room) commits(by *guest, make func(context demes.Hash) *wire.Commit) *demes.Event {
	r.t.Helper()
	return r.forges(by, demes.KindCommit, demes.Hash{}, func(context demes.Hash) []byte { return wire.Marshal(make(context)) })
}

// refresh is a guest's good commit of new keys; its program does not know of it.
func (by *guest) refresh(context demes.Hash) *wire.Commit {
	by.room.t.Helper()
	c := by.chat
	staged, err := c.keys.Group().Commit(mls.Commit{Envelope: mls.Envelope{AuthenticatedData: context[:]}}, time.UnixMilli(c.facts.State().LogMs))
	if err != nil {
		by.room.t.Fatal(err)
	}
	defer staged.Discard()
	return &wire.Commit{Epoch: c.facts.State().Epoch, Mls: staged.Message}
}

// TestACommitThatNobodyCanFollowStopsNobody has a member write commits that look
// good from outside and that no member can process, or that cannot be judged: they
// change no keys, and the others go on, with messages and with commits.
func TestACommitThatNobodyCanFollowStopsNobody(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		name string
		make func(evil *guest, context demes.Hash) *wire.Commit
	}{
		{"with a broken membership tag", func(evil *guest, context demes.Hash) *wire.Commit {
			commit := evil.refresh(context)
			commit.Mls[len(commit.Mls)-1] ^= 1
			return commit
		}},
		{"with a broken confirmation tag", func(evil *guest, context demes.Hash) *wire.Commit {
			commit := evil.refresh(context)
			commit.Mls[len(commit.Mls)-40] ^= 1
			return commit
		}},
		{"of an epoch that never comes", func(evil *guest, context demes.Hash) *wire.Commit {
			commit := evil.refresh(context)
			commit.Epoch = 1 << 60
			return commit
		}},
		{"of the next epoch", func(evil *guest, context demes.Hash) *wire.Commit {
			commit := evil.refresh(context)
			commit.Epoch++
			return commit
		}},
		{"of garbage", func(evil *guest, _ demes.Hash) *wire.Commit {
			return &wire.Commit{Epoch: evil.chat.facts.State().Epoch, Mls: []byte("garbage")}
		}},
	} {
		for _, n := range []int{2, 3, 4} {
			t.Run(fmt.Sprintf("%s, of %d", c.name, n), func(t *testing.T) {
				r := newRoom(t, n)
				evil := r.backup()
				epoch := evil.chat.facts.State().Epoch
				e := r.commits(evil, func(context demes.Hash) *wire.Commit { return c.make(evil, context) })
				evil.gives(e, r.others(evil)...)
				r.run(3_000)
				want := r.host().chat.facts.State().Position
				for _, g := range r.others(evil) {
					if _, err := g.chat.At(r.clock()).outbox.SendText("on we go", nil, ""); err != nil {
						t.Fatal(err)
					}
					want++
				}
				r.pump()
				r.until(10_000, func() bool { return r.others(evil)[0].chat.facts.State().Position >= want })
				for _, g := range r.others(evil) {
					if g.chat.facts.State().Position < want || !g.chat.keys.Current() || g.chat.facts.State().Epoch != epoch {
						t.Fatalf("%s is at position %d, want %d; its keys are good: %v; epoch %d, was %d\n%s", g.Name, g.chat.facts.State().Position, want,
							g.chat.keys.Current(), g.chat.facts.State().Epoch, epoch, r)
					}
				}
				by := r.others(evil)[0]
				by.chat.membership.RequestRefresh()
				r.pump()
				if !r.until(10_000, func() bool { return by.chat.facts.State().Epoch == epoch+1 && by.chat.keys.Current() }) {
					t.Fatalf("the others cannot change their keys any more\n%s", r)
				}
			})
		}
	}
}

// TestACommitThatTimeMakesGoodIsJudgedBad: a host that stamps its entry far ahead must
// not get a commit into the log that was void when it was judged.
func TestACommitThatTimeMakesGoodIsJudgedBad(t *testing.T) {
	r := newRoom(t, 3)
	by, other := r.guests[1], r.guests[2]
	later := time.UnixMilli(by.chat.facts.State().LogMs).Add(time.Hour)
	profile, err := keys.NewProfile(by.chat.facts.Config(), by.chat.facts.State().Suite, by.chat.facts.RawChatID())
	if err != nil {
		t.Fatal(err)
	}
	fresh, err := mls.NewKeyPackage(profile, mls.LifetimeOf(later, time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	e := r.commits(by, func(context demes.Hash) *wire.Commit {
		staged, err := by.chat.keys.Group().Commit(mls.Commit{Add: []*mls.KeyPackage{fresh.KeyPackage}, Envelope: mls.Envelope{AuthenticatedData: context[:]}}, later.Add(time.Minute))
		if err != nil {
			t.Fatal(err)
		}
		defer staged.Discard()
		return &wire.Commit{Epoch: by.chat.facts.State().Epoch, Mls: staged.Message}
	})
	if good, can := other.chat.keys.CheckCommit(e); good || !can {
		t.Errorf("judged good: %v, %v", good, can)
	}
}

// The only voter must not refuse its own commit: nobody could supersede it, and no later event would settle.
func TestACommitWhoseSecretsAreLostDoesNotBlockItsAuthor(t *testing.T) {
	for _, members := range []int{1, 2, 3} {
		t.Run(fmt.Sprint(members), func(t *testing.T) {
			r := newRoom(t, members)
			author := r.host()
			for _, g := range r.guests {
				g.chat.facts.State().Refreshed = ledger.Instant{} // ends the cooldown between renewals
			}
			author.chat.At(r.clock()).membership.RequestRefresh()
			author.chat.stageCommit()
			if author.chat.facts.Pending().Commits[author.chat.facts.Self()] == 0 {
				t.Fatal("no commit is pending")
			}
			author.chat.keys.DiscardOwnCommit()

			position := author.chat.facts.State().Position
			if _, err := author.chat.outbox.SendText("after the commit", nil, ""); err != nil {
				t.Fatal(err)
			}
			r.pump()
			for _, g := range r.guests {
				if !r.until(30_000, func() bool { return g.chat.facts.State().Position > position && g.chat.keys.Current() }) {
					t.Fatalf("%s lacks the message or the keys\n%s", g.Name, r)
				}
			}
		})
	}
}
