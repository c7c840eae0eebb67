package modeltest

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// The rules that only dense worlds have (docs/testing.md#dense-worlds).
const (
	ruleTick    rule = "tick"
	ruleWaiting rule = "waiting"
	ruleFile    rule = "file"
	ruleEnd     rule = "end"
	ruleSaved   rule = "saved"
	ruleQuiet   rule = "quiet"
	ruleOut     rule = "out"
)

// linkLife is for how long an invite link works.
const linkLife = week

// judgeSigns checks what some devices tell their users at the end of a visit.
func (w *denseWorld) judgeSigns(present []*visitor, isStay bool) {
	synctest.Wait() // so that all are seen in one state
	present = slices.DeleteFunc(slices.Clone(present), func(v *visitor) bool { return !v.isRunning() })
	shown := map[*visitor]map[string]demes.MessageView{}
	for _, v := range present {
		shown[v] = w.observe(v)
	}
	for _, v := range present {
		w.tracef("    %s is told %q, and shows %s", v.name, v.sign(w.chat), describe(v.device))
		w.recordPromises(v)
		w.judgeTicks(v, shown[v])
		w.judgeOut(v, shown[v])
		w.judgeBarred(v, shown[v])
		w.judgeRejection(v)
		w.judgeSaved(v)
		if !isStay {
			continue
		}
		w.judgeBehind(v)
		w.judgeWaiting(v, present)
		w.recordStay(v)
		v.debt = w.debtOf(v, shown[v])
		if v.debt != "" {
			w.tracef("    it %s", v.debt)
		}
	}
}

// recordPromises records "You can close DeMes", which dueBy then holds against the readers.
func (w *denseWorld) recordPromises(v *visitor) {
	chats := v.chats()
	for _, it := range w.items {
		if it.author == v && it.promisedAt.IsZero() && strings.HasSuffix(wording.Status(chats[it.chat]), "You can close DeMes") {
			it.promisedAt = time.Now()
		}
	}
}

// judgeKeepOpen has a user stay for as long as any chat asks for it, and checks that the device posts meanwhile.
func (w *denseWorld) judgeKeepOpen(v *visitor) {
	var asking demes.ChatView
	mayLeave := func() bool {
		for _, asking = range v.chats() {
			if strings.Contains(wording.Status(asking), "Keep DeMes open") {
				return false
			}
		}
		return true
	}
	began := time.Now()
	for sent := v.traffic.up.Load(); !w.await(time.Minute, mayLeave); sent = v.traffic.up.Load() {
		if v.traffic.up.Load()-sent < minNoteBytes || time.Since(began) > maxPosting {
			w.flag(ruleKeepOpen, v, "is asked to keep DeMes open (%s in %s), and waits in vain", asking.StatusCause(), asking.Title)
			return
		}
	}
}

// judgeTicks checks "sent", "delivered" and "read" at a person's own messages.
func (w *denseWorld) judgeTicks(v *visitor, shown map[string]demes.MessageView) {
	for _, it := range w.items {
		m, isShown := it.in(shown)
		if !isShown || it.author.owner != v.owner || it.kind == kindEdit || w.mayHaveExpired(it) {
			continue
		}
		isSent := m.State != demes.StatePending && !m.OnlyHere && !m.Mailed
		mayHold := func(other *visitor) bool {
			return other != it.author && (other.listed[m.ID] || w.mayHaveUnseen(other, it))
		}
		if isSent && !w.hasServer && !slices.ContainsFunc(w.visitors, mayHold) {
			w.flag(ruleTick, v, "shows %s as sent, and no other device has it", w.describeItem(it))
		}
		for p, state := range w.receipts(v, it, m) {
			mayHave := func(reader *visitor) bool {
				isDeletedUnopened := it.kind == kindText && reader.listed[it.id] && w.hasDeleted(reader, it) // limits.md
				return reader.has(it) || isDeletedUnopened || w.mayHaveUnseen(reader, it)
			}
			mayHaveRead := func(r readMark) bool { return r.by == p && r.chat == it.chat && !r.at.Before(it.writtenAt) }
			isFalse := isDelivered(state) && !slices.ContainsFunc(w.devicesOf(p), mayHave)
			if isFalse || state == demes.ReceiptRead && !slices.ContainsFunc(w.readMarks, mayHaveRead) {
				w.flag(ruleTick, v, "shows %s as %s for %s", w.describeItem(it), state, p.name)
			}
		}
	}
}

// mayHaveUnseen reports whether a device may have had an item while the judge could not look.
func (w *denseWorld) mayHaveUnseen(v *visitor, it *item) bool {
	return v.isUnseen || v.hasDeletedLate && w.hasDeleted(v, it) || w.isOut(v.owner) && it.chat == w.chat
}

func (w *denseWorld) receipts(v *visitor, it *item, m demes.MessageView) map[*person]demes.ReceiptState {
	all, _ := v.Receipts(ctx, it.chat, w.eventID(m)) // none if it was killed
	states := map[*person]demes.ReceiptState{}
	for _, one := range all.Receipts {
		for _, reader := range w.visitors {
			if reader.owner.account.String() == one.Account {
				states[reader.owner] = one.State
			}
		}
	}
	return states
}

// judgeContent checks a file that a device says is here.
func (w *denseWorld) judgeContent(v *visitor, it *item, m demes.MessageView) {
	if len(m.Files) == 0 {
		w.flag(ruleFile, v, "shows %s without it: %+v", w.describeItem(it), m)
		return
	}
	id, err := demes.ParseHash(m.Files[0].ID)
	w.must(err)
	var content []byte
	_, file, err := v.OpenFile(ctx, it.chat, id)
	if err == nil {
		defer file.Close()
		content, err = io.ReadAll(file)
	}
	if v.isRunning() && !bytes.Equal(content, it.content) {
		w.flag(ruleFile, v, "reads %d other bytes for %s: %v", len(content), w.describeItem(it), err)
	}
}

// judgeRejection checks that a link fails only if it may have expired, or somebody's going may have cancelled it.
func (w *denseWorld) judgeRejection(v *visitor) {
	if v.isRejected && len(w.exits) == 0 && time.Since(v.invitedAt) < linkLife {
		w.flag(ruleWelcome, v, "is told that a good link has failed")
	}
}

// judgeBehind checks that the group does not look complete if fresh letters show that it is not.
func (w *denseWorld) judgeBehind(v *visitor) {
	group := v.view()
	if !v.isMember() || group.Behind != "" || group.Problem != nil || group.Apart != nil || group.History != nil {
		return
	}
	for _, it := range w.lacking(v) {
		revealsGap := func(later *item) bool {
			isFresh := later.isPublished() && time.Since(later.writtenAt) <= noteLife && later.writtenAt.After(w.relayLost)
			return isFresh && later.chat == w.chat && later.author != v && later.writtenAt.After(it.publishedAt)
		}
		isMissing := it.chat == w.chat && it.kind == kindText && slices.Contains(it.known, v) && !v.listed[it.id]
		if isMissing && it.isPublished() && slices.ContainsFunc(w.items, revealsGap) {
			w.flag(ruleBehind, v, "lacks %s, and is not told", w.describeItem(it))
			return
		}
	}
}

// judgeWaiting checks that the group waits for no device to which this one is connected (P4).
func (w *denseWorld) judgeWaiting(v *visitor, present []*visitor) {
	group := v.view()
	for _, other := range present {
		isHere := func(m demes.MemberView) bool { return m.Device == other.id.String() && (m.Online || other == v) }
		if slices.Contains(group.WaitingFor, other.owner.name) && len(other.owner.devices) == 1 && slices.ContainsFunc(group.Members, isHere) {
			w.flag(ruleWaiting, v, "waits for %s, who is here", other.name)
		}
	}
}

// staleSignOf returns a sign or a tick that is false once everybody has everything, or "".
func (w *denseWorld) staleSignOf(v *visitor, shown map[string]demes.MessageView) string {
	for _, chat := range v.chats() {
		if chat.Behind != "" || chat.Status != nil {
			return fmt.Sprintf("is told %q (%s, behind: %q) in %s", wording.Status(chat), chat.StatusCause(), chat.Behind, chat.Title)
		}
	}
	for _, it := range w.items {
		m, isShown := it.in(shown)
		if !isShown || it.author != v || it.kind == kindEdit {
			continue
		}
		states := w.receipts(v, it, m)
		for _, reader := range it.known {
			state := states[reader.owner]
			hasRead := slices.ContainsFunc(w.readMarks, func(r readMark) bool { return r.by == reader.owner && r.through == it })
			isStale := !isDelivered(state) || hasRead && state != demes.ReceiptRead
			if reader.owner != v.owner && w.isOwed(reader, it) && isStale {
				return fmt.Sprintf("shows %s as %q for %s", w.describeItem(it), state, reader.owner.name)
			}
		}
	}
	return ""
}
