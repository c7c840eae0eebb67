package modeltest

import (
	"iter"
	"slices"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// An outing is one entry of an agenda: after a pause, some people open DeMes together.
type outing struct {
	pause   time.Duration
	present []*visitor
	ending  ending
	purpose func(*visitor) // what each of them does first; may be nil
	trouble string         // a key of relayTroubles; empty: the relay works
	mishap  mishap         // of the first one's device
}

// after is an outing that ends well.
func after(pause time.Duration, present ...*visitor) outing {
	return outing{pause: pause, present: present, ending: quits}
}

func (o outing) with(purpose func(*visitor)) outing {
	o.purpose = purpose
	return o
}

// An agenda says who visits when. It yields each outing after the one before it is over.
type agenda = iter.Seq[outing]

// An ending is how a visit ends.
type ending string

const (
	quits         ending = "quits"                // when DeMes no longer asks its user to stay
	sleeps        ending = "sleeps"               // likewise, but the lid is closed
	obeys         ending = "killed when allowed"  // at the first moment at which it no longer asks
	killedPosting ending = "killed while posting" // after its first long letters, if it has any
	quitsEarly    ending = "quits early"          // at any moment
	sleepsEarly   ending = "sleeps early"         // at any moment
	killedEarly   ending = "killed early"         // at any moment
	killedWriting ending = "killed while writing" // before any operation of its disk
)

var drawnEndings = []ending{quits, quits, quits, quits, quits, quits, quits, sleeps, obeys, obeys, killedPosting, quitsEarly, sleepsEarly, killedEarly, killedWriting}

// relayTroubles last for one outing. Only a harmless one leaves the outing a stay.
var relayTroubles = map[string]struct {
	faults                      relaytest.Faults
	isDown, forgets, isHarmless bool
}{
	"":        {isHarmless: true},
	"repeats": {faults: relaytest.Faults{Repeat: true}, isHarmless: true},
	"is slow": {faults: relaytest.Faults{Delay: 50 * time.Millisecond}, isHarmless: true},
	"drops":   {faults: relaytest.Faults{DropEvery: 3}},
	"refuses": {faults: relaytest.Faults{Refuse: "blocked: not today"}},
	"is down": {isDown: true},
	"forgets": {forgets: true, isHarmless: true},
}

var drawnTroubles = []string{"repeats", "is slow", "drops", "drops", "refuses", "refuses", "is down", "is down", "forgets"}

// byChance is an agenda of some visits by anybody. One device at a time is away for weeks.
func (w *denseWorld) byChance(visits int) agenda {
	return func(yield func(outing) bool) {
		longPauses := pick(w.world, []int{3, 6, 14})
		var absent *visitor
		var returnsAt time.Time
		for visits > 0 {
			o := outing{pause: w.drawPause(longPauses), ending: pick(w.world, drawnEndings)}
			if absent != nil && time.Now().Add(o.pause).After(returnsAt) {
				o.present, absent = []*visitor{absent}, nil
			} else {
				o.present = w.drawCompany(absent)
			}
			if o.present[0].link != "" && !w.oneIn(4) {
				o.pause = min(o.pause, time.Hour)
			}
			if absent == nil && w.oneIn(3) {
				absent, returnsAt = pick(w.world, w.visitors), time.Now().Add(o.pause+time.Duration(14+w.IntN(20))*day)
			}
			if len(o.present) > 1 && w.oneIn(3) {
				o.ending = sleeps // only who has met somebody can be the host of several voters
			}
			if !w.hasServer && w.oneIn(8) {
				o.trouble = pick(w.world, drawnTroubles)
			}
			o.mishap = w.drawMishap(o)
			visits -= len(o.present)
			if !yield(o) {
				return
			}
		}
	}
}

// drawPause returns minutes, days or weeks. longPauses is the percentage of the last.
func (w *denseWorld) drawPause(longPauses int) time.Duration {
	switch n := w.IntN(100); {
	case n < 45:
		return time.Duration(1+w.IntN(20)) * time.Minute
	case n >= 45+longPauses:
		return time.Duration(12+w.IntN(3*24)) * time.Hour
	}
	return week + time.Duration(w.IntN(12*24))*time.Hour
}

// drawCompany returns one visitor, or two who come together. Whoever has just been given a link comes soon.
func (w *denseWorld) drawCompany(absent *visitor) []*visitor {
	free := slices.DeleteFunc(slices.Clone(w.visitors), func(v *visitor) bool { return v == absent })
	if at := slices.IndexFunc(free, func(v *visitor) bool { return v.link != "" }); at >= 0 && !w.oneIn(4) {
		return free[at : at+1]
	}
	if !w.oneIn(3) { // whoever is not in the group has less reason to come
		free = slices.DeleteFunc(free, func(v *visitor) bool { return !v.hasJoined(w.chat) || w.isOut(v.owner) })
	}
	w.Shuffle(len(free), func(i, j int) { free[i], free[j] = free[j], free[i] })
	if len(free) > 1 && w.oneIn(3) {
		return free[:2]
	}
	return free[:1]
}

// hours draws a pause.
func (w *denseWorld) hours(least, most int) time.Duration {
	return time.Duration(least+w.IntN(most-least+1)) * time.Hour
}

// installed returns the first members who have no browser and are still in, in a drawn order. The voters are among them.
func (w *denseWorld) installed() []*visitor {
	all := slices.DeleteFunc(slices.Clone(w.visitors[:densePeople]), func(v *visitor) bool { return v.isBrowser() || w.isOut(v.owner) })
	w.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// holiday is an agenda that chance draws too seldom. A couple lets a guest in and writes much. Then one begins to repeat
// that, and the other posts the rest, for a third member who misses the first copies.
func (w *denseWorld) holiday() agenda {
	return func(yield func(outing) bool) {
		all := w.installed()
		if len(all) < 3 {
			return
		}
		couple := all[:2]
		_ = yield(after(w.hours(1, 24), all...)) &&
			yield(after(w.hours(1, 6), couple[0]).with(w.inviteGuest)) &&
			yield(after(time.Minute, w.visitors[len(w.visitors)-1])) &&
			yield(after(w.hours(1, 24), couple...).with(w.sendBacklog)) &&
			yield(outing{pause: w.hours(8*24, 12*24), present: couple[:1], ending: killedPosting, trouble: "is slow"}) &&
			yield(after(time.Minute, couple[1])) &&
			yield(after(w.hours(6*24+2, 7*24-2), all[2]))
	}
}

// nap is another: the host's lid is closed while the others let a guest in, and write.
func (w *denseWorld) nap() agenda {
	return func(yield func(outing) bool) {
		all := w.installed()
		if !yield(outing{pause: w.hours(1, 24), present: all, ending: sleeps}) {
			return
		}
		at := slices.IndexFunc(all, func(v *visitor) bool { return v.wasHost })
		if at < 0 || len(all) < 3 {
			return
		}
		others := slices.Delete(slices.Clone(all), at, at+1)
		_ = yield(after(w.hours(1, 6), others[0]).with(w.inviteGuest)) &&
			yield(after(time.Minute, w.visitors[len(w.visitors)-1])) &&
			yield(after(w.hours(1, 6), others...).with(w.sendText)) &&
			yield(after(w.hours(1, 24), all[at]))
	}
}

// everybody is an agenda in which, after a pause, each device visits once and alone.
func (w *denseWorld) everybody(pause time.Duration) agenda {
	return func(yield func(outing) bool) {
		for _, v := range w.visitors {
			if !yield(outing{pause: pause, present: []*visitor{v}, ending: quits}) {
				return
			}
			pause = time.Minute
		}
	}
}
