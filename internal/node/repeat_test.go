package node_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/platform/keystore"
	sqlite "github.com/demes-chat/demes/internal/store"
)

// repeater is a member who does one thing again and again.
type repeater struct {
	*party
	id         demes.ChatID
	text, poll demes.EventID
}

func newRepeater(p *party, id demes.ChatID) repeater {
	poll, err := p.SendPoll(context.Background(), id, demes.NewPoll{Question: "Which?", Options: []string{"a", "b", "c"}, Limit: 1}, "")
	p.ok(err)
	event, _ := demes.ParseEventID(poll.ID)
	return repeater{p, id, p.writes(id, "status"), event}
}

func (r repeater) does(what string, n int) {
	switch ctx := context.Background(); what {
	case "edit", "unsettled-edit":
		r.ok(r.EditMessage(ctx, r.id, r.text, fmt.Sprint("status ", n)))
	case "reaction":
		r.ok(r.React(ctx, r.id, r.text, "👍", n%2 == 0))
	case "new-reaction":
		r.ok(r.React(ctx, r.id, r.text, fmt.Sprint("👍", n), true))
	case "vote":
		r.ok(r.Choose(ctx, r.id, r.poll, demes.Choice{Text: string(rune('a' + n%3))}))
	case "pin":
		r.ok(r.Pin(ctx, r.id, r.text, n%2 == 0))
	case "title":
		r.ok(r.Retitle(ctx, r.id, fmt.Sprint("title ", n)))
	case "description":
		r.ok(r.SetDescription(ctx, r.id, fmt.Sprint("description ", n)))
	case "name":
		r.ok(r.Rename(ctx, fmt.Sprint("name ", n)))
	case "reply":
		r.answers(r.id, r.text, "again")
	}
}

func (s readStore) Replies(id demes.ChatID, root demes.EventID) ([]journal.Reply, error) {
	all, err := s.MemoryStore.Replies(id, root)
	s.read.Add(int64(len(all)))
	return all, err
}

func TestWhatAMemberRepeatsIsNotReadAgain(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, read := newWorld(t), new(atomic.Int64)
		ann := w.add("Ann")
		bo := w.add("Bo", func(c *node.Config) { c.Store = readStore{c.Store.(*journaltest.MemoryStore), read} })
		r := newRepeater(ann, w.chatOf(ann, bo))
		time.Sleep(time.Minute)
		for _, what := range []string{"edit", "reaction", "new-reaction", "vote", "pin", "reply"} {
			var cost [6]int64
			for n := range 120 {
				r.does(what, n)
				time.Sleep(300 * time.Millisecond)
				cost[n/20] += read.Swap(0)
			}
			if slices.Min(cost[3:]) > cost[1]*3/2 { // after a change of keys, all are read once
				t.Errorf("%s: for each 20, the other member reads %v events", what, cost)
			}
		}
		ann.ok(ann.React(t.Context(), r.id, r.text, "👍0", false))
		time.Sleep(time.Second)
		if m, _ := bo.FindMessage(t.Context(), r.id, r.text); len(m.Reactions) != amends.MaxEach-1 {
			t.Errorf("of too many reactions, %d are left when one is taken back", len(m.Reactions))
		}
		if _, outdated, err := bo.CountBackup(r.id); outdated != 120 || err != nil {
			t.Errorf("the backup of 120 edits lists %d replaced texts, %v", outdated, err)
		}
		if last, earlier := bo.finds(demes.SearchQuery{Text: "119"}), bo.finds(demes.SearchQuery{Text: "118"}); last == "[]" || earlier != "[]" {
			t.Errorf("the search finds %s for the last text, and %s for the one before", last, earlier)
		}
	})
}

// TestAmendsAddUpAsInAModel has people react, vote and edit at random, also while nothing can settle.
func TestAmendsAddUpAsInAModel(t *testing.T) {
	longtest.OrRace(t)
	for seed := range uint64(2) {
		synctest.Test(t, func(t *testing.T) {
			w, ctx, random := newWorld(t), t.Context(), rand.New(rand.NewPCG(seed, 0))
			id, all := w.group("Ann", "Bo", "Cy", "Dee", "Eve")
			w.until("all vote", func() bool { return voters(all[0].chat(id)) == 5 })
			r, text := newRepeater(all[0], id), "status"
			w.settled(id, 2, all...)
			reacted, queues := map[string]bool{}, make([][]string, 3)
			check := func(p *party, settled bool) {
				t.Helper()
				m, shown := p.message(id, r.text.String()), map[string]bool{}
				for i, reaction := range m.Reactions {
					emoji := strings.TrimSuffix(reaction.Emoji, "\ufe0f")
					if slices.ContainsFunc(m.Reactions[:i], func(other demes.ReactionView) bool { return strings.HasPrefix(other.Emoji, emoji) }) {
						t.Fatalf("seed %d: %s sees %s twice", seed, p.name, emoji)
					}
					for _, by := range reaction.By {
						shown[emoji+by.Name] = true
					}
				}
				if m.Text != text || !maps.Equal(shown, reacted) {
					t.Fatalf("seed %d: %s sees %q %v, want %q %v", seed, p.name, m.Text, shown, text, reacted)
				}
				for i, option := range p.message(id, r.poll.String()).Poll.Options {
					got, want := slices.Concat(option.By, option.Late, option.Pending), slices.Clone(queues[i])
					got = slices.DeleteFunc(got, func(a string) bool { return slices.Contains(option.Withdrawn, a) })
					if !settled {
						slices.Sort(got)
						slices.Sort(want)
					}
					if !slices.Equal(got, want) {
						t.Fatalf("seed %d: %s sees %v for option %d, want %v", seed, p.name, got, i, want)
					}
				}
			}
			for n := range 150 {
				p, which, on := all[random.IntN(2)], random.IntN(3), random.IntN(3) > 0
				switch emoji := []string{"👍", "🎉", "\u2764"}[which]; random.IntN(5) {
				case 0:
					r.does("edit", n)
					text = fmt.Sprint("status ", n)
				case 1, 2:
					p.ok(p.React(ctx, id, r.text, emoji+strings.Repeat("\ufe0f", random.IntN(2)), on))
					reacted[emoji+p.name] = true
					if !on {
						delete(reacted, emoji+p.name)
					}
				default:
					p.ok(p.Choose(ctx, id, r.poll, demes.Choice{Text: string(rune('a' + which)), Back: !on}))
					if who := p.person().String(); on != slices.Contains(queues[which], who) {
						for i := range queues {
							queues[i] = slices.DeleteFunc(queues[i], func(a string) bool { return a == who })
						}
						if on {
							queues[which] = append(queues[which], who)
						}
					}
				}
				time.Sleep(time.Second)
				if n%40 == 39 {
					all[1].restart()
					time.Sleep(10 * time.Second)
				}
				check(all[0], n <= 90)
				check(all[1], n <= 90)
				if n == 90 {
					for _, p := range all[2:] {
						p.kill()
					}
					time.Sleep(time.Minute)
				}
			}
			for _, p := range all[2:] {
				p.open()
			}
			time.Sleep(time.Minute)
			for _, p := range all {
				check(p, true)
			}
		})
	}
}

// BenchmarkRepeated has a member repeat one thing on real stores, while a second is online and a third away. It
// reports the time for each of the first and the last tenth, and how long the third needs to catch up.
func BenchmarkRepeated(b *testing.B) {
	for _, what := range []string{"edit", "reaction", "new-reaction", "vote", "pin", "title", "description", "name", "reply", "unsettled-edit"} {
		b.Run(what, func(b *testing.B) {
			w, folders := newWorld(b), map[string]string{}
			onDisk := func(c *node.Config) {
				folders[c.Name] = cmp.Or(folders[c.Name], b.TempDir())
				s, err := sqlite.Open(folders[c.Name], sqlite.WithKey(keystore.KeyFile{}))
				if err != nil {
					b.Fatal(err)
				}
				c.Store = s
			}
			ann, bo, cy := w.add("Ann", onDisk), w.add("Bo", onDisk), w.add("Cy", onDisk)
			settles := what != "unsettled-edit"
			if !settles {
				w.add("Dee")
				w.add("Eve")
			}
			r := newRepeater(ann, w.chatOf(w.nodes...))
			w.until("all vote", func() bool { return voters(bo.chat(r.id)) == len(w.nodes) })
			for _, p := range w.nodes[2:] {
				p.kill()
			}
			follows := func(p *party) {
				last := ann.writes(r.id, "so far")
				w.until(p.name+" has all", func() bool {
					m, _ := p.FindMessage(b.Context(), r.id, last)
					return m.Position != nil || m.Text != "" && !settles
				})
			}
			follows(bo)
			for tenth := range 10 {
				start := time.Now()
				for n := tenth * b.N / 10; n < (tenth+1)*b.N/10; n++ {
					r.does(what, n)
				}
				follows(bo)
				if tenth%9 == 0 {
					b.ReportMetric(time.Since(start).Seconds()*1e4/float64(b.N), []string{"first-ms", "last-ms"}[tenth/9])
				}
			}
			onDisk(&cy.config)
			start := time.Now()
			cy.open()
			settles = true
			follows(cy)
			b.ReportMetric(time.Since(start).Seconds(), "catch-up-s")
			for _, p := range w.nodes {
				p.close() // before its folder goes
			}
		})
	}
}
