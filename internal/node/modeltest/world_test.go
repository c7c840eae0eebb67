// Package modeltest tests whole nodes against a model of what their users have done. The nodes have the real store
// and real files, and run in virtual time on a simulated network. A seed draws the steps of users and the faults
// (steps_test.go, faults_test.go). Whenever all devices are online together, the promises are checked through the
// node's API (check_test.go). In a second world, they are never online together (mail_world_test.go).
// docs/testing.md#whole-nodes says how to run it and how to add a step.
package modeltest

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
)

var ctx = context.Background()

// world is one group with its members' devices, and the model of what they did.
//
// Ben is the founder. His device is killed, suspended and away like any other, but is never lost, never leaves, and
// hides nothing from itself. So the checks compare Ben with the model, and everybody else with Ben.
type world struct {
	*rand.Rand
	t          *testing.T
	log        *slog.Logger
	dir        string
	network    *transporttest.Network
	relays     *relaytest.Network
	suggested  []string // the relays of a new mailbox
	fileLimits courier.FileLimits
	hasNoFiles bool       // nodes start without a drive, whose timers no lid stops
	partBytes  int        // see node.Config.MailPartBytes
	mail       *mailWorld // nil: devices that are online together connect
	began      time.Time
	trace      strings.Builder
	bugs       planted.Bugs // of the devices that start from now on

	ana, ben, cy      *person   // Ana has two devices
	guests            []*person // who came after the beginning
	chat              demes.ChatID
	link              string // Ben's latest
	linksShareHistory bool
	linkWorks         bool // nothing has cancelled it, and it has not expired

	theme              theme
	flooded            bool
	step               int
	decisions          int // how many there were
	words              int // how many are used
	messages           []*message
	byWord             map[string]*message
	refusedWords       []string
	sideMessages       []sideMessage
	unsynced           []*decision
	timerMayRun        bool // it was on at the last sync, or was changed since
	postingMayBeClosed bool // the same for admins-only posting

	pushes pushService
}

// newEmptyWorld returns a world without devices and relays.
func newEmptyWorld(t *testing.T, seed uint64) *world {
	dir, err := filepath.EvalSymlinks(t.TempDir()) // SQLite names files by their real paths
	if err != nil {
		t.Fatal(err)
	}
	w := &world{
		Rand: rand.New(rand.NewPCG(seed, 0)), t: t, log: slog.New(slog.DiscardHandler), dir: dir, began: time.Now(),
		network: transporttest.NewNetwork(), relays: relaytest.NewNetwork(), byWord: map[string]*message{}, partBytes: mailPartBytes,
		ana: &person{name: "Ana"}, ben: &person{name: "Ben"}, cy: &person{name: "Cy"},
	}
	w.linksShareHistory = (seed+seed/uint64(len(themes)))%2 == 1 // so that each theme has both
	if os.Getenv("DEMES_TEST_LOG") != "" {
		w.log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	t.Cleanup(w.close)
	return w
}

// newWorld starts all devices, and returns when they are in the group. Before the others join, Ben takes the given steps.
func newWorld(t *testing.T, seed uint64, alone ...string) *world {
	w := newEmptyWorld(t, seed)
	w.suggested = []string{w.relays.Add("relay.example").URL}
	founder := w.addDeviceByWords(w.ben)
	w.chat = w.chatID(founder.FoundLive(ctx, "Ducks"))
	w.play(founder, alone...)
	w.must(w.renewLink())
	for _, p := range []*person{w.ana, w.ana, w.cy} {
		_, err := w.addDeviceByWords(p).Join(ctx, w.link, "", "")
		w.must(err)
	}
	for _, p := range w.people() {
		p.wantsIn, p.membership, p.inSince, p.outSince = true, &decision{}, never, never
	}
	w.sync()
	w.must(founder.SetRole(ctx, w.chat, w.ana.account, demes.RoleAdmin))
	w.pass(time.Second)
	return w
}

// chatID returns the id of the chat that a call has returned.
func (w *world) chatID(v demes.ChatView, err error) demes.ChatID {
	w.t.Helper()
	w.must(err)
	id, err := demes.ParseChatID(v.ID)
	w.must(err)
	return id
}

// addDeviceByWords starts a device that has its person's 24 words, and no chats.
func (w *world) addDeviceByWords(p *person) *device {
	d := w.addDevice(p)
	words := sha256.Sum256([]byte(p.name))
	w.must(d.prepare(func(profile *store.Store) error { return profile.SetValue(storekey.StoredProfile("account"), words[:]) }))
	d.hasWords, d.needsLink = true, true
	d.start()
	var err error
	p.account, err = demes.ParseAccountID(d.Describe().Account)
	w.must(err)
	return d
}

func (w *world) close() {
	for _, d := range w.devices() {
		d.kill()
	}
}

func (w *world) people() []*person { return append([]*person{w.ben, w.ana, w.cy}, w.guests...) }
func (w *world) founder() *device  { return w.ben.devices[0] }

// devices returns all that are not lost, Ben's first.
func (w *world) devices() (all []*device) {
	for _, p := range w.people() {
		all = append(all, p.devices...)
	}
	return all
}

// renewLink has Ben make a new invite link.
func (w *world) renewLink() error {
	if w.linksShareHistory && !w.founder().view().Settings.History {
		if err := w.founder().SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}); err != nil {
			return err
		}
	}
	link, _, err := w.founder().Invite(ctx, w.chat, 100, 0)
	if err == nil {
		w.link, w.linkWorks = link, true
	}
	return err
}

// pass lets time pass.
func (w *world) pass(d time.Duration) {
	end := time.Now().Add(d)
	w.reviewCancellations(end)
	time.Sleep(d)
	w.reviewCancellations(end)
	for _, one := range w.devices() {
		one.reap()
	}
}

func (w *world) oneIn(n int) bool { return w.IntN(n) == 0 }

func pick[T any](w *world, from []T) T { return from[w.IntN(len(from))] }

// refused fails the test unless an error is a refusal in the user's words.
func (w *world) refused(d *device, err error) {
	var refusal *demes.Error
	faults := []demes.Code{demes.CodeInternal, demes.CodeStorage, demes.CodeProfileDamaged, demes.CodeShuttingDown}
	if !errors.As(err, &refusal) || slices.Contains(faults, refusal.Code) {
		w.fatalf("%s fails: %v", d.name, err)
	}
	w.tracef("    refused: %s", refusal.Title)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.fatalf("%v", err)
	}
}

func (w *world) tracef(format string, args ...any) {
	fmt.Fprintf(&w.trace, "%3d %12s  %s\n", w.step, time.Since(w.began).Round(time.Second/10), fmt.Sprintf(format, args...))
}

// fatalf fails the test, and shows the steps so far and what each device shows.
func (w *world) fatalf(format string, args ...any) {
	w.t.Helper()
	for _, d := range w.devices() {
		if d.isRunning() {
			w.tracef("%s (%s) shows %s", d.name, d.id.Short(), describe(d))
		}
	}
	w.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), w.trace.String())
}

func describe(d *device) string {
	v := d.view()
	text := fmt.Sprintf("%s %s line %d at %d, epoch %d, problem %v, apart %v, keys %s %v, waiting %q, members", v.Phase, v.Mode, v.Generation, v.Head.Index, v.Epoch, v.Problem, v.Apart, v.Keys.State, v.Keys.Missing, v.WaitingText)
	if v.History != nil {
		text = fmt.Sprint("the history ", *v.History, ", ", text)
	}
	for _, m := range v.Members {
		text += fmt.Sprintf(" %s/%.8s", m.Name, m.Device) + map[bool]string{true: " (leaving)"}[m.Leaving] + map[bool]string{true: " (voter)"}[m.Council]
	}
	chats, _ := d.Chats(ctx) // none if it was killed
	for _, other := range chats {
		if other.ID != v.ID {
			text += fmt.Sprintf(", chat %.6s (%s, %d members, %d invited, waiting %q)", other.ID, other.Phase, len(other.Members), len(other.Invited), other.WaitingText)
		}
	}
	for _, join := range slices.Concat(d.WaitingJoins(ctx), d.FailedJoins(ctx), d.Returns(ctx)) {
		text += fmt.Sprintf(", join %s %v", join.State, join.Problem)
	}
	return text
}
