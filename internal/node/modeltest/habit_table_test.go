package modeltest

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// TestMeasureHabits prints the table of docs/benchmarks.md#unlike-habits. It is a benchmark, but only tests can have
// virtual time.
func TestMeasureHabits(t *testing.T) {
	if os.Getenv("DEMES_MEASURE") == "" {
		t.Skip("a benchmark: DEMES_MEASURE=1 runs it")
	}
	for _, row := range []struct {
		name, title string
		measure     func(*testing.T) string
	}{
		{"settle", "a join or removal settles", measureSettling},
		{"seldom", "a reader who comes every eight weeks has a message", measureSeldomReader},
		{"away", "bytes posted in twelve days with one of six away", measureAbsence},
		{"backlog", "a new text leaves, once its box is read", measureNewText},
		{"asleep", "a sleeping device behind an idle timeout of 60 s", measureSleeper},
	} {
		t.Run(row.name, func(t *testing.T) { fmt.Printf("| %s | %s |\n", row.title, row.measure(t)) })
	}
}

// measureIn returns what it measures in a new world of some people.
func measureIn[T any](t *testing.T, people int, measure func(*habitWorld) T) (result T) {
	synctest.Test(t, func(t *testing.T) {
		result = measure(newHabitWorld(t, 0, mailSetup{}, slices.Repeat([]habit{holidays}, people)...))
	})
	return result
}

// measureSettling counts a change that is open when its world ends with the time until then.
func measureSettling(t *testing.T) string {
	first, last := uint64(0), uint64(49)
	if os.Getenv("DEMES_SEED")+os.Getenv("DEMES_SEEDS") != "" {
		first, last = seedRange(t, 0)
	}
	var mu sync.Mutex
	var days []float64
	var worlds, open, cancelled, continued int
	liveYear := func(t *testing.T, seed uint64) {
		w := drawHabitWorld(t, seed, daily)
		w.live()
		w.report()
		mu.Lock()
		defer mu.Unlock()
		before := len(days)
		for _, c := range w.changes {
			if !w.cancelledAt(c).IsZero() {
				cancelled++
				continue
			}
			days = append(days, inDays(cmp.Or(c.settledAt, time.Now()).Sub(c.askedAt)))
			if c.settledAt.IsZero() {
				open++
			}
		}
		worlds++
		continued += w.continued
		t.Logf("days: %.1f", days[before:])
	}
	t.Run("seed", func(t *testing.T) {
		for seed := first; seed <= last; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { liveYear(t, seed) })
			})
		}
	})
	if len(days) == 0 {
		t.Fatal("nobody has joined or was removed")
	}
	slices.Sort(days)
	return fmt.Sprintf("median %.1f days; 95 %% in %.1f; at most %.1f (%d changes in %d worlds, %d still open, %d more cancelled by a removal, continued %d times)",
		days[len(days)/2], days[len(days)*95/100], slices.Max(days), len(days), worlds, open, cancelled, continued)
}

func measureSeldomReader(t *testing.T) string {
	return measureIn(t, 2, func(w *habitWorld) string {
		writer, reader := w.residents[0], w.residents[1]
		for visit := 1; visit <= 3; visit++ {
			w.writeWeekly(8, writer)
			w.meet(nil, reader)
			if !slices.ContainsFunc(w.texts[:8], func(m *text) bool { return reader.readAt[m].IsZero() }) {
				return fmt.Sprint("at visit ", visit)
			}
		}
		return fmt.Sprintf("not after three visits (%d of %d)", len(reader.readAt), len(w.texts))
	})
}

func measureAbsence(t *testing.T) string {
	postedMB := func(isAway bool) float64 {
		return measureIn(t, 6, func(w *habitWorld) float64 {
			before := w.uploaded()
			for range 12 {
				if !isAway {
					w.meet(nil, w.residents[5])
				}
				w.writeDaily(1, 4, w.residents[:5]...)
			}
			return float64(w.uploaded()-before) / 1e6
		})
	}
	away, present := postedMB(true), postedMB(false)
	return fmt.Sprintf("%.1f times (%.2f MB against %.2f MB)", away/present, away, present)
}

func measureNewText(t *testing.T) string {
	besideTexts := measureIn(t, 2, func(w *habitWorld) time.Duration {
		w.visitAndWrite(w.residents[0], 500, 10_000)
		return w.timeTextAfterHoliday(w.residents[0], w.chat)
	})
	besideChats := measureIn(t, 2, func(w *habitWorld) time.Duration {
		writer, reader := w.residents[0], w.residents[1]
		var chats []demes.ChatID
		w.come(writer, reader)
		for range 200 {
			chat := w.foundWithMailbox(writer.device, "Geese")
			link, _, err := writer.Invite(ctx, chat, 1, 0)
			w.must(err)
			_, err = reader.Join(ctx, link, "", "")
			w.must(err)
			w.pass(2 * time.Second)
			chats = append(chats, chat)
		}
		w.part(writer, reader)
		return w.timeTextAfterHoliday(writer, chats[100])
	})
	return fmt.Sprintf("%.1f s beside 5 MB of texts; %.1f s beside 200 chats", besideTexts.Seconds(), besideChats.Seconds())
}

// timeTextAfterHoliday returns how long a text takes to a relay whose notes have all expired.
func (w *habitWorld) timeTextAfterHoliday(r *resident, chat demes.ChatID) time.Duration {
	w.pass(15 * day)
	r.start()
	w.pass(glance)
	w.timeUntil("the box is read", func() bool {
		v, err := r.Chat(ctx, chat)
		return err == nil && v.Mail != demes.MailUpdating
	})
	sent, err := r.SendMessage(ctx, chat, "back again", nil, "")
	w.must(err)
	return w.timeUntil("the text has left", func() bool {
		m, err := r.FindMessage(ctx, chat, w.eventID(sent))
		return err == nil && !wording.IsUnsent(m)
	})
}

func (w *habitWorld) timeUntil(what string, holds func() bool) time.Duration {
	began := time.Now()
	for ; !holds(); w.pass(time.Second / 10) {
		if time.Since(began) > maxPosting {
			w.fatalf("timeout before %s", what)
		}
	}
	return time.Since(began)
}

// measureSleeper has a linked member send a file and ten texts, which wait at the relay for a third.
func measureSleeper(t *testing.T) string {
	return measureIn(t, 3, func(w *habitWorld) string {
		writer, sleeper, relay := w.residents[0], w.residents[1], w.allRelays[0]
		w.hasNoFiles = false
		relay.SetFaults(relaytest.Faults{Idle: time.Minute})
		w.come(writer, sleeper)
		w.must(sleeper.ChangePower(demes.PowerChange{Mode: demes.PowerAsleep}))
		w.pass(10 * time.Minute)
		file := noise(170_000)
		_, err := writer.SendFile(ctx, w.chat, demes.NewFile{Name: "scan", Type: "application/octet-stream"}, int64(len(file)), bytes.NewReader(file), "")
		w.must(err)
		w.write(writer, 10, 100)
		total := func() int64 { return sleeper.traffic.up.Load() + sleeper.traffic.down.Load() }
		before, dials := total(), relay.Stats().Dials
		w.pass(day)
		return fmt.Sprintf("%.2f MB a day, without TLS and TCP (%d connections by both devices)", float64(total()-before)/1e6, relay.Stats().Dials-dials)
	})
}
