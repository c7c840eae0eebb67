package node_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// isNotified checks the notifications and withdrawals since the last call, once none is held any more.
func (p *party) isNotified(when, want string) {
	p.w.t.Helper()
	time.Sleep(20 * time.Second)
	p.mu.Lock()
	defer p.mu.Unlock()
	var got []string
	for _, e := range p.seen {
		if n, is := e.Detail.(demes.NotifyView); is && n.Corrects && n.Silent {
			got = append(got, fmt.Sprintf("now %d %s", n.Count, n.Text))
		} else if is && n.Change == nil {
			got = append(got, fmt.Sprintf("%d %s", n.Count, n.Text))
		} else if e.Type == "withdraw" {
			got = append(got, "withdrawn")
		}
	}
	p.seen = nil
	if strings.Join(got, ", ") != want {
		p.w.t.Errorf("%s: %s is told %q, want %q", when, p.name, got, want)
	}
}

func TestOnlyWhatIsUnreadOnAllDevicesIsToldAndOnce(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo", "Cy")
		ann, bo := all[0], all[1]
		laptop := w.secondDevice(ann, id)
		readAll := func() {
			time.Sleep(time.Second)
			ann.ok(ann.MarkRead(ctx, id, ann.chat(id).Position))
		}
		laptop.isNotified("at first", "")

		bo.say(id, "seen")
		readAll()
		laptop.isNotified("read on the other device", "")
		bo.say(id, "unseen")
		laptop.isNotified("not read", "1 unseen")
		readAll()
		laptop.isNotified("read later", "withdrawn")
		oops := bo.writes(id, "oops")
		laptop.isNotified("another message", "1 oops")
		bo.ok(bo.DeleteMessage(ctx, id, oops))
		laptop.isNotified("deleted", "withdrawn")

		laptop.close()
		bo.say(id, "old")
		readAll()
		time.Sleep(time.Minute)
		laptop.open()
		laptop.isNotified("all was read meanwhile", "")

		laptop.close()
		bo.say(id, "old too")
		readAll()
		var last demes.EventID
		for i := range 120 { // more than one live event holds
			last = bo.writes(id, fmt.Sprint("new ", i))
		}
		time.Sleep(time.Minute)
		ann.close()
		laptop.open()
		laptop.isNotified("a part was read on a device that is off now", "120 new 119")

		laptop.restart()
		bo.ok(bo.React(ctx, id, last, "👍", true))
		laptop.isNotified("a reaction after a restart", "")
	})
}

func TestASleeperIsNotToldWhatIsReadElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		phone := w.secondDevice(ann, id)
		phone.ok(phone.SetPower(demes.Power{Mode: demes.PowerAsleep, Phone: true}))
		time.Sleep(time.Minute)
		bo.say(id, "seen")
		time.Sleep(time.Second)
		ann.ok(ann.MarkRead(t.Context(), id, ann.chat(id).Position))
		phone.isNotified("read on the computer", "")
		bo.say(id, "unseen")
		phone.isNotified("not read", "1 unseen")
	})
}

func TestANotificationSaysWhatAMessageBringsUnlessThatIsHidden(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		w.files = true
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		done := func(_ any, err error) { bo.ok(err) }
		told := func(want demes.NotifyView) {
			t.Helper()
			time.Sleep(5 * time.Second)
			ann.mu.Lock()
			defer ann.mu.Unlock()
			var got demes.NotifyView
			for _, e := range ann.seen {
				if n, is := e.Detail.(demes.NotifyView); is {
					got = n
				}
			}
			want.Message, want.Count = got.Message, 1
			if got != want {
				t.Errorf("told %+v, want %+v", got, want)
			}
		}
		done(bo.SendFile(ctx, id, demes.NewFile{Name: "a.webm", Type: "audio/webm", Voice: true, DurationMs: 7_000}, -1, strings.NewReader("x"), ""))
		told(demes.NotifyView{Title: "Ducks", From: "Bo", Text: "voice message", Kind: demes.NotifyVoice, Uncaptioned: 1, DurationMs: 7_000})
		done(bo.SendFile(ctx, id, demes.NewFile{Name: "a.png", Type: "image/png", Caption: "look"}, -1, strings.NewReader("y"), ""))
		told(demes.NotifyView{Title: "Ducks", From: "Bo", Text: "look", Kind: demes.NotifyPhoto})
		done(bo.SendPoll(ctx, id, demes.NewPoll{Question: "Lunch?", Options: []string{"yes", "no"}}, ""))
		told(demes.NotifyView{Title: "Ducks", From: "Bo", Text: "Lunch?", Kind: demes.NotifyPoll})
		bo.say(id, "geo:52.52,13.4;u=20\nthe car")
		told(demes.NotifyView{Title: "Ducks", From: "Bo", Text: "📍 the car"})
		bo.say(id, "geo:52.52,-0.00001")
		told(demes.NotifyView{Title: "Ducks", From: "Bo", Text: "📍 52.52000, -0.00001"})

		done(ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowName)}))
		bo.say(id, "a secret")
		told(demes.NotifyView{Title: "Ducks", From: "Bo", Hidden: true})
		done(ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowNothing), Sound: new(false)}))
		ann.restart()
		bo.say(id, "another")
		told(demes.NotifyView{Hidden: true, Silent: true})
	})
}

func TestANotificationFollowsWhatIsUnread(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo", "Cy")
		ann, bo, cy := all[0], all[1], all[2]
		done := func(_ any, err error) { ann.ok(err) }
		writes := func(p *party, text string) demes.EventID {
			t.Helper()
			sent := p.writes(id, text)
			ann.isNotified("a new message", "1 "+text)
			return sent
		}
		first, second := writes(bo, "at six"), writes(bo, "oops")
		bo.ok(bo.DeleteMessage(ctx, id, second))
		ann.isNotified("the last one is deleted", "now 1 at six")
		bo.ok(bo.EditMessage(ctx, id, first, "at seven"))
		ann.isNotified("edited", "now 1 at seven")
		bo.ok(bo.React(ctx, id, first, "👍", true))
		ann.isNotified("a reaction", "")
		writes(cy, "rude")
		ann.blocks(cy, true)
		ann.isNotified("its author is blocked", "now 1 at seven")
		ann.ok(ann.DeleteHere(ctx, id, writes(bo, "dull")))
		ann.isNotified("deleted here", "now 1 at seven")
		done(ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowName)}))
		ann.isNotified("texts are hidden", "now 1 ")
		ann.keeps(id, demes.DeskChange{Notify: new(demes.NotifyMentions)})
		ann.isNotified("only mentions", "withdrawn")
		done(ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowText)}))

		bo.answers(id, first, "to himself")
		ann.isNotified("a reply to somebody else", "")
		status := bo.answers(id, ann.writes(id, "how far?"), "0")
		ann.isNotified("a reply to her", "1 0")
		for i := range 9 {
			bo.ok(bo.EditMessage(ctx, id, status, fmt.Sprint(i+1)))
			time.Sleep(time.Second)
		}
		ann.isNotified("edited again and again", "now 1 1, now 1 2, now 1 3, now 1 4, now 1 ")
		ann.ok(ann.ClearHistory(ctx, id))
		ann.isNotified("cleared", "withdrawn")

		ann.keeps(id, demes.DeskChange{Notify: new(demes.NotifyAll)})
		writes(bo, "stays")
		ann.ok(ann.SetSettings(ctx, id, demes.SettingsChange{DisappearAfterS: new(int64(30))}))
		time.Sleep(time.Second)
		writes(bo, "fades")
		ann.isNotified("expired", "now 1 stays")
	})
}
