package modeltest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// mailEvents has what happens in a mail world besides everyday visits, by the name that the trace shows. An event
// begins and ends with all devices off.
var mailEvents = map[string]func(*mailWorld){
	"absence": goAway, "kill": killDuringVisit, "close": closeWhenAllowed, "bulk": writeBulk, "large files": sendLargeFiles,
	"relay forgets": func(w *mailWorld) { w.drawRelay().Forget() },
	"relay down":    func(w *mailWorld) { w.drawRelay().SetDown(true) },
	"relay drops":   func(w *mailWorld) { w.drawRelay().SetFaults(relaytest.Faults{DropEvery: 2 + w.IntN(3)}) },
	"relay refuses": func(w *mailWorld) { w.drawRelay().SetFaults(relaytest.Faults{Refuse: "blocked: not today"}) },
	"mailbox off":   switchMailbox, "move mailbox": moveMailbox, "consent": toggleConsent,
	"remove": func(w *mailWorld) { w.visit(w.founder(), "remove", "say") },
	"leave":  func(w *mailWorld) { w.visit(w.cy.devices[0], "leave") },
	"return": inviteCyAgain, "guests": inviteSeveral, "second chat": drawOtherChat,
	"backup":  func(w *mailWorld) { w.visit(w.cy.devices[0], "backup") },
	"restore": restoreCy, "theft": stealFromAna,
}

func goAway(w *mailWorld) {
	d, days := w.drawVisitor(), 15+w.IntN(30)
	w.tracef("    %s, for %d days", d.name, days)
	d.awayUntil = time.Now().Add(time.Duration(days) * day)
}

func killDuringVisit(w *mailWorld) {
	d := w.drawVisitor()
	planKill(w.world, d)
	w.visit(d, "say")
	d.disk.planKill(anywhere, 0)
}

// drawRelay returns mostly the relay with which all chats begin.
func (w *mailWorld) drawRelay() *relaytest.Relay {
	relay := w.allRelays[pick(w.world, []int{0, 0, 0, 1, 2})]
	w.tracef("    %s", relay.URL)
	return relay
}

func closeWhenAllowed(w *mailWorld) {
	w.sync()
	if d := w.drawVisitor(); d.owner.wantsIn {
		w.must(w.checkClosing(d, time.Duration(w.IntN(13*24))*time.Hour))
	}
}

// checkClosing kills a device as soon as it says "You can close DeMes", and leaves it off. Each reader must get
// the message at one visit after the pause.
func (w *mailWorld) checkClosing(d *device, pause time.Duration) (broken error) {
	w.arrive(d)
	word := w.sayPadded(d, 0).words[0]
	for began := time.Now(); !w.mayClose(d); w.pass(time.Second / 4) {
		if time.Since(began) > time.Minute {
			w.fatalf("L2: the relays work, and %s is told %q", d.name, d.sign(w.chat))
		}
	}
	w.tracef("    it shows %s", describe(d))
	d.kill()
	w.pass(pause)
	for _, reader := range w.devicesExcept(d) {
		w.during(reader, func() {
			if reader.owner.wantsIn && !reader.finds(word) {
				broken = fmt.Errorf("M2: %s was told that it can close, and %s does not get %s: %s", d.name, reader.name, word, describe(reader))
			}
		})
	}
	return broken
}

// mayClose reports whether a device lets its user go. A message that a keeper has gets a tick and no sign, so there it
// is enough that the user is not asked to stay.
func (w *mailWorld) mayClose(d *device) bool {
	sign := d.sign(w.chat)
	isAtKeeper := w.hasServer && sign == "" && !d.view().Unposted
	isOutranked := d.view().StatusCause() == demes.StatusOverdue // that follows all signs that ask to stay
	return isAtKeeper || isOutranked || strings.Contains(sign, "You can close DeMes")
}

// writeBulk has somebody write several long texts.
func writeBulk(w *mailWorld) {
	d := w.drawVisitor()
	w.during(d, func() {
		for range 6 {
			w.sayPadded(d, 4000)
		}
	})
}

// switchMailbox has Ben turn the mailbox off, or on again.
func switchMailbox(w *mailWorld) {
	if w.chosenRelay == "" {
		w.reopenMailbox()
		return
	}
	ben := w.founder()
	w.during(ben, func() { w.turnMailboxOff(ben) })
}

// reopenMailbox has Ben turn the mailbox on again at a meeting. Those who do not connect to him get a new link.
func (w *mailWorld) reopenMailbox() {
	const meetingTime = 2 * time.Minute
	w.tracef("all meet")
	w.isMeeting = true
	for _, d := range w.devices() {
		d.setOffline(false)
		d.start()
	}
	w.pass(meetingTime)
	w.setRelays(w.founder(), 0)
	w.pass(meetingTime)
	isCutOff := func(d *device) bool { return d.owner.wantsIn && d.isMember() && !d.view().Mailbox }
	if slices.ContainsFunc(w.devices(), isCutOff) && w.renewLink() == nil {
		for _, d := range w.devices() {
			if isCutOff(d) {
				w.tracef("%s gets a new link", d.name)
				_, err := d.Join(ctx, w.link, "", "")
				w.decide(d, err)
			}
		}
		w.pass(meetingTime)
	}
	for _, d := range w.devices() {
		if !d.owner.wantsIn && d.isBrowser() && d.isMember() && !d.view().Mailbox {
			w.tracef("%s cannot hear of its removal, and leaves", d.name)
			w.must(d.LeaveChat(ctx, w.chat))
			w.pass(postTime)
		}
	}
	w.stopAll()
	w.isMeeting = false
	w.pass(time.Hour)
}

func moveMailbox(w *mailWorld) {
	if w.chosenRelay == "" {
		w.reopenMailbox()
	}
	order := w.Perm(len(w.allRelays))
	w.during(w.founder(), func() { w.setRelays(w.founder(), order[0], order[1:1+w.IntN(2)]...) })
}

func toggleConsent(w *mailWorld) {
	d := w.drawVisitor()
	w.during(d, func() { w.setConsent(d, d.refusesMail.Load()) })
}

func inviteCyAgain(w *mailWorld) {
	if w.cy.wantsIn {
		return
	}
	w.sync()
	w.visit(w.founder(), "invite")
	w.visit(w.cy.devices[0], "join")
	w.cy.devices[0].needsLink = true
}

// inviteSeveral has guests use one link. Either all members then visit daily, or the link may expire unanswered.
func inviteSeveral(w *mailWorld) {
	if len(w.guests) > 0 {
		return
	}
	if w.oneIn(2) {
		w.sync()
		w.admitInThreeRounds(maxGuests)
		return
	}
	w.inviteGuests(2)
	for _, guest := range w.guests {
		guest.devices[0].needsLink = true
	}
}

// admitInThreeRounds fails the test unless the guests of one link are all in after three visits of each member.
func (w *mailWorld) admitInThreeRounds(count int) {
	members := w.devices()
	w.inviteGuests(count)
	w.takeTurns(3, members...)
	for _, guest := range w.devicesExcept(members...) {
		w.during(guest, func() {
			if !guest.isMember() {
				w.fatalf("L6: %s is not in after three visits of each member", guest.name)
			}
		})
	}
}

func drawOtherChat(w *mailWorld) {
	if len(w.others) == 0 {
		w.sync()
		w.startOtherChat(w.cy.devices[0])
		w.sync()
	}
}

// restoreCy replaces Cy's device by his latest backup, if he has been a member since he made it.
func restoreCy(w *mailWorld) {
	d := w.cy.devices[0]
	if w.cy.backup == nil {
		w.visit(d, "backup")
	}
	if w.cy.inSince > w.cy.backup.step {
		return
	}
	w.replaceByBackup(d)
	for _, other := range w.others {
		w.during(w.founder(), func() { other.word = w.sayIn(w.founder(), other.id) })
	}
}

func stealFromAna(w *mailWorld) {
	if len(w.ana.devices) < 2 {
		return
	}
	kept := w.IntN(2)
	d, stolen := w.ana.devices[kept], w.ana.devices[1-kept]
	w.during(d, func() { w.revokeStolen(d, stolen) })
	w.visit(w.drawVisitor(), "say")
	w.must(w.checkThieves())
}

// answerPrompts does what the page asks of a user during a sync.
func (w *mailWorld) answerPrompts(d *device) {
	for _, lost := range d.owner.lost {
		_ = d.RevokeDevice(ctx, lost) // refused if this device does not know it, or has revoked it
	}
	if d.owner == w.ben {
		w.answerFoundersPrompts(d)
	}
	if apart := d.view().Apart; apart != nil && apart.Step == demes.ApartConfirm {
		w.tracef("%s joins the others", d.name)
		w.decide(d, d.JoinThem(ctx, w.chat))
	}
	w.answerPrivatePrompts(d)
	if d.mayNeedLink() && !d.isMember() && d.pastedLink != w.link && w.hasFreshLink {
		w.tracef("%s gets a new link", d.name)
		d.pastedLink = w.link
		_, err := d.Join(ctx, w.link, "", "")
		w.decide(d, err)
	}
}

func (d *device) mayNeedLink() bool { return d.owner.wantsIn && d.needsLink }

func (w *mailWorld) answerFoundersPrompts(ben *device) {
	hasWaitedForDays := time.Until(w.syncDeadline) < (maxRounds-3)*day
	if hasWaitedForDays && w.hasLostQuorum(ben.view()) {
		w.pass(recovery.AttemptTimeout * time.Millisecond) // the page offers to continue only then
	}
	v := ben.view()
	if len(v.CanContinue) > 0 && w.hasLostQuorum(v) {
		w.tracef("Ben continues without %v", v.CanContinue)
		w.decide(ben, ben.ContinueChat(ctx, w.chat, nil))
	}
	awaitsRemoval := len(v.Removing) > 0 && w.cy.wantsIn // only then can he return
	mayInvite := v.Mailbox && !awaitsRemoval
	if !w.hasFreshLink && mayInvite && slices.ContainsFunc(w.devices(), (*device).mayNeedLink) {
		w.hasFreshLink = w.renewLink() == nil
	}
}

// hasLostQuorum reports whether at least half of the voters are lost or out.
func (w *mailWorld) hasLostQuorum(v demes.ChatView) bool {
	var voters, present int
	for _, m := range v.Members {
		if !m.Council {
			continue
		}
		voters++
		if slices.ContainsFunc(w.devices(), func(d *device) bool { return d.id.String() == m.Device && d.owner.wantsIn }) {
			present++
		}
	}
	return 2*present <= voters
}
