package modeltest

import (
	"bytes"
	"encoding/base64"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

const (
	maxDenseDevices = 6 // each costs a visit in every last round
	denseTimer      = week
)

// A deed is something that a member does on a running device. It does nothing if it does not apply there.
type deed func(w *denseWorld, v *visitor)

// drawnDeeds has each deed with its weight. The outcome of a risky one would be unknown after a fault in its call, unless
// its user repeats it.
var drawnDeeds = []struct {
	weight  int
	do      deed
	isRisky bool
}{
	{10, (*denseWorld).sendText, false},
	{2, (*denseWorld).sendBacklog, false},
	{3, (*denseWorld).sendFile, false},
	{3, (*denseWorld).editText, true},
	{4, (*denseWorld).markRead, false},
	{2, (*denseWorld).sendPrivately, false},
	{2, (*denseWorld).inviteGuest, false},
	{1, (*denseWorld).inviteOwnDevice, false},
	{1, (*denseWorld).removeSomebody, true},
	{1, (*denseWorld).leaveGroup, true},
	{1, (*denseWorld).startTimer, true},
	{8, (*denseWorld).switchHistory, true},
	{1, (*denseWorld).closePosting, true},
	{2, (*denseWorld).deleteHere, true},
	{2, (*denseWorld).sendAndTidyUp, true},
	{1, (*denseWorld).clearHistory, true},
}

// firstDeeds is the number of the deeds with which the oldest kept seeds were drawn. A further deed would change their stories.
const firstDeeds = 11

// doAnything has a member do up to two drawn deeds. One who is removed writes on for as long as it can.
func (w *denseWorld) doAnything(v *visitor) {
	var urn []int
	for i, d := range drawnDeeds[:w.deeds] {
		urn = append(urn, slices.Repeat([]int{i}, d.weight)...)
	}
	for range 1 + w.IntN(2) {
		d := drawnDeeds[pick(w.world, urn)]
		if d.isRisky && v.mishap.isFinal {
			continue
		}
		if d.isRisky && !v.mishap.exists() {
			v.disk.planKill(anywhere, 0)
		}
		if v.isRunning() && v.isMember() && !w.isOut(v.owner) {
			d.do(w, v)
		}
	}
	if v.isRunning() && v.isMember() && w.exits[v.owner].isRemoval {
		w.write(v, w.chat, 20)
	}
}

// addItem records what a device has accepted from its user.
func (w *denseWorld) addItem(v *visitor, it item) *item {
	chat, _ := v.Chat(ctx, it.chat) // the zero value if it was killed since
	it.author, it.writtenAt = v, time.Now()
	for _, reader := range w.visitors {
		if reader.isListedIn(chat) {
			it.known = append(it.known, reader)
		}
		if w.isOut(reader.owner) && reader.isOutIn(chat) {
			it.shutOut = append(it.shutOut, reader)
		}
		isMember := reader.isListedIn(chat) || reader.hasJoined(it.chat)
		if isMember && !slices.Contains(it.audience, reader.owner) {
			it.audience = append(it.audience, reader.owner)
		}
	}
	w.items = append(w.items, &it)
	v.gotAt[&it] = time.Now()
	return &it
}

// write sends a text of a size. It returns nil if the device has not accepted it.
func (w *denseWorld) write(v *visitor, chat demes.ChatID, size int) *item {
	word := w.newWord()
	w.readMarks = append(w.readMarks, readMark{by: v.owner, chat: chat, at: time.Now()})
	text := word + " " + base64.RawStdEncoding.EncodeToString(noise(size*3/4))
	m, isSent := requestFor(w, v, "writes "+word, func() (demes.MessageView, error) { return v.SendMessage(ctx, chat, text, nil, word) })
	if !isSent {
		return nil
	}
	return w.addItem(v, item{kind: kindText, chat: chat, id: m.ID, word: word})
}

func (w *denseWorld) sendText(v *visitor) { w.write(v, w.chat, pick(w.world, []int{20, 200, 2000})) }

// sendBacklog writes enough for several letters.
func (w *denseWorld) sendBacklog(v *visitor) {
	for range 4 + w.IntN(8) {
		w.write(v, w.chat, 3000)
	}
}

func (w *denseWorld) sendFile(v *visitor) {
	word, content := w.newWord(), noise(1+w.IntN(60<<10))
	w.readMarks = append(w.readMarks, readMark{by: v.owner, chat: w.chat, at: time.Now()})
	file := demes.NewFile{Name: "notes.bin", Type: "application/octet-stream", Caption: word}
	m, isSent := requestFor(w, v, "sends the file "+word, func() (demes.MessageView, error) {
		return v.SendFile(ctx, w.chat, file, int64(len(content)), bytes.NewReader(content), word)
	})
	if isSent {
		w.addItem(v, item{kind: kindFile, chat: w.chat, id: m.ID, word: word, content: content})
		w.addItem(v, item{kind: kindText, chat: w.chat, id: m.ID, word: word})
	}
}

// editText changes the last message that this device has written.
func (w *denseWorld) editText(v *visitor) {
	for _, old := range slices.Backward(w.items) {
		if old.author != v || old.chat != w.chat {
			continue
		}
		word, id := w.newWord(), w.eventID(demes.MessageView{ID: old.id})
		if !w.request(v, "edits "+old.word+" to "+word, func() error { return v.EditMessage(ctx, w.chat, id, word) }) {
			return
		}
		edit := w.addItem(v, item{kind: kindEdit, chat: w.chat, id: old.id, word: word})
		edit.audience, edit.known = old.audience, old.known
		for _, it := range w.items {
			if it.word == old.word {
				it.replaced = edit
			}
		}
		return
	}
}

// markRead reads the group up to its last message.
func (w *denseWorld) markRead(v *visitor) {
	last, _, _ := v.Messages(ctx, w.chat, 0, 0, 1) // none if it was killed
	if len(last) == 0 {
		return
	}
	m := last[len(last)-1]
	mark := readMark{by: v.owner, chat: w.chat, at: time.Now()}
	isSettled := hasWhole(m) && m.Position != nil // otherwise an unread message may yet be ordered before it
	first := w.firstItemOf(w.chat, m.ID)
	isRead := w.request(v, "reads", func() error { return v.MarkReadThrough(ctx, w.chat, 0, new(w.eventID(m))) })
	if isRead && isSettled {
		mark.through = first
	}
	w.readMarks = append(w.readMarks, mark)
}

// sendPrivately writes to Ben, and Ben to Ana. So few chats begin, and some are used again.
func (w *denseWorld) sendPrivately(v *visitor) {
	partner := w.ben
	if v.owner == w.ben {
		partner = w.visitors[1].owner
	}
	chat, isOpen := requestFor(w, v, "opens the private chat with "+partner.name, func() (demes.ChatView, error) {
		return v.Message(ctx, "", []demes.AccountID{partner.account})
	})
	if !isOpen {
		return
	}
	if it := w.write(v, w.chatID(chat, nil), 20); it != nil {
		it.audience = []*person{v.owner, partner}
	}
}

func (w *denseWorld) inviteGuest(v *visitor) { w.giveLink(v, w.newPerson) }

// inviteOwnDevice has a person set up a second device with the 24 words and a link.
func (w *denseWorld) inviteOwnDevice(v *visitor) {
	if len(v.owner.devices) == 1 {
		w.giveLink(v, func() *person { return v.owner })
	}
}

// giveLink makes a link for a new device. The agenda says when that opens it.
func (w *denseWorld) giveLink(v *visitor, owner func() *person) {
	if len(w.visitors) == maxDenseDevices {
		return
	}
	link, isMade := requestFor(w, v, "makes a link", func() (string, error) {
		link, _, err := v.Invite(ctx, w.chat, 1, 0)
		return link, err
	})
	if !isMade {
		return
	}
	guest := w.addVisitor(owner())
	guest.link, guest.invitedAt = link, time.Now()
	guest.stop()
	w.tracef("    for %s", guest.name)
}

// replaceFailedLinks has Ben give one new link to whoever is told to ask for it, once no removal would cancel that.
func (w *denseWorld) replaceFailedLinks(v *visitor) {
	isGoing := func(other *visitor) bool {
		return w.isOut(other.owner) && other.isListedIn(v.view()) && !other.isLeavingIn(v.view())
	}
	if v != w.visitors[0] || slices.ContainsFunc(w.visitors, isGoing) {
		return
	}
	for _, guest := range w.visitors {
		isOwedWelcome := guest.isListedIn(v.view()) && !guest.missedWelcome
		if !guest.isRejected || isOwedWelcome || w.isOut(guest.owner) {
			continue
		}
		link, _, err := v.Invite(ctx, w.chat, 1, 0)
		if w.did(v, "makes a new link for "+guest.name, err) {
			guest.link, guest.isRejected, guest.hasNewLink = link, false, true
			w.newLinks++
		}
	}
}

// continueIfStuck has Ben accept the offer to go on without the voters who are out, if the others are no majority.
func (w *denseWorld) continueIfStuck(v *visitor) {
	group, margin := v.view(), 0
	var gone []demes.DeviceID
	for _, other := range w.visitors {
		votes := slices.ContainsFunc(group.Members, func(m demes.MemberView) bool { return m.Device == other.id.String() && m.Council })
		if votes && w.isOut(other.owner) {
			gone = append(gone, other.id)
			margin--
		} else if votes {
			margin++
		}
	}
	if v == w.visitors[0] && margin <= 0 && group.OffersContinue {
		w.did(v, "continues", v.ContinueChat(ctx, w.chat, gone))
	}
}

func (w *denseWorld) isAdmin(p *person) bool { return p == w.ben || p == w.visitors[1].owner }

// mayGo reports whether a person may leave or be removed. The admins stay, and at most two others go.
func (w *denseWorld) mayGo(p *person) bool { return !w.isAdmin(p) && !w.isOut(p) && len(w.exits) < 2 }

func (w *denseWorld) removeSomebody(v *visitor) {
	target := pick(w.world, w.visitors)
	if w.isAdmin(v.owner) && w.mayGo(target.owner) && target.isListedIn(v.view()) {
		w.remove(v, target)
	}
}

func (w *denseWorld) remove(v, target *visitor) {
	remove := func() error { return v.RemoveMember(ctx, w.chat, target.id) }
	isRemoved := func() bool { return target.isOutIn(v.view()) }
	if w.request(v, "removes "+target.owner.name, repeatedUnless(isRemoved, remove)) {
		w.exits[target.owner] = exit{time.Now(), true}
	}
}

func (w *denseWorld) leaveGroup(v *visitor) {
	if w.mayGo(v.owner) && w.oneIn(2) {
		w.observe(v)
		if w.request(v, "leaves", func() error { return v.LeaveChat(ctx, w.chat) }) {
			w.exits[v.owner] = exit{time.Now(), false}
		}
	}
}

func (w *denseWorld) startTimer(v *visitor) {
	if !w.usesTimer || !w.isAdmin(v.owner) || !w.timerSetAt.IsZero() {
		return
	}
	if w.changeSettings(v, "sets a timer", demes.SettingsChange{DisappearAfterS: new(int64(denseTimer.Seconds()))}) {
		w.timerSetAt = time.Now()
	}
}
