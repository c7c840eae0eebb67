package modeltest

import (
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// A decree is a change of a setting by Ben's first device. The text that he writes next shows when it has settled.
type decree struct {
	at     time.Time
	marker *item // nil: he was killed before it
}

func (d decree) hadSettledAt(t time.Time) bool {
	return d.marker != nil && !d.marker.settledAt.IsZero() && d.marker.settledAt.Before(t)
}

func (w *denseWorld) changeSettings(v *visitor, request string, change demes.SettingsChange) bool {
	return w.request(v, request, func() error { return v.SetSettings(ctx, w.chat, change) })
}

// decree returns nil unless the device is Ben's first, and accepts the change.
func (w *denseWorld) decree(v *visitor, request string, change demes.SettingsChange) *decree {
	if v != w.visitors[0] || !w.changeSettings(v, request, change) {
		return nil
	}
	return &decree{at: time.Now(), marker: w.write(v, w.chat, 20)}
}

// switchHistory turns the history on or off. A link that is made meanwhile may be opened afterwards.
func (w *denseWorld) switchHistory(v *visitor) {
	isOn := len(w.historySwitches)%2 == 0
	request := map[bool]string{true: "turns the history on", false: "turns the history off"}[isOn]
	if d := w.decree(v, request, demes.SettingsChange{History: &isOn}); d != nil {
		w.historySwitches = append(w.historySwitches, *d)
		if isOn {
			w.inviteGuest(v)
		}
	}
}

// mayHaveJoinedWithHistory reports whether the history may have been on when a device was let in.
func (w *denseWorld) mayHaveJoinedWithHistory(v *visitor) bool {
	for span := range slices.Chunk(w.historySwitches, 2) {
		isBefore := v.hasJoined(w.chat) && v.joinedAt[w.chat].Before(span[0].at)
		isAfter := len(span) == 2 && span[1].hadSettledAt(v.openedAt)
		if !isBefore && !isAfter {
			return true
		}
	}
	return false
}

// ruleEarlier is promise C3.
const ruleEarlier rule = "earlier"

// judgeEarlier checks an item that a device shows for the first time.
func (w *denseWorld) judgeEarlier(v *visitor, it *item) {
	mayRead := func(own *visitor) bool { return !own.invitedAt.After(it.settledAt) || w.mayHaveJoinedWithHistory(own) }
	isJudged := it.chat == w.chat && it.kind != kindEdit && !it.settledAt.IsZero()
	if isJudged && !slices.ContainsFunc(w.devicesOf(v.owner), mayRead) {
		w.flag(ruleEarlier, v, "reads %s, which had settled before its person was invited", it.word)
	}
}

// closePosting lets only admins post, for good.
func (w *denseWorld) closePosting(v *visitor) {
	if w.postingClosed == nil {
		w.postingClosed = w.decree(v, "lets only admins post", demes.SettingsChange{AdminsPost: new(true)})
	}
}

// mayBeBarred reports whether an item may be ordered where only admins post.
func (w *denseWorld) mayBeBarred(it *item) bool {
	if w.postingClosed == nil || it.chat != w.chat || w.isAdmin(it.author.owner) {
		return false
	}
	hadSettled := it.kind != kindEdit && !it.settledAt.IsZero() && it.settledAt.Before(w.postingClosed.at)
	return !hadSettled
}

// judgeBarred checks that a device which knows that only admins post shows no later text or edit of a member.
func (w *denseWorld) judgeBarred(v *visitor, shown map[string]demes.MessageView) {
	for _, it := range w.items {
		_, isShown := shown[it.word]
		if !isShown || it.author.owner == v.owner || !w.mayBeBarred(it) || !w.postingClosed.hadSettledAt(it.writtenAt) {
			continue
		}
		if shown[w.postingClosed.marker.word].Position != nil {
			w.flag(ruleOut, v, "knows that only admins post, and shows %s", w.describeItem(it))
		}
	}
}
