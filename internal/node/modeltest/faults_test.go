package modeltest

import (
	"bytes"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/mls"
)

// faults has what happens to a running device, by the name that the trace shows.
var faults map[string]step

func init() { // suspend takes further steps, so a plain initializer would be a cycle
	faults = map[string]step{
		"stop": stop, "kill": planKill, "kill in files": planKillInFiles, "offline": toggleOffline, "suspend": suspend,
		"away": away, "lose": lose, "restore": restore, "absence": absence, "flood": flood,
	}
}

func stop(_ *world, d *device)          { d.stop() }
func toggleOffline(_ *world, d *device) { d.setOffline(!d.offline.Load()) }

// planKill kills the node at one of its next file operations. That may be in a later step, or in its next start.
func planKill(w *world, d *device) { d.disk.planKill(anywhere, 1+w.IntN(1<<w.IntN(7))) }

// planKillInFiles counts only the operations on the files of chats, which are rare among those of the database.
func planKillInFiles(w *world, d *device) { d.disk.planKill(inFiles, 1+w.IntN(7)) }

// suspend lets the others go on for a while without a device.
func suspend(w *world, d *device) {
	w.whileSuspended(d, func() {
		for range w.IntN(4) {
			w.takeStep()
		}
		w.pass(time.Duration(w.IntN(120)) * time.Second)
	})
}

// whileSuspended stops a device's clock and network for some steps. Its network is back shortly after it wakes.
func (w *world) whileSuspended(d *device, steps func()) {
	wasOffline := d.offline.Load()
	d.frozenAt.Store(new(d.clock()))
	d.setOffline(true)
	steps()
	w.tracef("%s wakes", d.name)
	d.frozenAt.Store(nil)
	time.Sleep(wakeTime)
	d.setOffline(wasOffline)
}

// wakeTime is how long a network takes to come back.
const wakeTime = 15 * time.Second

// away has a user take a last step on a device, and go on with their other one. That may be lost before the first is back.
func away(w *world, d *device) {
	if w.oneIn(2) {
		w.restartOffline(d)
	}
	w.act(d)
	w.do(d, "stop")
	other := d.owner.devices[(slices.Index(d.owner.devices, d)+1)%len(d.owner.devices)]
	if other != d {
		w.start(other)
		for range 1 + w.IntN(3) {
			w.act(other)
			w.pass(3 * time.Second)
		}
		w.pass(time.Duration(w.IntN(90)) * time.Second)
		if slices.Contains(w.theme.faults, "lose") && w.oneIn(2) {
			w.do(other, "lose")
		}
	}
	w.start(d)
}

// lose destroys one of Ana's two devices.
func lose(w *world, d *device) {
	otherHasWords := slices.ContainsFunc(w.ana.devices, func(other *device) bool { return other != d && other.hasWords })
	if d.owner == w.ana && otherHasWords {
		w.destroy(d)
	}
}

// destroy takes a device away for good, with what only it knew.
func (w *world) destroy(d *device) {
	w.recordWhatItHad(d)
	d.kill()
	d.lost = true
	p := d.owner
	p.devices = slices.DeleteFunc(p.devices, func(one *device) bool { return one == d })
	p.lost = append(p.lost, d.id)
	w.voidUnsynced(func(made *decision) bool { return made.by == d })
	if !p.membership.synced {
		p.membership.void = true
	}
}

// restore loses a device, and puts its owner's latest backup on a new one. Half of the backups are made just now.
func restore(w *world, d *device) {
	if w.oneIn(2) {
		makeBackup(w, d)
	}
	if d.owner.backup != nil {
		w.restoreFrom(d, d.owner.backup)
	}
}

// restoreFrom replaces a device by a new one with a backup. A kill may cut that short, and then the user repeats it.
func (w *world) restoreFrom(d *device, from *backup) *device {
	w.tracef("    the backup of %s from step %d", from.of.name, from.step)
	next := w.addDevice(d.owner)
	for _, made := range w.unsynced {
		if made.isChange && made.by == d && from.of == d && made.step <= from.step {
			made.by = next // it has to send what the backup has
		}
	}
	w.destroy(d)
	next.hasWords, next.deletesHere, next.isRestored = true, from.deletesHere, true
	next.needsLink = d.owner.inSince > from.step
	next.start()
	if w.oneIn(3) {
		planKill(w, next)
	}
	for {
		_, err := next.RestoreFile(ctx, bytes.NewReader(from.file), passphrase)
		killed := next.disk.isKilled()
		next.stop()
		next.disk.planKill(anywhere, 0)
		next.start()
		if err == nil || killed && next.Describe().Account == d.owner.account.String() {
			return next
		}
		if !killed {
			w.fatalf("U1: %s cannot restore a backup: %v", next.name, err)
		}
	}
}

// absence keeps a device off for 40 days. The others are on for the first and the last minutes of those.
func absence(w *world, d *device) {
	if slices.ContainsFunc(w.devices(), func(one *device) bool { return one.frozenAt.Load() != nil }) {
		return
	}
	d.stop()
	w.pass(2 * timerS * time.Second)
	for _, one := range w.devices() {
		one.stop()
	}
	w.pass(40 * 24 * time.Hour)
	w.invalidateLink()
	for _, one := range w.devices() {
		if one != d {
			one.start()
		}
	}
	w.pass(time.Minute)
	d.start()
}

// flood is an absence, before which Ben writes more disappearing messages than a ratchet can skip, and one that stays.
func flood(w *world, d *device) {
	ben := w.founder()
	if d == ben || w.flooded || d.frozenAt.Load() != nil {
		return
	}
	w.flooded = true
	w.sync()
	d.stop()
	w.pass(30 * time.Second)
	w.setTimer(ben, timerS)
	for range mls.MaxForward + 100 {
		_, err := ben.SendMessage(ctx, w.chat, "noise", nil, "")
		w.must(err)
	}
	w.pass(10 * time.Second)
	w.setTimer(ben, 0)
	w.pass(10 * time.Second)
	w.step++
	say(w, ben)
	absence(w, d)
	w.sync()
}

// answerPrompts does what the page asks of a user when all devices are online.
func (w *world) answerPrompts(d *device) {
	for _, lost := range d.owner.lost {
		_ = d.RevokeDevice(ctx, lost) // refused if this device does not know it, or has revoked it
	}
	chats, err := d.Chats(ctx)
	w.must(err)
	for _, v := range chats {
		id, err := demes.ParseChatID(v.ID)
		w.must(err)
		if len(v.CanContinue) > 0 && d.owner == w.ben {
			w.tracef("%s continues without %v", d.name, v.CanContinue)
			w.decide(d, d.ContinueChat(ctx, id, nil))
			w.removeUnheardLeavers(v)
		}
		if v.Apart != nil && v.Apart.Step == demes.ApartConfirm {
			w.tracef("%s joins the others", d.name)
			w.decide(d, d.JoinThem(ctx, id))
		}
	}
	asksForInvite := d.view().Apart != nil && d.view().Apart.Step == demes.ApartAskInvite
	if d.owner.wantsIn && (d.needsLink && !d.isMember() || asksForInvite) && w.renewLink() == nil {
		w.tracef("%s gets a new link", d.name)
		d.owner.hasReturned = d.owner.hasReturned || asksForInvite
		_, err := d.Join(ctx, w.link, "", "")
		w.decide(d, err)
	}
}

// removeUnheardLeavers has Ben remove the people who have left while he was away, when he continues the chat. All who
// knew of their leaving may be lost or out, and a device that is out does not dial the members after a restart.
func (w *world) removeUnheardLeavers(v demes.ChatView) {
	for _, p := range w.people() {
		isUnheard := !p.wantsIn && !p.membership.synced
		at := slices.IndexFunc(v.Members, func(m demes.MemberView) bool { return m.Account == p.account.String() })
		if v.ID != w.chat.String() || !isUnheard || at < 0 {
			continue
		}
		w.tracef("Ben removes %s", p.name)
		target, err := demes.ParseDeviceID(v.Members[at].Device)
		w.must(err)
		w.decide(w.founder(), w.founder().RemoveMember(ctx, w.chat, target))
		w.invalidateLink()
	}
}

// resendOverdue gives a new time to the scheduled messages that a device says were not sent.
func (w *world) resendOverdue(d *device) {
	all, _ := d.Scheduled(ctx, w.chat)
	for _, v := range all {
		if v.Problem != nil && v.Problem.Code == demes.CodeOverdue {
			w.tracef("%s sends %s now", d.name, v.Text)
			_, err := d.Reschedule(ctx, w.chat, v.ID, nil, new(time.Now()))
			w.decide(d, err)
			w.pass(2 * time.Second) // until the user's other device knows
		}
	}
}
