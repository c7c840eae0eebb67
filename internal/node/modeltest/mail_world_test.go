package modeltest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

const (
	day = 24 * time.Hour
	// A visit lasts readTime before the user acts, and postTime after that.
	readTime, postTime = 10 * time.Second, 10 * time.Second
	// mailPartBytes is scaled down, so that the log of a seed takes several letters, and its history several parts.
	mailPartBytes = 8 << 10
	// maxRounds is after how many daily visits of each device all promises must hold. A decision of the voters takes
	// three, and a restore needs two in a row, and then the history.
	maxRounds = 10
)

// mailWorld is a world whose devices meet at the beginning or never. They are off except for their visits, and only
// one is online at a time.
type mailWorld struct {
	*world
	mailSetup
	allRelays         []*relaytest.Relay
	isMeeting         bool   // devices connect now
	chosenRelay       string // by Ben's last decision; empty: the mailbox is off
	hasChangedMailbox bool
	hasLargeFiles     bool
	privateLinks      map[demes.ChatID]string // that Ben was asked for; empty until he has made one
	hasFreshLink      bool                    // Ben has made one during this sync
	syncDeadline      time.Time               // of the latest sync
	thefts            []*theft
	others            []*otherChat
	server            *ownServer // nil: none
	operator          *person    // whose devices the servers are
}

// mailSetup says how a mail world begins.
type mailSetup struct {
	meets         bool   // all join while they are online together, which gives the group three voters
	browser       string // the names of the devices that are browsers' nodes, with spaces between
	hasServer     bool   // installed devices connect to it
	linksBrowsers bool   // browsers connect too, as they do through a server
	bySetupLink   bool   // that is how the group gets its server
	joinsByMail   bool   // a browser sends only those requests over a link that the real app does
}

func (d *device) isBrowser() bool {
	return d.world.mail != nil && slices.Contains(strings.Fields(d.world.mail.browser), d.name)
}

func (d *device) canConnect() bool {
	w := d.world.mail
	if d.isBrowser() {
		return w.linksBrowsers
	}
	return w == nil || w.isMeeting || w.hasServer
}

// allowsPublicRelays reports whether the user has agreed to them.
func (d *device) allowsPublicRelays() bool {
	hasServer := d.world.mail != nil && d.world.mail.hasServer
	return (!hasServer || d.agreesAnyway.Load()) && !d.refusesMail.Load()
}

// newMailWorld returns when all devices are in the group, and off.
func newMailWorld(t *testing.T, seed uint64, setup mailSetup) *mailWorld {
	w := &mailWorld{world: newEmptyWorld(t, seed), mailSetup: setup, isMeeting: setup.meets}
	w.mail, w.fileLimits = w, scaledFileLimits
	for _, name := range []string{"one", "two", "three"} {
		w.allRelays = append(w.allRelays, w.relays.Add("wss://"+name+".example"))
	}
	w.chosenRelay = w.allRelays[0].URL
	w.suggested = []string{w.chosenRelay}
	ben := w.addDeviceByWords(w.ben)
	ben.needsLink = false
	if w.hasServer {
		w.foundWithServer(ben)
	} else {
		w.chat = w.foundWithMailbox(ben, "Ducks")
	}
	w.must(w.renewLink())
	for _, p := range []*person{w.ana, w.cy, w.ana} {
		if !w.meets {
			w.stopAll()
		}
		d := w.addDeviceByWords(p)
		d.needsLink = false
		_, err := d.Join(ctx, w.link, "", "")
		w.must(err)
		w.pass(readTime + postTime)
	}
	w.close()
	w.isMeeting = false
	for _, p := range w.people() {
		p.wantsIn, p.membership, p.inSince, p.outSince = true, &decision{}, never, never
	}
	w.sync()
	return w
}

func (w *mailWorld) foundWithMailbox(d *device, title string) demes.ChatID {
	chat := w.chatID(d.FoundLive(ctx, title))
	_, err := d.SetMailbox(ctx, chat, nil)
	w.must(err)
	return chat
}

func (w *mailWorld) stopAll() {
	for _, d := range w.devices() {
		d.stop()
	}
}

// arrive starts a device, and lets it read its mail.
func (w *mailWorld) arrive(d *device) {
	w.step++
	w.tracef("%s visits", d.name)
	d.setOffline(false)
	d.start()
	w.pass(readTime)
	w.recordNewsOfThefts(d)
}

// depart lets a device post what is due, and stops it.
func (w *mailWorld) depart(d *device) {
	w.pass(postTime)
	d.stop()
	w.pass(time.Hour)
}

// visit has a device online alone, where its user takes some steps.
func (w *mailWorld) visit(d *device, steps ...string) {
	w.during(d, func() { w.play(d, steps...) })
}

// during calls act in the middle of a visit.
func (w *mailWorld) during(d *device, act func()) {
	w.arrive(d)
	act()
	w.depart(d)
}

// takeTurns has some devices visit daily.
func (w *mailWorld) takeTurns(days int, devices ...*device) {
	for range days {
		for _, d := range devices {
			w.visit(d)
		}
		w.pass(day)
	}
}

// sync fails the test unless all promises hold within maxRounds.
func (w *mailWorld) sync() {
	w.t.Helper()
	w.must(w.converge())
}

// converge ends all faults, and has all devices visit daily. It returns a promise that is broken after maxRounds.
func (w *mailWorld) converge() error {
	w.tracef("all visit daily")
	w.mendRelays()
	w.hasFreshLink, w.syncDeadline = false, time.Now().Add(maxRounds*day)
	for round := 1; ; round++ {
		if w.chosenRelay == "" {
			w.reopenMailbox()
		}
		w.visitAndStayOffline()
		w.adoptUncertainMemberships(round == maxRounds/2)
		err := w.check()
		if err == nil {
			break
		}
		if round == maxRounds {
			return fmt.Errorf("M1: %w", err)
		}
		w.tracef("after round %d: %.150v", round, err)
		w.stopAll()
		w.pass(day)
	}
	w.recordSync()
	w.stopAll()
	w.pass(time.Hour)
	return nil
}

// visitAndStayOffline has each device visit. It then runs without a network, so that the checks can read it.
func (w *mailWorld) visitAndStayOffline() {
	for _, d := range w.devices() {
		d.disk.planKill(anywhere, 0)
		d.refusesMail.Store(false)
		w.arrive(d)
		w.answerPrompts(d)
		w.pass(postTime)
		d.setOffline(true)
	}
}

func (w *mailWorld) mendRelays() {
	w.tracef("all relays work")
	for _, r := range w.allRelays {
		r.SetDown(false)
		r.SetFaults(relaytest.Faults{})
	}
}

// finish checks everything.
func (w *mailWorld) finish() {
	w.t.Helper()
	w.sync()
	w.must(w.checkThieves())
	w.must(w.checkDisks())
	w.logTrace()
}

func (w *mailWorld) devicesExcept(absent ...*device) []*device {
	return slices.DeleteFunc(w.devices(), func(d *device) bool { return slices.Contains(absent, d) })
}
