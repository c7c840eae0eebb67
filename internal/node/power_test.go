package node_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

func setMode(t *testing.T, p *nodetest.Person, mode demes.PowerMode) {
	t.Helper()
	if err := p.ChangePower(demes.PowerChange{Mode: mode}); err != nil {
		t.Fatal(err)
	}
}

func seesAsleep(p *nodetest.Person, chat demes.ChatID, other *nodetest.Person) bool {
	return slices.ContainsFunc(p.View(chat).Members, func(m demes.MemberView) bool {
		return m.Device == other.DeviceID.String() && m.Online && m.Asleep
	})
}

func TestASleeperHandsOverIsNotifiedAndStartsAwake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ada, bo := w.Add("Ada"), w.Add("Bo")
		chat := w.Group("Ducks", ada, bo)
		setMode(t, ada, demes.PowerAsleep)
		w.Until("Bo hosts, and sees Ada sleep", func() bool {
			host := bo.View(chat).Host
			return host != nil && host.Name == "Bo" && seesAsleep(bo, chat, ada)
		})
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		time.Sleep(time.Minute)
		events, _ := ada.Live(ctx, "", live.FromNow)
		bo.Say(chat, "Are you asleep?")
		for e := (demes.LiveEvent{}); e.Type != "notify"; e = <-events {
			if ctx.Err() != nil {
				t.Fatal("Ada was not notified")
			}
		}
		w.Settle(chat, ada.Say(chat, "Yes"), ada, bo)
		ada.Stop()
		ada.Start()
		w.Ready(chat, ada, bo)
		w.Until("Ada is awake", func() bool { return !seesAsleep(bo, chat, ada) && !ada.Power().IsAsleep() })
		if err := ada.ChangePower(demes.PowerChange{Mode: "dozing"}); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
			t.Errorf("an unknown mode: %v", err)
		}
	})
}

func TestTheBatteryIsWatchedUntilSomebodySaysWhatItIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var unplugged atomic.Bool
		unplugged.Store(true)
		ada := nodetest.ForTest(t).Add("Ada", func(cfg *node.Config) { cfg.OnBattery = unplugged.Load })
		expect := func(when string, want bool) {
			t.Helper()
			if got := ada.Power().Battery; got != want {
				t.Errorf("%s: on battery is %v", when, got)
			}
		}
		expect("at the start", true)
		setMode(t, ada, demes.PowerAsleep)
		unplugged.Store(false)
		time.Sleep(time.Minute)
		expect("plugged in", false)
		if err := ada.ChangePower(demes.PowerChange{Battery: new(true)}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		expect("told so", true)
	})
}

// fileOf returns the file of a message as somebody is shown it.
func fileOf(t *testing.T, p *nodetest.Person, chat demes.ChatID, message demes.EventID) demes.FileView {
	t.Helper()
	m, err := p.FindMessage(t.Context(), chat, message)
	if err != nil || len(m.Files) != 1 {
		t.Fatalf("%s has no such file: %v", p.Name, err)
	}
	return m.Files[0]
}

func TestASleeperLeavesLargeFilesToOthers(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		all := []*nodetest.Person{w.Add("Ada"), w.Add("Bo"), w.Add("Cy"), w.Add("Di"), w.Add("Ed")}
		ada, sleepers := all[0], all[3:]
		chat := w.Group("Ducks", all...)
		for _, p := range sleepers {
			setMode(t, p, demes.PowerAsleep)
		}
		share := func(by *nodetest.Person, size int) demes.EventID {
			message := by.Share(chat, demes.NewFile{Name: "duck.bin", Type: "application/octet-stream"}, make([]byte, size))
			w.Settle(chat, message, all...)
			time.Sleep(30 * time.Second)
			return message
		}
		expect := func(what string, message demes.EventID, want string) {
			t.Helper()
			got := ""
			for _, p := range all {
				if fileOf(t, p, chat, message).Here {
					got += p.Name[:1]
				}
			}
			if got != want {
				t.Errorf("%s is with %s, want %s", what, got, want)
			}
		}
		expect("a small file", share(ada, 256<<10), "ABCDE")
		photo := share(ada, 256<<10+1)
		expect("a photo", photo, "ABC")
		expect("a sleeper's photo", share(sleepers[0], 1<<20), "ABCD")
		var video demes.EventID
		for range 3 { // each has another line of who makes the copies
			video = share(ada, 5<<20+1)
			expect("a video", video, "ABC")
		}
		id, _ := demes.ParseHash(fileOf(t, ada, chat, video).ID)
		_, content, err := sleepers[0].OpenFile(t.Context(), chat, id)
		if err != nil {
			t.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, content); n != 5<<20+1 || errors.Join(err, content.Close()) != nil {
			t.Errorf("a sleeper opens a video, and reads %d bytes: %v", n, err)
		}
		setMode(t, sleepers[1], demes.PowerAwake)
		time.Sleep(5 * time.Second)
		expect("after waking, the photo", photo, "ABCE")
	})
}

// counted counts the frames, questions and streams that a node begins, and that reach it.
type counted struct {
	node.Transport
	all *atomic.Int64
}

func (c counted) Send(to demes.DeviceID, frame []byte) bool {
	c.all.Add(1)
	return c.Transport.Send(to, frame)
}

func (c counted) Join(ctx context.Context, to wire.Target, ask []byte) ([]byte, demes.DeviceID, error) {
	c.all.Add(1)
	return c.Transport.Join(ctx, to, ask)
}

func (c counted) OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error) {
	c.all.Add(1)
	return c.Transport.OpenFiles(ctx, to)
}

type countedHandler struct {
	node.Handler
	all *atomic.Int64
}

func (c countedHandler) Frame(from demes.DeviceID, frame []byte) {
	c.all.Add(1)
	c.Handler.Frame(from, frame)
}

func (c countedHandler) Files(from demes.DeviceID, stream wire.Stream) {
	c.all.Add(1)
	c.Handler.Files(from, stream)
}

func countInto(all *atomic.Int64) func(*node.Config) {
	return func(cfg *node.Config) {
		open := cfg.OpenTransport
		cfg.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
			t, err := open(key, countedHandler{h, all})
			return counted{t, all}, err
		}
	}
}

// TestNothingIsRepeatedToOrFromASleeper has a keeper, and a file that everybody wants and nobody has.
func TestNothingIsRepeatedToOrFromASleeper(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		var traffic atomic.Int64
		dir := t.TempDir()
		w := nodetest.New(nodetest.Config{Fatal: t.Fatal, Dir: dir})
		defer w.Close()
		ada, bo, cy, di := w.Add("Ada"), w.Add("Bo"), w.Add("Cy", countInto(&traffic)), w.Add("Di")
		chat := w.Group("Ducks", ada, bo, cy, di)
		keeper := w.Add("Box", func(cfg *node.Config) { cfg.Keeper = true })
		link, _, err := ada.InviteKeeper(t.Context(), chat)
		if err != nil {
			t.Fatal(err)
		}
		keeper.Enter(link)
		setMode(t, cy, demes.PowerAsleep)
		di.Cut()
		message := di.Share(chat, demes.NewFile{Name: "duck.bin", Type: "application/octet-stream"}, []byte("quack"))
		di.Stop()
		if err := os.RemoveAll(filepath.Join(dir, "3")); err != nil {
			t.Fatal(err)
		}
		di.Start()
		w.Settle(chat, message, ada, bo, cy)
		time.Sleep(70 * time.Minute) // new members renew their keys, and the keeper asks who has what
		before := traffic.Load()
		time.Sleep(25 * time.Minute)
		if n := traffic.Load() - before; n > 0 || fileOf(t, cy, chat, message).Here {
			t.Errorf("%d frames, questions and streams in 25 minutes", n)
		}
	})
}

func TestInALargeChatASleeperNeedsOnlyTheCouncil(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		var all []*nodetest.Person
		endpoints := map[string]*transporttest.Endpoint{}
		for i := range 17 {
			all = append(all, w.Add(fmt.Sprint("Member ", i), func(cfg *node.Config) {
				open := cfg.OpenTransport
				cfg.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
					t, err := open(key, h)
					endpoints[cfg.Name] = t.(*transporttest.Endpoint)
					return t, err
				}
			}))
		}
		chat := all[0].Found("Ducks")
		for _, p := range all[1:] {
			p.Enter(all[0].Link(chat))
		}
		w.Ready(chat, all...)
		time.Sleep(10 * time.Second)
		var far []*nodetest.Person
		for _, m := range all[0].View(chat).Members {
			if !m.Council {
				far = append(far, w.Person(m.Name))
			}
		}
		sleeper, other := far[0], far[1]
		needless := func(p *nodetest.Person) map[demes.DeviceID]wire.Need { return endpoints[p.Name].Needs() }
		setMode(t, sleeper, demes.PowerAsleep)
		w.Until("both ends need no link", func() bool {
			return len(needless(sleeper)) == len(far)-1 && len(needless(other)) == 1 && needless(other)[sleeper.DeviceID] == wire.NeedNone
		})
		w.Group("The two", sleeper, other)
		w.Until("another chat needs it", func() bool { return len(needless(sleeper)) == len(far)-2 && len(needless(other)) == 0 })
		setMode(t, sleeper, demes.PowerAwake)
		w.Until("all links are needed", func() bool { return len(needless(sleeper))+len(needless(far[2])) == 0 })
	})
}
