package modeltest

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// The oracle of a habit world knows who came when, what the API showed them, and how many bytes they sent.

// A rule is a promise that is judged at each visit (docs/testing.md#habits).
type rule string

const (
	ruleFresh    rule = "fresh"
	ruleMonth    rule = "month"
	ruleAnswer   rule = "answer"
	ruleClose    rule = "close"
	ruleSettle   rule = "settle"
	ruleWelcome  rule = "welcome"
	ruleBehind   rule = "behind"
	ruleKeepOpen rule = "keep-open"
	ruleBytes    rule = "bytes"
)

const (
	noteLife   = 13 * day  // for which a relay surely has a note
	month      = 30 * day  // for which an absent member is served without asking
	halfYear   = 180 * day // for which a request is served
	maxPosting = time.Hour // after which no backlog explains "Keep DeMes open"
)

// judge checks all rules at the end of a visit, and records it.
func (w *habitWorld) judge(r *resident) {
	if !r.isRemoved {
		w.judgeSendingSign(r)
		w.judgeDelay(r)
		w.judgeBehindSign(r)
		w.judgeChanges(r)
	}
	w.recordVisit(r)
	w.judgeBytes(r)
}

// flag records a broken rule. The world goes on, so that one fault hides no other.
func (w *habitWorld) flag(broken rule, r *resident, format string, args ...any) {
	finding := fmt.Sprintf("day %.1f: %s (%s) %s", w.dayOf(time.Now()), r.name, r.habit, fmt.Sprintf(format, args...))
	w.findings[broken] = append(w.findings[broken], finding)
	w.tracef("    BROKEN %s: %s; it shows %s", broken, finding, describe(r.device))
}

// report fails the test with the first finding of each rule.
func (w *habitWorld) report() {
	for _, broken := range slices.Sorted(maps.Keys(w.findings)) {
		w.t.Errorf("%s, %d times, first on %s", broken, len(w.findings[broken]), w.findings[broken][0])
	}
	if os.Getenv("DEMES_TRACE") != "" {
		w.t.Log("\n" + w.trace.String())
	}
}

func (w *habitWorld) recordVisit(r *resident) {
	isMember := r.isMember()
	if isMember && r.joinedAt.IsZero() {
		r.joinedAt = time.Now()
	}
	isCurrent := isMember && !r.isRemoved && !slices.ContainsFunc(w.unread(r), (*text).isPublished)
	r.visits = append(r.visits, pastVisit{time.Now(), isCurrent})
	for _, m := range w.texts {
		if isCurrent && m.author == r && !m.isPublished() {
			m.publishedAt = time.Now()
		}
	}
}

func (m *text) isPublished() bool { return !m.publishedAt.IsZero() }

// unread returns the texts for a person that their device has not shown yet. Those of a removed person are owed to nobody.
func (w *habitWorld) unread(r *resident) []*text {
	return slices.DeleteFunc(slices.Clone(w.texts), func(m *text) bool {
		return !r.readAt[m].IsZero() || m.author.isRemoved || !slices.Contains(m.audience, r)
	})
}

// show returns a text as a device shows it; the zero value if it does not.
func (w *habitWorld) show(r *resident, m *text) demes.MessageView {
	v, _ := r.FindMessage(ctx, w.chat, w.eventID(demes.MessageView{ID: m.id}))
	return v
}

// judgeDelay checks that a device shows each text that could have reached it.
func (w *habitWorld) judgeDelay(r *resident) {
	late := map[rule][]*text{}
	w.waitUntil(postTime, func() bool {
		clear(late)
		for _, m := range w.unread(r) {
			if strings.HasPrefix(w.show(r, m).Text, m.word) {
				r.readAt[m] = time.Now()
			} else if owed := w.owedBy(r, m); owed != "" {
				late[owed] = append(late[owed], m)
			}
		}
		return len(late) == 0
	})
	for broken, texts := range late {
		m, state := texts[0], "missing"
		if problem := w.show(r, m).Problem; problem != nil {
			state = problem.Title
		}
		w.flag(broken, r, "lacks %d texts, such as %s by %s of day %.1f: %s", len(texts), m.word, m.author.name, w.dayOf(m.writtenAt), state)
	}
}

// owedBy returns the rule by which a reader must have a text now, or "".
func (w *habitWorld) owedBy(r *resident, m *text) rule {
	last := r.visits[len(r.visits)-1]
	away := time.Since(last.at)
	missedNoNote := last.isCurrent && away <= noteLife
	switch {
	case missedNoNote && m.isPublished():
		return ruleFresh
	case missedNoNote && m.isPromised && m.writtenAt.After(last.at):
		return ruleClose
	case !m.isPublished():
		return ""
	}
	for _, holder := range w.residents {
		hasReadersLog := holder != r && !holder.joinedAt.After(r.joinedAt)
		if !hasReadersLog || !holder.cameWith(m, time.Now().Add(-week), week) {
			continue
		}
		if last.isCurrent && away <= month {
			return ruleMonth
		}
		hasAsked := m.publishedAt.Before(last.at) && away <= halfYear
		if hasAsked && holder.cameWith(m, last.at, noteLife) {
			return ruleAnswer
		}
	}
	return ""
}

// cameWith reports whether a device was current and had a text at some visit within a span of time.
func (r *resident) cameWith(m *text, from time.Time, span time.Duration) bool {
	readAt, has := r.readAt[m]
	return has && slices.ContainsFunc(r.visits, func(v pastVisit) bool {
		isWithin := v.at.After(from.Add(time.Minute)) && v.at.Sub(from) <= span // a minute apart: not the same meeting
		return isWithin && v.isCurrent && !v.at.Before(readAt)
	})
}

// judgeBehindSign checks that a chat does not look complete if fresh letters show that it is not.
func (w *habitWorld) judgeBehindSign(r *resident) {
	v := r.view()
	if v.Behind != "" || v.Problem != nil || v.Apart != nil {
		return
	}
	for _, m := range w.unread(r) {
		revealsGap := func(later *text) bool {
			isFresh := later.isPublished() && time.Since(later.writtenAt) <= noteLife
			return isFresh && later.author != r && later.writtenAt.After(m.publishedAt)
		}
		if m.isPublished() && slices.ContainsFunc(w.texts, revealsGap) && w.show(r, m).ID == "" {
			w.flag(ruleBehind, r, "lacks %s of day %.1f, and is not told", m.word, w.dayOf(m.writtenAt))
			return
		}
	}
}

// judgeSendingSign has a user stay as long as the device asks for it, and checks that it posts meanwhile.
func (w *habitWorld) judgeSendingSign(r *resident) {
	var sign string
	mayLeave := func() bool {
		sign = wording.Status(r.view())
		return !strings.Contains(sign, "Keep DeMes open")
	}
	began := time.Now()
	for sent := r.traffic.up.Load(); !w.waitUntil(time.Minute, mayLeave); sent = r.traffic.up.Load() {
		if r.traffic.up.Load()-sent < minNoteBytes || time.Since(began) > maxPosting {
			w.flag(ruleKeepOpen, r, "is told %q, and waits in vain", sign)
			return
		}
	}
	for _, m := range w.unread(r) {
		if m.author == r {
			m.isPromised = strings.HasSuffix(sign, "You can close DeMes")
		}
	}
}

// judgeChanges checks that the joins and removals of daily members settle, and that their guests get in.
func (w *habitWorld) judgeChanges(r *resident) {
	for _, c := range w.changes {
		if c.by == r && c.settledAt.IsZero() && c.showsSettled() {
			c.settledAt = time.Now()
			w.tracef("    the change of %s has settled", c.of.name)
		}
		if c.by.habit != daily {
			continue
		}
		if at := w.cancelledAt(c); !at.IsZero() {
			w.judgeCancelledJoin(r, c, at)
			continue
		}
		waited := time.Since(c.askedAt)
		if c.by == r && c.settledAt.IsZero() && waited > maxRounds*day {
			w.flag(ruleSettle, r, "has waited %.0f days for %s to decide about %s", inDays(waited), r.view().WaitingText, c.of.name)
		}
		if c.of == r && c.isWelcomeOwed() && !w.waitUntil(postTime, r.isMember) {
			w.flag(ruleWelcome, r, "was admitted on day %.1f, and is not in", w.dayOf(c.settledAt))
		}
	}
}

// cancelledAt returns when a removal has settled before a join, and so cancelled its link, or the zero time.
func (w *habitWorld) cancelledAt(join *change) time.Time {
	if !join.isJoin || !join.settledAt.IsZero() {
		return time.Time{}
	}
	for _, c := range w.changes {
		isLater := c.settledAt.After(join.askedAt) && !slices.Contains(join.follows, c) // the remover may learn it last
		if !c.isJoin && isLater {
			return c.settledAt
		}
	}
	return time.Time{}
}

// judgeCancelledJoin checks that the guest does not go on waiting.
func (w *habitWorld) judgeCancelledJoin(r *resident, join *change, at time.Time) {
	isTold := func() bool { return r.isMember() || len(r.FailedJoins(ctx)) > 0 }
	if join.of == r && time.Since(at) > 3*day && !w.waitUntil(postTime, isTold) {
		w.flag(ruleWelcome, r, "still waits with a link that a removal cancelled on day %.1f", w.dayOf(at))
	}
}

// isWelcomeOwed reports whether a guest who is not in yet was admitted before the inviter's last two daily visits.
func (c *change) isWelcomeOwed() bool {
	isAdmitted := !c.settledAt.IsZero() && time.Since(c.settledAt) > 2*day
	return isAdmitted && c.of.joinedAt.IsZero() && time.Since(c.askedAt) <= halfYear
}
