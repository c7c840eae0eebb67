package modeltest

import (
	"cmp"
	"time"

	"github.com/demes-chat/demes"
)

// maxSleep is after how long the battery of a suspended device is empty. A suspended day costs processor time.
const maxSleep = 3 * day

// follow plays an agenda. act is what each visitor does; nil: they only look.
func (w *denseWorld) follow(plan agenda, act func(*visitor)) {
	for o := range plan {
		w.goOut(o, act)
	}
}

// goOut plays one outing, and has it judged.
func (w *denseWorld) goOut(o outing, act func(*visitor)) {
	w.wait(o.pause)
	w.step++
	w.troubleRelay(o.trouble)
	for _, v := range o.present {
		w.tracef("day %.1f: %s visits, and %s", w.today(), v.name, o.ending)
		if o.ending == killedWriting {
			planKill(w.world, v.device)
		}
		w.open(v)
	}
	w.beginMishap(o)
	w.look(o)
	for _, v := range o.present {
		if v.isRunning() {
			w.answerPrompts(v)
		}
		if v.isRunning() && o.purpose != nil {
			o.purpose(v)
		}
		if v.isRunning() && act != nil {
			act(v)
		}
	}
	w.outlastMishap(o)
	w.linger(o)
	for i, v := range o.present {
		if i > 0 && v.isRunning() {
			w.observe(v) // the one before it took time to quit
		}
		w.end(v, o.ending)
	}
	w.troubleRelay("")
}

// wait lets a pause pass.
func (w *denseWorld) wait(pause time.Duration) {
	for _, v := range w.visitors {
		if !v.sleptAt.IsZero() && time.Since(v.sleptAt)+pause > maxSleep {
			v.sleptAt = time.Time{}
			v.kill()
		}
	}
	w.pass(pause)
}

func (w *denseWorld) troubleRelay(name string) {
	trouble, relay := relayTroubles[name], w.allRelays[0]
	if name != "" {
		w.tracef("the relay %s", name)
	}
	relay.SetFaults(trouble.faults)
	relay.SetDown(trouble.isDown)
	w.relayFails = !trouble.isHarmless
	if trouble.forgets {
		relay.Forget()
		w.relayLost = time.Now()
	}
}

// open starts or wakes a device.
func (w *denseWorld) open(v *visitor) {
	v.isUnseen, v.sleptAt = true, time.Time{}
	v.setOffline(false)
	v.lid.open()
	if v.isRunning() {
		v.NetworkChanged() // ends a backoff that a stopped process would not have begun
	}
	v.start()
}

func (e ending) isEarly() bool { return e != quits && e != sleeps && e != obeys }

// moment draws a short time. Most are shorter than a letter takes.
func (w *denseWorld) moment() time.Duration {
	return time.Duration(w.IntN(50<<w.IntN(8))) * time.Millisecond
}

// look lets the time pass before the users act. One in a hurry does not wait for the mail.
func (w *denseWorld) look(o outing) {
	if o.ending == killedPosting {
		w.awaitFirstParts()
		return
	}
	if o.ending.isEarly() {
		w.pass(w.moment())
		return
	}
	w.pass(glance)
	if len(o.present) > 1 {
		w.pass(time.Minute / 2) // long enough for an election
	}
	for _, v := range o.present {
		w.await(time.Minute, func() bool { return w.relayFails || v.view().Mail == "" })
	}
}

// awaitFirstParts returns when the public relay has stored a few more parts, or after a glance.
func (w *denseWorld) awaitFirstParts() {
	stored := func() (size int) {
		for _, note := range w.allRelays[0].Events() {
			size += len(note.Content)
		}
		return size
	}
	enough := stored() + (6+w.IntN(24))*mailPartBytes
	for end := time.Now().Add(glance); stored() < enough && time.Now().Before(end); {
		w.pass(2 * delayMs * time.Millisecond)
	}
}

// answerPrompts opens a link that the user was given, and does what the page asks.
func (w *denseWorld) answerPrompts(v *visitor) {
	if v.link != "" {
		v.openedAt = cmp.Or(v.openedAt, time.Now())
		if w.request(v, "opens a link", func() error { return errorOf(v.Join(ctx, v.link, "", "")) }) {
			v.link = ""
		}
	}
	if !v.isRunning() {
		return
	}
	if apart := v.view().Apart; apart != nil && apart.Step == demes.ApartConfirm {
		w.request(v, "joins the others", func() error { return v.JoinThem(ctx, w.chat) })
	}
}

// linger lets the time pass until the users go, and has the judge look at their devices.
func (w *denseWorld) linger(o outing) {
	switch {
	case o.ending == killedPosting:
	case o.ending.isEarly():
		w.pass(w.moment())
	case o.ending != obeys:
		w.pass(glance)
	}
	isStay := !o.ending.isEarly() && !w.relayFails && !o.mishap.isFinal
	for _, v := range o.present {
		if isStay {
			w.judgeKeepOpen(v)
		}
	}
	// Whoever is killed at once may not have posted a receipt or a request, and so that is no stay.
	isStay = isStay && o.ending != obeys
	for _, v := range o.present {
		if isStay {
			w.letPost(v)
			w.judgeDelay(v)
		}
	}
	w.judgeSigns(o.present, isStay)
}

// letPost waits until a device has stopped posting. No sign asks for that if it only repeats what others wrote.
func (w *denseWorld) letPost(v *visitor) {
	const gap = 3 * time.Second // letters are 2 s apart
	for range time.Minute / gap {
		sent := v.traffic.up.Load()
		w.pass(gap)
		if v.traffic.up.Load()-sent < minNoteBytes {
			return
		}
	}
}

func (w *denseWorld) end(v *visitor, how ending) {
	if v.isRunning() {
		host := v.view().Host
		v.wasHost = host != nil && host.Device == v.id.String()
	}
	switch {
	case !v.isRunning():
	case how == quits || how == quitsEarly:
		v.isUnseen = how.isEarly() // messages still arrive while it closes
		v.stop()
	case how == sleeps || how == sleepsEarly:
		v.sleptAt = time.Now()
		v.lid.close()
		v.setOffline(true)
	default:
		v.kill()
	}
	v.mishap = mishap{}
	v.disk.mend()
	v.reap()
	v.visitEnds = append(v.visitEnds, time.Now())
}

// await reports whether a condition comes to hold within a timeout.
func (w *denseWorld) await(timeout time.Duration, holds func() bool) bool {
	for began := time.Now(); !holds(); w.pass(max(time.Second/4, time.Since(began)/4)) {
		if time.Since(began) >= timeout {
			return false
		}
	}
	return true
}

// did traces a user's request, and reports whether the device has accepted it.
func (w *denseWorld) did(v *visitor, request string, err error) bool {
	w.tracef("    %s %s", v.name, request)
	if err != nil && v.isRunning() {
		w.refused(v.device, err)
	}
	return err == nil
}

func (w *denseWorld) today() float64 { return inDays(time.Since(w.began)) }
