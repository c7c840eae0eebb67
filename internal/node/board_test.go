package node_test

import (
	"bytes"
	"errors"
	"image"
	"image/color"
	"image/png"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// photoIn returns a photo of one shade of grey.
func photoIn(t *testing.T, shade uint8) []byte {
	t.Helper()
	var photo bytes.Buffer
	succeeds(t, png.Encode(&photo, image.NewPaletted(image.Rect(0, 0, 40, 30), color.Palette{color.Gray{Y: shade}})))
	return photo.Bytes()
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func isRefused(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
		t.Errorf("%s: got %v, want it refused", what, err)
	}
}

// allSee waits until something is true of a chat for all people.
func allSee(w *nodetest.World, id demes.ChatID, what string, is func(demes.ChatView) bool, people ...*nodetest.Person) {
	w.Until(what, func() bool {
		return !slices.ContainsFunc(people, func(p *nodetest.Person) bool { return !is(p.View(id)) })
	})
}

// hasPicture returns a test for the picture of a person in a chat.
func hasPicture(of *nodetest.Person, picture string) func(demes.ChatView) bool {
	account := of.Describe().Account
	return func(v demes.ChatView) bool {
		return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Account == account && m.Picture == picture })
	}
}

func TestTheBoardOutlastsTimersClearingAndRestartsAndReachesJoiners(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		ann, bo := w.Add("Ann"), w.Add("Bo")
		id := w.Group("Ducks", ann, bo)
		isRefused(t, "a member's description", bo.SetDescription(ctx, id, "mine"))
		isRefused(t, "a member's picture", bo.SetChatPicture(ctx, id, photoIn(t, 1)))
		isRefused(t, "a member's setting", bo.SetSettings(ctx, id, demes.SettingsChange{AdminsPost: new(true)}))

		succeeds(t, ann.SetSettings(ctx, id, demes.SettingsChange{DisappearAfterS: new(int64(1)), AdminsPost: new(true)}))
		succeeds(t, ann.SetDescription(ctx, id, "first"))
		succeeds(t, ann.SetDescription(ctx, id, "We feed\nthe ducks"))
		succeeds(t, ann.SetChatPicture(ctx, id, photoIn(t, 200)))
		succeeds(t, bo.SetPicture(photoIn(t, 100)))
		isWhole := func(v demes.ChatView) bool {
			return v.Description == "We feed\nthe ducks" && v.Picture != "" && v.Settings.AdminsPost && hasPicture(bo, bo.Describe().Picture)(v)
		}
		allSee(w, id, "the board is shown", isWhole, ann, bo)
		timed := ann.Say(id, "soon gone")
		succeeds(t, ann.Pin(ctx, id, timed, true))
		allSee(w, id, "the message is pinned", func(v demes.ChatView) bool { return len(v.Pins) == 1 }, ann, bo)
		allSee(w, id, "the pin expires with it", func(v demes.ChatView) bool { return len(v.Pins) == 0 }, ann, bo)
		succeeds(t, ann.ClearHistory(ctx, id))
		ann.Stop()
		ann.Start()
		cy := w.Add("Cy")
		cy.Enter(ann.Link(id))
		allSee(w, id, "the board is still shown", isWhole, ann, bo, cy)
		former := cy.View(id).Picture
		for _, picture := range []string{former, bo.Describe().Picture} {
			if jpeg, err := cy.Picture(ctx, picture); err != nil || demes.PictureID(jpeg) != picture {
				t.Errorf("Cy reads a picture of %d bytes: %v", len(jpeg), err)
			}
		}

		succeeds(t, ann.SetChatPicture(ctx, id, nil))
		succeeds(t, ann.SetDescription(ctx, id, ""))
		succeeds(t, bo.LeaveChat(ctx, id))
		allSee(w, id, "the board is empty", func(v demes.ChatView) bool { return v.Picture == "" && v.Description == "" && len(v.Members) == 2 }, ann, cy)
		for _, picture := range []string{former, bo.Describe().Picture} {
			if _, err := cy.Picture(ctx, picture); err == nil {
				t.Error("Cy still has a picture that is gone")
			}
		}
	})
}

func TestAPictureReachesLaterChatsAndOtherDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		laptop := w.AddDevice(ann, "Laptop")
		succeeds(t, ann.SetPicture(photoIn(t, 10)))
		first := ann.Describe().Picture
		shared := w.Group("Ducks", ann, laptop)
		apart := w.Group("Geese", bo, laptop)
		allSee(w, apart, "Bo sees it through the laptop", hasPicture(ann, first), bo)

		ann.Stop()
		succeeds(t, laptop.SetPicture(photoIn(t, 250)))
		second := laptop.Describe().Picture
		ann.Start()
		w.Until("Ann's first device has the new one", func() bool { return ann.Describe().Picture == second && second != first })
		succeeds(t, ann.SetPicture(nil))
		allSee(w, apart, "it is removed for Bo", hasPicture(ann, ""), bo)
		allSee(w, shared, "it is removed for Ann", hasPicture(ann, ""), ann, laptop)
	})
}

func TestPinsFollowTheirMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		ann, bo := w.Add("Ann"), w.Add("Bo")
		id := w.Group("Ducks", ann, bo)
		var said []demes.EventID
		for range demes.MaxPins + 1 {
			message := ann.Say(id, "quack")
			said = append(said, message)
			succeeds(t, ann.Pin(ctx, id, message, true))
			allSee(w, id, "it is pinned", func(v demes.ChatView) bool { return slices.Contains(v.Pins, message.String()) }, ann)
		}
		are := func(pinned []demes.EventID) func(demes.ChatView) bool {
			var ids []string
			for _, message := range slices.Backward(pinned) {
				ids = append(ids, message.String())
			}
			return func(v demes.ChatView) bool { return slices.Equal(v.Pins, ids) }
		}
		allSee(w, id, "all but the oldest are pinned", are(said[1:]), ann, bo)
		isRefused(t, "a member's pin", bo.Pin(ctx, id, said[0], true))
		if pins, err := bo.Pins(ctx, id); err != nil || len(pins) != demes.MaxPins || pins[0].Text != "quack" || len(pins[0].Reactions) > 0 {
			t.Errorf("Bo lists %+v: %v", pins, err)
		}

		succeeds(t, ann.Pin(ctx, id, said[1], false))
		succeeds(t, ann.DeleteMessage(ctx, id, said[2]))
		allSee(w, id, "two are gone", are(said[3:]), ann, bo)
		succeeds(t, bo.DeleteHere(ctx, id, said[3]))
		bo.Stop()
		bo.Start()
		allSee(w, id, "Bo lacks one more", are(said[4:]), bo)

		if err := ann.SetSettings(ctx, id, demes.SettingsChange{History: new(true)}); err != nil {
			t.Fatal(err)
		}
		link, _, err := ann.Invite(ctx, id, 0, 0)
		succeeds(t, err)
		cy := w.Add("Cy")
		cy.Enter(link)
		allSee(w, id, "the history brings the pins", func(v demes.ChatView) bool { return len(v.Pins) > 0 && are(said[3:])(v) }, cy)
		succeeds(t, cy.ClearHistory(ctx, id))
		allSee(w, id, "clearing takes them", are(nil), cy)

		two := w.Group("", ann, bo)
		succeeds(t, bo.Pin(ctx, two, bo.Say(two, "between us"), true))
		allSee(w, two, "anybody pins in a conversation", func(v demes.ChatView) bool { return len(v.Pins) == 1 && v.MayPin }, ann, bo)
	})
}

func TestOnlyAdminsEditWhileOnlyTheyPost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		ann, bo := w.Add("Ann"), w.Add("Bo")
		id := w.Group("Ducks", ann, bo, w.Add("Cy"))
		remark := bo.Say(id, "a remark")
		succeeds(t, bo.EditMessage(ctx, id, remark, "edited before"))
		w.Settle(id, bo.Say(id, "more"), ann, bo)

		bo.Cut()
		succeeds(t, ann.SetSettings(ctx, id, demes.SettingsChange{AdminsPost: new(true)}))
		allSee(w, id, "it is set", func(v demes.ChatView) bool { return v.Settings.AdminsPost }, ann)
		succeeds(t, bo.EditMessage(ctx, id, remark, "unaware"))
		bo.Say(id, "behind the edit")
		bo.Heal()
		allSee(w, id, "the edit has its place", func(v demes.ChatView) bool { return v.Position == 3 }, ann, bo)
		isRefused(t, "a member's edit", bo.EditMessage(ctx, id, remark, "aware"))
		for _, when := range []string{"at first", "after a restart"} {
			if m, err := ann.FindMessage(ctx, id, remark); err != nil || m.Text != "edited before" {
				t.Errorf("%s, Ann sees %q: %v", when, m.Text, err)
			}
			ann.Stop()
			ann.Start()
		}
		second := w.AddDevice(ann, "Ann2")
		second.Enter(ann.Link(id))
		time.Sleep(time.Minute)
		if m, err := second.FindMessage(ctx, id, remark); err != nil || m.Text != "edited before" {
			t.Errorf("a device that has joined later shows %q: %v", m.Text, err)
		}
		succeeds(t, bo.DeleteMessage(ctx, id, remark))
	})
}

func TestOnlyAdminsPostWhileThatIsSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		ann, bo := w.Add("Ann"), w.Add("Bo")
		id := w.Group("Ducks", ann, bo, w.Add("Cy"))
		before := bo.Say(id, "before")
		w.Settle(id, before, ann, bo)
		succeeds(t, ann.MarkRead(ctx, id, 1))

		bo.Cut()
		succeeds(t, ann.SetSettings(ctx, id, demes.SettingsChange{AdminsPost: new(true)}))
		isSet := func(v demes.ChatView) bool { return v.Settings.AdminsPost }
		allSee(w, id, "it is set", isSet, ann)
		unaware := bo.Say(id, "unaware")
		bo.Heal()
		allSee(w, id, "Bo's message has its place", func(v demes.ChatView) bool { return isSet(v) && v.Position == 2 }, ann, bo)
		_, err := bo.SendMessage(ctx, id, "aware", nil, "")
		isRefused(t, "a member's message", err)
		news := ann.Say(id, "news")
		w.Settle(id, news, ann, bo)
		succeeds(t, bo.React(ctx, id, news, "👍", true))

		succeeds(t, ann.SetSettings(ctx, id, demes.SettingsChange{AdminsPost: new(false)}))
		allSee(w, id, "it is over", func(v demes.ChatView) bool { return !isSet(v) }, ann, bo)
		after := bo.Say(id, "after")
		w.Settle(id, after, ann, bo)
		ann.Stop()
		ann.Start()
		all, _, err := ann.Messages(ctx, id, 0, 0, 10)
		if err != nil || len(all) != 4 || all[0].Text != "before" || all[1].Text != "" || !all[1].Discarded || len(all[2].Reactions) != 1 || all[3].Text != "after" {
			t.Errorf("Ann sees %+v: %v", all, err)
		}
		if unread := ann.View(id).Desk.Unread; unread != 1 {
			t.Errorf("Ann has %d unread messages, want 1", unread)
		}
		if own, err := bo.FindMessage(ctx, id, unaware); err != nil || own.State != demes.StateFailed || own.Text != "unaware" {
			t.Errorf("Bo sees his message as %+v: %v", own, err)
		}
	})
}
