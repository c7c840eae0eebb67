package featuretest

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/schedule"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/profile/preferences"
)

type scheduleWorld struct {
	*nodetest.World
	t       *testing.T
	ann, bo *nodetest.Person
	chat    demes.ChatID
}

func inScheduleWorld(t *testing.T, test func(w *scheduleWorld)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &scheduleWorld{World: nodetest.ForTest(t), t: t}
		w.ann, w.bo = w.Add("Ann"), w.Add("Bo")
		w.chat = w.Group("Ducks", w.ann, w.bo)
		test(w)
	})
}

func (w *scheduleWorld) must(_ any, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *scheduleWorld) schedule(p *nodetest.Person, text string, in time.Duration) string {
	w.t.Helper()
	v, err := p.Schedule(ctx, w.chat, text, nil, time.Now().Add(in), "")
	w.must(v, err)
	return v.ID
}

// after lets time pass, and checks what the chat has then, and what somebody has scheduled. A problem is marked with "!".
func (w *scheduleWorld) after(wait time.Duration, p *nodetest.Person, want string) {
	w.t.Helper()
	time.Sleep(wait)
	page, _, err := p.Messages(ctx, w.chat, 0, 0, 100)
	w.must(page, err)
	waiting, err := p.Scheduled(ctx, w.chat)
	w.must(waiting, err)
	var got [2][]string
	for i, all := range [][]demes.MessageView{page, waiting} {
		for _, m := range all {
			got[i] = append(got[i], m.Text+map[bool]string{true: "!"}[m.Problem != nil])
		}
	}
	if fmt.Sprint(got[0], got[1]) != want || p.View(w.chat).Desk.Scheduled != len(waiting) {
		w.t.Fatalf("%s has %v, want %s", p.Name, got, want)
	}
}

func TestAMessageIsSentOnceAtItsTimeWithoutAMajority(t *testing.T) {
	inScheduleWorld(t, func(w *scheduleWorld) {
		w.ann.Stop()
		w.schedule(w.bo, "two", 2*time.Minute)
		first, gone := w.schedule(w.bo, "1", time.Hour), w.schedule(w.bo, "never", time.Minute)
		w.must(w.bo.Reschedule(ctx, w.chat, first, new("one"), new(time.Now().Add(time.Minute))))
		w.must(nil, w.bo.CancelScheduled(ctx, w.chat, gone))
		for range 2 {
			w.must(w.bo.Schedule(ctx, w.chat, "three", nil, time.Now().Add(3*time.Minute), "the key of one call"))
		}
		w.after(59*time.Second, w.bo, "[] [one two three]")
		w.after(2*time.Second, w.bo, "[one] [two three]")
		w.bo.Kill()
		time.Sleep(30 * time.Minute)
		w.bo.Start()
		w.ann.Start()
		w.after(time.Minute, w.ann, "[one two three] []")
		if err := w.bo.CancelScheduled(ctx, w.chat, first); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
			t.Errorf("what was sent is cancelled: %v", err)
		}
	})
}

func TestWhatIsOverdueOrRefusedWaitsForTheUser(t *testing.T) {
	inScheduleWorld(t, func(w *scheduleWorld) {
		late := w.schedule(w.bo, "late", time.Minute)
		w.bo.Stop()
		time.Sleep(schedule.OverdueAfter + 2*time.Minute)
		w.bo.Start()
		w.after(time.Minute, w.bo, "[] [late!]")
		w.must(w.bo.Reschedule(ctx, w.chat, late, nil, new(time.Now())))
		refused := w.schedule(w.bo, "refused", time.Minute)
		w.after(5*time.Second, w.bo, "[late] [refused]")
		w.must(nil, w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsPost: new(true)}))
		w.after(2*time.Minute, w.bo, "[late] [refused!]")
		if _, err := w.bo.Reschedule(ctx, w.chat, refused, nil, new(time.Now())); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("sending it now: %v", err)
		}
	})
}

func TestTwoDevicesShareTheScheduleAndTheFolder(t *testing.T) {
	inScheduleWorld(t, func(w *scheduleWorld) {
		phone := w.AddDevice(w.ann, "Phone")
		w.Ready(phone.Enter(w.ann.Link(w.chat)), w.ann, phone)
		apart, changed, orphan := w.schedule(w.ann, "apart", 2*time.Minute), w.schedule(w.ann, "x", time.Hour), w.schedule(phone, "orphan", 2*time.Hour)
		w.must(w.ann.SetDesk(ctx, w.chat, demes.DeskChange{Folder: new("Family")}))
		w.after(5*time.Second, phone, "[] [apart x orphan]")
		w.must(phone.Reschedule(ctx, w.chat, changed, new("changed"), new(time.Now().Add(10*time.Second))))
		w.after(40*time.Second, phone, "[changed] [apart orphan]")
		phone.Cut()
		w.must(phone.Reschedule(ctx, w.chat, apart, new("too late"), nil))
		time.Sleep(3 * time.Minute)
		phone.Heal()
		w.after(time.Minute, phone, "[changed apart] [orphan]")
		if got := phone.View(w.chat).Desk.Folder; got != "Family" {
			t.Errorf("the phone has the folder %q", got)
		}

		device, _ := demes.ParseDeviceID(phone.Describe().Device)
		phone.Stop()
		w.must(nil, w.ann.RevokeDevice(ctx, device))
		w.after(time.Minute, w.ann, "[changed apart] [orphan!]")
		w.must(w.ann.Reschedule(ctx, w.chat, orphan, nil, new(time.Now())))
		w.after(time.Minute, w.ann, "[changed apart orphan] []")
	})
}

func TestTheScheduleAtTheEdgeOfItsLimits(t *testing.T) {
	inScheduleWorld(t, func(w *scheduleWorld) {
		refused := func(text string, in time.Duration, code demes.Code) {
			t.Helper()
			if _, err := w.bo.Schedule(ctx, w.chat, text, nil, time.Now().Add(in), ""); !errors.Is(err, &demes.Error{Code: code}) {
				t.Errorf("%q in %v: %v, want %s", text, in, err, code)
			}
		}
		refused("", time.Hour, demes.CodeTextEmpty)
		refused("a", -time.Hour, demes.CodeBadInput)
		refused("a", 11*365*24*time.Hour, demes.CodeBadInput)
		for range preferences.MaxScheduled {
			w.schedule(w.bo, "a", time.Hour)
		}
		refused("a", time.Hour, demes.CodeTooMany)
	})
}

func TestADeviceThatWasOffHearsOfACancellationBeforeItSends(t *testing.T) {
	longtest.OrRace(t)
	inScheduleWorld(t, func(w *scheduleWorld) {
		phone := w.AddDevice(w.ann, "Phone")
		w.Ready(phone.Enter(w.ann.Link(w.chat)), w.ann, phone)
		cancelled := w.schedule(phone, "cancelled", time.Minute)
		w.schedule(phone, "kept", 2*time.Minute)
		w.after(5*time.Second, w.ann, "[] [cancelled kept]")
		phone.Stop()
		w.must(nil, w.ann.CancelScheduled(ctx, w.chat, cancelled))
		time.Sleep(10 * time.Minute)
		phone.Start()
		w.after(time.Minute, w.ann, "[kept] []")
	})
}

func TestAMessageThatIsOverdueThroughAFullDiskSaysSo(t *testing.T) {
	inScheduleWorld(t, func(w *scheduleWorld) {
		w.ann.Stop()
		w.schedule(w.bo, "late", time.Minute)
		full := demes.Problem(demes.CodeStorageFull, "The disk is full", "Free some space.")
		w.bo.Store.Fail(full)
		if _, err := w.bo.SendMessage(ctx, w.chat, "stalls the chat", nil, ""); err == nil {
			t.Fatal("a message is stored on a full disk")
		}
		time.Sleep(schedule.OverdueAfter + 2*time.Minute)
		w.bo.Store.Fail(nil)
		time.Sleep(time.Minute)
		all, err := w.bo.Scheduled(ctx, w.chat)
		if err != nil || len(all) != 1 || all[0].Problem == nil || all[0].Problem.Title != full.Title {
			t.Errorf("Bo has %+v, %v", all, err)
		}
	})
}
