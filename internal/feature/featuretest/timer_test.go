package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func (w *mailWorld) setTimer(p *nodetest.Person, seconds int64) {
	w.t.Helper()
	w.must(p.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: &seconds}))
}

func (w *mailWorld) wantTimer(seconds int64, people ...*nodetest.Person) {
	w.t.Helper()
	time.Sleep(time.Minute)
	for _, p := range people {
		if v := p.View(w.chat); v.Settings.DisappearAfterS != seconds || v.PendingSettings != nil {
			w.t.Fatalf("%s has a timer of %d s, and %+v waiting; want %d s", p.Name, v.Settings.DisappearAfterS, v.PendingSettings, seconds)
		}
	}
}

// chatOfTwo returns the person who started a private chat, and the other one.
func (w *mailWorld) chatOfTwo() (ann, bo *nodetest.Person) {
	ann, bo = w.person("Ann"), w.person("Bo")
	w.chat = w.Group("", ann, bo)
	return ann, bo
}

func TestBothSetThePrivateChatsTimer(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.chatOfTwo()
		ann.Kill()
		w.setTimer(bo, 3600)
		bo.Say(w.chat, "The door code is 4711")
		bo.Stop()
		bo.Start()
		v := bo.View(w.chat)
		if v.PendingSettings == nil || v.PendingSettings.DisappearAfterS != 3600 {
			t.Errorf("%+v waits, want the timer", v.PendingSettings)
		}
		if len(v.PendingChanges) != 1 || v.PendingChanges[0].By.Name != "Bo" {
			t.Errorf("the pending lines are %+v, want Bo's", v.PendingChanges)
		}

		ann.Start()
		w.wantTimer(3600, ann, bo)
		if w.last(ann).ExpiresAt == nil {
			t.Error("the message after the request has no timer")
		}
		lines, err := ann.Changes(ctx, w.chat)
		w.must(err)
		isTimer := func(c demes.ChangeView) bool { return c.Kind == demes.ChangeTimer }
		if at := slices.IndexFunc(lines, isTimer); at != len(lines)-1 || lines[at].By.Name != "Bo" {
			t.Errorf("the lines are %+v, want one timer, by Bo", lines)
		}

		w.setTimer(ann, 7200)
		w.wantTimer(7200, ann, bo)
		w.setTimer(bo, 600)
		w.setTimer(bo, 0)
		w.wantTimer(0, ann, bo)
		ann.Stop()
		ann.Start()
		w.wantTimer(0, ann, bo)
	})
}

func TestATimerRequestTravelsByMail(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.chatOfTwo()
		w.turnOn(ann)
		time.Sleep(time.Minute)
		w.Close()
		w.visit(bo, func() { w.setTimer(bo, 86_400) })
		w.visit(ann)
		w.visit(bo, func() { w.wantTimer(86_400, bo) })
	})
}

func TestATimerRequestYieldsToALaterChange(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.chatOfTwo()
		w.setTimer(bo, 3600)
		w.wantTimer(3600, ann, bo)
		w.must(ann.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(0)), Copies: new(2)})) // posts no request
		w.wantTimer(0, ann, bo)
		ann.Stop()
		ann.Start()
		w.wantTimer(0, ann, bo)
	})
}

func TestOnlyThePartnerOfAPrivateChatRequestsATimer(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.chatOfTwo()
		private, hour := w.chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}
		for _, group := range []demes.ChatID{w.Group("Ducks", ann, bo), w.Group("", ann, bo, w.person("Cy"))} {
			if bo.View(group).MaySetTimer || bo.SetSettings(ctx, group, hour) == nil {
				t.Errorf("a mere member may set the timer of %q", bo.View(group).Title)
			}
		}
		if bo.SetSettings(ctx, private, demes.SettingsChange{DisappearAfterS: hour.DisappearAfterS, Copies: new(2)}) == nil {
			t.Error("the partner changes another setting along with the timer")
		}
		w.blocks(ann, bo, true)()
		w.setTimer(bo, 3600)
		w.wantTimer(0, ann)
	})
}
