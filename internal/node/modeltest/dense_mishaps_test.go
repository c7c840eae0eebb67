package modeltest

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// A mishap is a kill or a full disk during one visit. The zero value is none.
type mishap struct {
	operation int           // of the disk, at which it begins
	inRequest bool          // operations count from the user's first request, and not from the opening
	fullFor   time.Duration // 0: it is a kill
	isFinal   bool          // the user gives up. Otherwise they restart DeMes or wait for room, and repeat what has failed
}

// wholeVisit is longer than any visit.
const wholeVisit = day

// ruleOnce is broken if a fault inside an operation leaves it half done, or its repetition does it twice.
const ruleOnce rule = "once"

func (m mishap) exists() bool { return m.operation > 0 }

// drawMishap gives one to a third of the outings, and to more of those that join or write their first messages.
func (w *denseWorld) drawMishap(o outing) mishap {
	hasOwnKill := o.ending == killedWriting || o.ending == killedPosting
	if !w.hasMishaps || hasOwnKill {
		return mishap{}
	}
	isJoining := !o.present[0].hasJoined(w.chat)
	if !w.oneIn(3) && !(isJoining && w.oneIn(2)) {
		return mishap{}
	}
	m := mishap{operation: 1 + w.IntN(2<<w.IntN(5)), inRequest: true, isFinal: w.oneIn(3)}
	if w.oneIn(2) {
		return m
	}
	m.inRequest, m.fullFor = w.oneIn(2), time.Duration(1+w.IntN(30))*time.Second
	if m.isFinal {
		m.fullFor = wholeVisit
	}
	return m
}

// beginMishap plans an outing's mishap once its device runs. A real one starts on a full disk too, by its reserve.
func (w *denseWorld) beginMishap(o outing) {
	if !o.mishap.exists() {
		return
	}
	v := o.present[0]
	w.tracef("    %s has the mishap %+v", v.name, o.mishap)
	v.mishap = o.mishap
	if !v.mishap.inRequest {
		v.planMishap()
	}
}

func (v *visitor) planMishap() {
	v.mishap.inRequest = false
	if v.mishap.fullFor > 0 {
		v.disk.planFull(v.mishap.operation, v.mishap.fullFor)
	} else {
		v.disk.planKill(anywhere, v.mishap.operation)
	}
}

// request makes a call for a user, and reports whether the device has accepted it.
func (w *denseWorld) request(v *visitor, what string, call func() error) bool {
	if v.mishap.inRequest {
		v.planMishap()
	}
	err := call()
	isInterrupted := err != nil && (!v.isRunning() || journal.IsStorageError(err))
	if isInterrupted && v.mishap.exists() && !v.mishap.isFinal {
		w.tracef("    %s %s in vain: %v", v.name, what, err)
		w.repair(v)
		err = call()
	}
	return w.did(v, what, err)
}

// requestFor is request for a call with a result.
func requestFor[T any](w *denseWorld, v *visitor, what string, call func() (T, error)) (result T, isAccepted bool) {
	isAccepted = w.request(v, what, func() (err error) {
		result, err = call()
		return err
	})
	return result, isAccepted
}

// repeatedUnless returns a call whose user checks the outcome before they repeat it.
func repeatedUnless(isDone func() bool, call func() error) func() error {
	attempts := 0
	return func() error {
		attempts++
		if attempts > 1 && isDone() {
			return nil
		}
		return call()
	}
}

// repair waits until a disk has room, and starts its device if that was killed.
func (w *denseWorld) repair(v *visitor) {
	v.disk.planKill(anywhere, 0)
	w.await(wholeVisit, func() bool { return !v.disk.isFull() })
	v.start()
}

// outlastMishap lets a mishap strike what follows the requests, such as a welcome. Unless it is final, the visit then
// goes on, and is judged like any other.
func (w *denseWorld) outlastMishap(o outing) {
	if !o.mishap.exists() || o.mishap.isFinal {
		return
	}
	v := o.present[0]
	w.pass(glance)
	w.repair(v)
	w.look(o)
	w.judgeOnce(v)
	if o.ending.isEarly() || !v.isRunning() {
		return
	}
	for _, title := range v.storedLobbies() {
		w.flag(ruleOnce, v, "has not finished founding %q", title)
	}
}

// judgeOnce checks that a device shows no message twice, and no chat whose founding has stopped.
func (w *denseWorld) judgeOnce(v *visitor) {
	for id, chat := range v.chats() {
		if chat.Phase == demes.PhaseLobby {
			w.flag(ruleOnce, v, "shows the lobby %q", chat.Title)
		}
		all, _ := v.messages(id) // none if it is out
		isShown := map[string]bool{}
		for _, m := range all {
			word := wordPattern.FindString(m.Text)
			if word != "" && isShown[word] {
				w.flag(ruleOnce, v, "shows %s twice", word)
			}
			isShown[word] = true
		}
	}
}
