package api

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/store"
)

// figures are a node's metrics by name, with labels and without "demes_".
type figures map[string]float64

func scrape(s *Server) figures {
	all := figures{}
	for line := range strings.Lines(ask{path: "/metrics"}.to(s).Body.String()) {
		if line, ours := strings.CutPrefix(strings.TrimSpace(line), "demes_"); ours {
			name, value, _ := strings.Cut(line, " ")
			all[name], _ = strconv.ParseFloat(value, 64)
		}
	}
	return all
}

// within demands that a figure has grown by an amount between least and most.
func (now figures) within(t *testing.T, before figures, name string, least, most float64) {
	t.Helper()
	if value, there := now[name]; !there || value-before[name] < least || value-before[name] > most {
		t.Errorf("demes_%s went from %v to %v (there: %v), want a change of %v to %v", name, before[name], value, there, least, most)
	}
}

const plenty = 1e9

// trio is a chat of three: its host, and two others.
func trio(t *testing.T) (w *nodetest.World, chat demes.ChatID, host, one, other *nodetest.Person) {
	w = nodetest.ForTest(t)
	all := []*nodetest.Person{w.Add("Annabel"), w.Add("Bertram"), w.Add("Cordelia")}
	chat = w.Group("Duckpond", all...)
	rest()
	at := slices.IndexFunc(all, func(p *nodetest.Person) bool { return p.View(chat).Host.Device == p.DeviceID.String() })
	return w, chat, all[at], all[(at+1)%3], all[(at+2)%3]
}

func TestMetricsKeepToTheConventionsAndNameNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chat, host, one, other := trio(t)
		w.Settle(chat, one.Say(chat, "quackquack"), host, one, other)
		s := serverOf(t, one)
		text := ask{path: "/metrics"}.to(s).Body.String()
		problems, err := promlint.New(strings.NewReader(text)).Lint()
		if err != nil || len(problems) > 0 {
			t.Errorf("promlint says %v, %v", problems, err)
		}
		for _, secret := range []string{"Annabel", "Bertram", "Cordelia", "Duckpond", "quackquack", chat.Short(), one.DeviceID.Short(), host.DeviceID.Short()} {
			if strings.Contains(text, secret) {
				t.Errorf("/metrics has %q", secret)
			}
		}
		runtime.GC()
		scrape(s).within(t, nil, "heap_live_bytes", 1e5, 10*plenty)
		busy := slices.Sorted(maps.Keys(scrape(s)))
		s.node.Store(nil) // as while the profile is locked
		if locked := slices.Sorted(maps.Keys(scrape(s))); !slices.Equal(busy, locked) {
			t.Errorf("the series depend on the chats: %v, and without a node %v", busy, locked)
		}
	})
}

func TestMetricsCountElections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chat, host, one, other := trio(t)
		scrape(serverOf(t, host)).within(t, nil, "chats_hosted", 1, 1)
		s := serverOf(t, one)
		before := scrape(s)
		before.within(t, nil, "chats_hosted", 0, 0)

		other.Cut() // no majority: the election has to wait
		host.Kill()
		time.Sleep(30 * time.Second)
		during := scrape(s)
		during.within(t, before, "host_losses_total", 1, 1)
		during.within(t, nil, "chats_without_host", 1, 1)
		during.within(t, before, "without_host_seconds_total", 15, 30)
		during.within(t, before, "election_duration_seconds_count", 0, 0)

		other.Heal()
		w.Settle(chat, one.Say(chat, "again"), one, other)
		rest()
		after := scrape(s)
		after.within(t, before, "elections_total", 1, plenty)
		after.within(t, before, "host_changes_total", 1, 2)
		after.within(t, nil, "chats_without_host", 0, 0)
		after.within(t, before, "election_duration_seconds_count", 1, 2)
		after.within(t, before, "election_duration_seconds_sum", 15, 120)
		time.Sleep(5 * time.Second)
		scrape(s).within(t, after, "without_host_seconds_total", 0, 0)
	})
}

func TestMetricsMeasureDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chat, host, one, other := trio(t)
		s := serverOf(t, one)
		fault := func(f demes.LinkFault) {
			if err := one.SetFaults(context.Background(), []demes.LinkFault{f}); err != nil {
				t.Fatal(err)
			}
		}
		fault(demes.LinkFault{Peer: "*", DelayMs: 40})
		rest()
		before := scrape(s)
		w.Settle(chat, one.Say(chat, "mine"), host, one, other)
		w.Settle(chat, other.Say(chat, "theirs"), host, one, other)
		time.Sleep(5 * time.Second)
		after := scrape(s)
		after.within(t, before, `round_trip_seconds_bucket{le="0.05"}`, 0, 0)
		after.within(t, before, `round_trip_seconds_bucket{le="0.1"}`, 1, plenty)
		for _, name := range []string{`shown_seconds_count{author="self"}`, `shown_seconds_count{author="other"}`, `settled_seconds_count{author="self"}`, `settled_seconds_count{author="other"}`} {
			after.within(t, before, "message_"+name, 1, 1)
		}
		after.within(t, before, `message_shown_seconds_sum{author="self"}`, 0, 0.002)
		after.within(t, before, `message_settled_seconds_sum{author="self"}`, 0.079, 0.2) // to the host and back

		fault(demes.LinkFault{Peer: "*", Loss: 0.5})
		w.Until("a heartbeat is lost", func() bool { return scrape(s)["round_trips_lost_total"] > after["round_trips_lost_total"] })
	})
}

func TestMetricsShowQueues(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, chat, host, one, other := trio(t)
		s := serverOf(t, one)
		one.Cut()
		for range 3 {
			one.Say(chat, "waits")
		}
		synctest.Wait()
		cut := scrape(s)
		cut.within(t, nil, "pending_events", 3, 3)
		cut.within(t, nil, "link_queue_bytes", 300, plenty)
		time.Sleep(time.Minute) // the connections end, and nothing is signed
		last := one.Say(chat, "waits too")
		synctest.Wait()
		scrape(s).within(t, nil, "outbox_events", 1, 1)
		one.Heal()
		w.Settle(chat, last, host, one, other)
		rest()
		for _, name := range []string{"pending_events", "outbox_events", "inbox_frames", "store_queue_batches"} {
			scrape(s).within(t, nil, name, 0, 0)
		}
	})
}

func TestMetricsShowTheStore(t *testing.T) {
	longtest.OrRace(t)
	kept, err := store.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	w := nodetest.ForTest(t)
	ann := w.Add("Ann", func(c *node.Config) { c.Store = kept })
	s, chat := serverOf(t, ann), ann.Found("Ducks")
	if err := kept.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	before := scrape(s)
	for range 20 {
		w.Settle(chat, ann.Say(chat, strings.Repeat("x", demes.MaxText)), ann)
	}
	if err := kept.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	after := scrape(s)
	after.within(t, before, "store_bytes", 20*demes.MaxText, plenty)
	after.within(t, before, "store_checkpoints_total", 1, plenty)
	after.within(t, before, "store_commits_total", 20, plenty)
	after.within(t, before, "store_commit_duration_seconds_count", 20, plenty)
	after.within(t, before, "store_commit_duration_seconds_sum", 1e-6, plenty)
	after.within(t, nil, "store_commit_errors_total", 0, 0)

	bo := w.Add("Bo")
	chat = bo.Found("Geese")
	bo.Store.Fail(errors.New("the disk is broken"))
	_, _ = bo.SendMessage(context.Background(), chat, "lost", nil, "")
	scrape(serverOf(t, bo)).within(t, nil, "store_commit_errors_total", 1, plenty)
	bo.Store.Fail(nil)
}
