package modeltest

import (
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// notOwed is everything that a device need not get. It must get all else. Each reason names its page in docs.
var notOwed = []struct {
	reason  string
	applies func(w *denseWorld, v *visitor, it *item) bool
}{
	{"security.md: a guest reads from its join on", func(_ *denseWorld, v *visitor, it *item) bool {
		return !slices.Contains(it.audience, v.owner)
	}},
	{"guide.md: who has left or is removed gets nothing more", func(w *denseWorld, v *visitor, it *item) bool {
		return w.isOut(v.owner) && (it.chat == w.chat || !v.hasJoined(it.chat))
	}},
	{"limits.md: a removal voids what its target wrote, unless that has settled", func(w *denseWorld, _ *visitor, it *item) bool {
		isKept := !it.settledAt.IsZero() && it.kind == kindText
		return w.exits[it.author.owner].isRemoval && it.chat == w.chat && !isKept
	}},
	{"limits.md: its author has left, and nobody got it in the relay's time", func(w *denseWorld, _ *visitor, it *item) bool {
		hasCopy := slices.ContainsFunc(w.visitors, func(v *visitor) bool { return v.has(it) && !w.isOut(v.owner) })
		isAtRelay := time.Since(it.promisedAt) <= noteLife && w.relayLost.Before(it.writtenAt)
		return w.isOut(it.author.owner) && it.chat == w.chat && !hasCopy && !isAtRelay
	}},
	{"limits.md: an invitation travels in a shared chat, and its author was out of it before the reader looked in time", func(w *denseWorld, v *visitor, it *item) bool {
		exit := w.exits[it.author.owner]
		wasPosted := !it.promisedAt.IsZero() && it.promisedAt.Before(exit.at) && w.relayLost.Before(it.writtenAt)
		looksInTime := func(s stay) bool { return s.at.After(it.promisedAt) && s.at.Sub(it.writtenAt) <= noteLife }
		mustArrive := wasPosted && !exit.isRemoval && slices.ContainsFunc(v.stays, looksInTime)
		return it.chat != w.chat && w.isOut(it.author.owner) && !v.hasJoined(it.chat) && !mustArrive
	}},
	{"guide.md: its user has deleted it on this device", (*denseWorld).hasDeleted},
	{"limits.md: a new device gets only what some member still has", func(w *denseWorld, v *visitor, it *item) bool {
		mayPassOn := func(other *visitor) bool { return !w.isOut(other.owner) && !w.hasDeleted(other, it) }
		return it.chat == w.chat && !slices.Contains(it.known, v) && !slices.ContainsFunc(it.known, mayPassOn)
	}},
	{"guide.md: only admins post", func(w *denseWorld, _ *visitor, it *item) bool { return w.mayBeBarred(it) }},
	{"guide.md: it may have arrived, and disappeared since", func(w *denseWorld, v *visitor, it *item) bool {
		isAfterWriting := func(at time.Time) bool {
			return !at.Before(w.firstItemOf(it.chat, it.id).writtenAt) && time.Since(at) > denseTimer-time.Hour
		}
		return w.mayHaveExpired(it) && slices.ContainsFunc(v.visitEnds, isAfterWriting)
	}},
	{"limits.md: a disappearing message waits 30 days, and only for the devices that have its keys", func(w *denseWorld, v *visitor, it *item) bool {
		hasKeys := slices.Contains(it.known, v)
		return w.mayHaveExpired(it) && (!hasKeys || time.Since(it.writtenAt) > month)
	}},
	{"limits.md: by mail, a new device gets only the files of the last 30 days", func(_ *denseWorld, v *visitor, it *item) bool {
		return it.kind == kindFile && !slices.Contains(it.known, v) && time.Since(it.writtenAt) > maxFileAge
	}},
}

func (w *denseWorld) isOwed(v *visitor, it *item) bool {
	for _, line := range notOwed {
		if line.applies(w, v, it) {
			return false
		}
	}
	return true
}

// firstItemOf returns the first item of a message, or nil. A message's id is unique only in its chat.
func (w *denseWorld) firstItemOf(chat demes.ChatID, id string) *item {
	for _, it := range w.items {
		if it.chat == chat && it.id == id {
			return it
		}
	}
	return nil
}

// mayHaveExpired reports whether an item's message had not settled when the timer was set, and is older than that allows.
func (w *denseWorld) mayHaveExpired(it *item) bool {
	first := w.firstItemOf(it.chat, it.id)
	isSpared := w.timerSetAt.IsZero() || !first.settledAt.IsZero() && first.settledAt.Before(w.timerSetAt)
	return it.chat == w.chat && !isSpared && time.Since(first.writtenAt) > denseTimer-time.Hour
}

// lacking returns what a device is owed, and has not shown.
func (w *denseWorld) lacking(v *visitor) []*item {
	return slices.DeleteFunc(slices.Clone(w.items), func(it *item) bool { return v.has(it) || !w.isOwed(v, it) })
}

func (it *item) isPublished() bool { return !it.publishedAt.IsZero() }

func (w *denseWorld) describeItem(it *item) string {
	place := "the group"
	if it.chat != w.chat {
		place = "a private chat"
	}
	return fmt.Sprintf("the %s %s of %s in %s, of day %.1f", it.kind, it.word, it.author.name, place, inDays(it.writtenAt.Sub(w.began)))
}

// flag records a broken rule. The world goes on, so that one fault hides no other.
func (w *denseWorld) flag(broken rule, v *visitor, format string, args ...any) {
	finding := fmt.Sprintf("%s: day %.1f: %s %s", broken, w.today(), v.name, fmt.Sprintf(format, args...))
	w.findings = append(w.findings, finding)
	w.tracef("    BROKEN %s", finding)
}

// recordStay records the end of a stay, by which its device may have published what it wrote.
func (w *denseWorld) recordStay(v *visitor) {
	now := stay{time.Now(), map[demes.ChatID]bool{}}
	for id, chat := range v.chats() {
		now.isCurrent[id] = chat.Phase == demes.PhaseLive && chat.Behind != demes.BehindKnown && !chat.AwaitsMember
	}
	for _, it := range w.lacking(v) {
		if it.isPublished() && it.kind != kindFile {
			now.isCurrent[it.chat] = false
		}
	}
	v.stays = append(v.stays, now)
	for _, it := range w.items {
		if it.author == v && now.isCurrent[it.chat] && !it.isPublished() {
			it.publishedAt = now.at
		}
	}
}

// judgeDelay checks during a stay that a device shows all that is due.
func (w *denseWorld) judgeDelay(v *visitor) {
	var late []*item
	isPunctual := w.await(2*postTime, func() bool {
		w.observe(v)
		late = slices.DeleteFunc(w.lacking(v), func(it *item) bool { return w.dueBy(v, it) == "" })
		return len(late) == 0
	})
	if !isPunctual {
		first, state := late[0], "missing"
		if m, _ := v.FindMessage(ctx, first.chat, w.eventID(demes.MessageView{ID: first.id})); m.Problem != nil {
			state = m.Problem.Title
		}
		w.flag(w.dueBy(v, first), v, "lacks %d items, such as %s: %s", len(late), w.describeItem(first), state)
	}
}

// dueBy returns the rule by which a device must have an item at this stay, or "" if that may take until the last rounds.
// The rules are those of the habit worlds.
func (w *denseWorld) dueBy(v *visitor, it *item) rule {
	current := v.lastCurrent(it.chat)
	mayNeedLostNote := !w.relayLost.IsZero() && it.writtenAt.Before(w.relayLost.Add(noteLife))
	if current.IsZero() || !slices.Contains(it.known, v) || mayNeedLostNote || it.isPostedOnRequest() {
		return ""
	}
	away := time.Since(current)
	switch {
	case away <= noteLife && it.isPublished() && it.publishedAt.After(current):
		return ruleFresh
	case away <= noteLife && !it.promisedAt.IsZero() && it.writtenAt.After(current):
		return ruleClose
	case !it.isPublished() || it.kind == kindFile:
		return ""
	}
	last := v.stays[len(v.stays)-1].at
	for _, holder := range w.visitors {
		hasReadersLog := holder != v && !holder.joinedAt[it.chat].After(v.joinedAt[it.chat].Add(time.Minute))
		mayPassOn := hasReadersLog && !w.hasDeleted(holder, it) && !w.isOut(holder.owner)
		if !mayPassOn || !holder.stayedWith(it, time.Now().Add(-week), week) {
			continue
		}
		if v.wasHeardBy(holder, it.chat) {
			return ruleMonth
		}
		hasAsked := it.publishedAt.Before(last) && time.Since(last) <= halfYear
		if hasAsked && holder.stayedWith(it, last, noteLife) {
			return ruleAnswer
		}
	}
	return ""
}

// isPostedOnRequest reports whether an item is a file whose author first stayed when it was too old to be posted
// unasked (spec/mail.md#files-in-letters).
func (it *item) isPostedOnRequest() bool {
	isLate := func(at time.Time) bool { return at.IsZero() || at.Sub(it.writtenAt) > maxFileAge }
	return it.kind == kindFile && isLate(it.publishedAt) && isLate(it.promisedAt)
}

// lastCurrent returns the end of the last stay at which a device was current in a chat, or the zero time.
func (v *visitor) lastCurrent(chat demes.ChatID) time.Time {
	for _, s := range slices.Backward(v.stays) {
		if s.isCurrent[chat] {
			return s.at
		}
	}
	return time.Time{}
}

// wasHeardBy reports whether a device was current within a month, and another one came before its word of that expired.
func (v *visitor) wasHeardBy(other *visitor, chat demes.ChatID) bool {
	return slices.ContainsFunc(v.stays, func(said stay) bool {
		hears := func(s stay) bool { return !s.at.Before(said.at) && s.at.Sub(said.at) <= noteLife }
		return said.isCurrent[chat] && time.Since(said.at) <= month && slices.ContainsFunc(other.stays, hears)
	})
}

// stayedWith reports whether a device was current and had an item at some stay within a span of time.
func (v *visitor) stayedWith(it *item, from time.Time, span time.Duration) bool {
	return v.has(it) && slices.ContainsFunc(v.stays, func(s stay) bool {
		isWithin := s.at.After(from.Add(time.Minute)) && s.at.Sub(from) <= span // a minute apart: not the same meeting
		return isWithin && s.isCurrent[it.chat] && !s.at.Before(v.gotAt[it])
	})
}

// debtOf returns something that a running device has yet to show, or "".
func (w *denseWorld) debtOf(v *visitor, shown map[string]demes.MessageView) string {
	switch {
	case w.isOut(v.owner) && v.isMember():
		return "does not know that it is out"
	case !w.isOut(v.owner) && !v.isMember():
		return "is not in the group"
	}
	for _, it := range w.items {
		m, isShown := it.in(shown)
		if w.isOwed(v, it) && (!isShown || !v.has(it)) {
			return "lacks " + w.describeItem(it)
		}
		if w.isOwed(v, it) && m.Position == nil {
			return "shows no position for " + w.describeItem(it)
		}
	}
	if !v.isMember() {
		return ""
	}
	group := v.view()
	for _, other := range w.visitors {
		// Leaving ends with the next decision, which a silent chat does not make.
		if isIn := !w.isOut(other.owner); (other.isListedIn(group) && !other.isLeavingIn(group)) != isIn {
			return fmt.Sprintf("lists %s: %v, want %v", other.name, !isIn, isIn)
		}
	}
	return w.staleSignOf(v, shown)
}

// settleDebts has everybody visit daily until nobody is owed anything. It reports whether maxRounds were enough.
// They count anew when somebody gets a new link, which happens once to each device.
func (w *denseWorld) settleDebts() bool {
	for round := 1; round <= maxRounds; round++ {
		w.tracef("last round %d", round)
		before := w.newLinks
		w.follow(w.everybody(day), func(v *visitor) {
			w.continueIfStuck(v)
			w.replaceFailedLinks(v)
		})
		if w.newLinks > before {
			round = 0
		}
		if !slices.ContainsFunc(w.visitors, func(v *visitor) bool { return v.debt != "" }) {
			return true
		}
	}
	for _, v := range w.visitors {
		if v.debt != "" {
			w.flag(ruleEnd, v, "%s", v.debt)
		}
	}
	return false
}

// judgeQuiet checks that every repetition has ended. A copy is repeated once it is a week old, so one that never ends
// shows in each week. A commit that renews keys is as large, but a short visit seldom makes one.
func (w *denseWorld) judgeQuiet() {
	w.tracef("the quiet weeks")
	w.follow(w.everybody(day), nil) // for the last receipts
	for weeks := 1; ; weeks++ {
		loud := w.loudVisits()
		if len(loud) == 0 {
			return
		}
		if weeks == maxLoudWeeks {
			for v, posted := range loud {
				w.flag(ruleQuiet, v, "posts %d KB although everybody has had everything for %d weeks", posted>>10, weeks)
			}
			return
		}
	}
}

// maxLoudWeeks allows for such a commit, and for the decision about it.
const maxLoudWeeks = 3

// loudVisits has everybody visit after eight days. It returns the bytes of those who post more than queries, receipts
// and votes.
func (w *denseWorld) loudVisits() map[*visitor]int64 {
	loud := map[*visitor]int64{}
	for o := range w.everybody(week + day) {
		v := o.present[0]
		posted, limit := w.uploadOf(o), int64(renewalBytes*(2+len(v.joinedAt))+w.expulsionBytes())
		if posted > limit { // a second visit shows what its queries cost
			posted -= min(w.uploadOf(after(time.Minute, v)), maxQueryBytes)
		}
		if posted > limit {
			loud[v] = posted
		}
	}
	return loud
}

// expulsionBytes returns what a member may post weekly for the devices that are out (spec/mail.md#the-way-back). It
// misses their farewell if four new boxes follow each other. Only with a server does that exceed the usual limit:
// the chat's URL there changes with its box, and each former URL gets a copy.
func (w *denseWorld) expulsionBytes() (total int) {
	for _, v := range w.visitors {
		if w.isOut(v.owner) && w.hasServer {
			total += 16 << 10
		}
	}
	return total
}

// maxQueryBytes is the cost of the queries for four boxes, with all their weeks and invites.
const maxQueryBytes = 32 << 10

// uploadOf plays an outing of one device, and returns the bytes that it sends to relays.
func (w *denseWorld) uploadOf(o outing) int64 {
	up := &o.present[0].traffic.up
	before := up.Load()
	w.goOut(o, nil)
	w.tracef("    it has sent %d KB", (up.Load()-before)>>10)
	return up.Load() - before
}
