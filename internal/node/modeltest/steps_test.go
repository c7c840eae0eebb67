package modeltest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/node"
	joining "github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/store"
)

// A step is something that a user does on a running device. It does nothing if it does not apply there.
type step func(w *world, d *device)

// steps has everything that a user can do, by the name that the trace shows. A new feature adds its own.
var steps = map[string]step{
	"say": say, "reply": reply, "forward": forward, "edit": edit, "delete": deleteMessage, "react": react, "pin": pin,
	"poll": startPoll, "vote": vote, "close poll": closePoll, "app": sendApp, "update app": updateApp,
	"file": sendFile, "photo": sendPhoto, "import": importChat, "share import": shareImport, "delete import": deleteImport,
	"schedule": scheduleMessage, "reschedule": reschedule, "cancel": cancelScheduled,
	"star": star, "organize": organize, "read": markRead, "delete here": deleteHere, "clear": clearHistory, "block": block,
	"retitle": retitle, "describe": setDescription, "picture": setPicture, "rename": rename,
	"timer": toggleTimer, "admins post": toggleAdminsPost, "role": setRole, "hand over": handOver, "mailbox": toggleMailbox,
	"invite": invite, "cancel invite": cancelInvite, "join": join, "leave": leave, "delete chat": deleteChat, "remove": removeCy,
	"guest": inviteGuest, "history": toggleHistory, "list": startList,
	"private": writePrivately, "note": writeNote, "link device": linkDevice, "backup": makeBackup, "sleep": togglePower,
}

// onMessage returns a step that acts on one of the recent messages that fit.
func onMessage(fits func(*device, demes.MessageView) bool, act func(w *world, d *device, id demes.EventID, m *message)) step {
	return func(w *world, d *device) {
		page, _, _ := d.Messages(ctx, w.chat, 0, 0, cmp.Or(w.theme.reach, 8))
		page = slices.DeleteFunc(page, func(v demes.MessageView) bool { return w.modelOf(v) == nil || !fits(d, v) })
		if len(page) == 0 {
			return
		}
		v := pick(w, page)
		id, err := demes.ParseEventID(v.ID)
		w.must(err)
		w.tracef("    on %s", w.modelOf(v).words[0])
		act(w, d, id, w.modelOf(v))
	}
}

func anyMessage(*device, demes.MessageView) bool    { return true }
func isPoll(_ *device, v demes.MessageView) bool    { return v.Poll != nil }
func isApp(_ *device, v demes.MessageView) bool     { return v.App != nil }
func isOwn(_ *device, v demes.MessageView) bool     { return v.Mine }
func mayDelete(d *device, v demes.MessageView) bool { return v.Mine || d.owner == d.world.ben }
func mayHide(d *device, _ demes.MessageView) bool   { return d.owner != d.world.ben }

// send records the message that a call sends with a new word.
func (w *world) send(d *device, call func(word string) (demes.MessageView, error)) *message {
	word := w.newWord()
	w.tracef("    %s", word)
	v, err := call(word)
	m := w.addMessage(word, w.decide(d, err))
	m.id = v.ID
	return m
}

func say(w *world, d *device) {
	w.send(d, func(word string) (demes.MessageView, error) { return d.SendMessage(ctx, w.chat, word, nil, word) })
}

func forward(w *world, d *device) {
	w.send(d, func(word string) (demes.MessageView, error) {
		return d.SendMessage(ctx, w.chat, word, nil, "", outbox.Forwarded(true))
	})
}

var reply = onMessage(anyMessage, func(w *world, d *device, id demes.EventID, _ *message) {
	w.send(d, func(word string) (demes.MessageView, error) { return d.SendMessage(ctx, w.chat, word, &id, "") })
})

var edit = onMessage(isOwn, func(w *world, d *device, id demes.EventID, m *message) {
	word := w.newWord()
	w.tracef("    %s", word)
	made := w.decide(d, d.EditMessage(ctx, w.chat, id, word))
	if made != nil {
		made.isChange = true
		made.void = made.void || w.postingMayBeClosed && d.owner != w.ben
		m.recordEdit(word, made)
		w.byWord[word] = m
	}
})

var deleteMessage = onMessage(mayDelete, func(w *world, d *device, id demes.EventID, m *message) {
	m.recordDeletion(w.decide(d, d.DeleteMessage(ctx, w.chat, id)))
})

var react = onMessage(anyMessage, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.React(ctx, w.chat, id, pick(w, []string{"👍", "🦆"}), !w.oneIn(4)))
})

var pin = onMessage(anyMessage, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.Pin(ctx, w.chat, id, !w.oneIn(4)))
})

var star = onMessage(anyMessage, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.Star(ctx, w.chat, id, !w.oneIn(4)))
})

var markRead = onMessage(anyMessage, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.MarkReadThrough(ctx, w.chat, 0, &id))
})

var deleteHere = onMessage(mayHide, func(w *world, d *device, id demes.EventID, m *message) {
	w.recordHiding(d, m)
	w.decide(d, d.DeleteHere(ctx, w.chat, id))
})

func clearHistory(w *world, d *device) {
	if d.owner != w.ben {
		w.recordHiding(d, w.messages...)
		w.decide(d, d.ClearHistory(ctx, w.chat))
	}
}

// recordHiding records that messages are deleted from one device, which may have had the only copy of their files.
func (w *world) recordHiding(d *device, messages ...*message) {
	d.deletesHere = true
	for _, m := range messages {
		mayBeOnlyCopy := (m.file != nil || m.isImport) && m.sent.by == d && !m.sent.synced
		m.sent.void = m.sent.void || mayBeOnlyCopy
	}
}

func startPoll(w *world, d *device) {
	w.send(d, func(word string) (demes.MessageView, error) {
		return d.SendPoll(ctx, w.chat, demes.NewPoll{Question: word, Options: []string{"bread", "oats"}}, "")
	})
}

func startList(w *world, d *device) {
	w.send(d, func(word string) (demes.MessageView, error) {
		return d.SendPoll(ctx, w.chat, demes.NewPoll{Question: word, Options: []string{"front", "back"}, Limit: 1}, "")
	})
}

var vote = onMessage(isPoll, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.Choose(ctx, w.chat, id, demes.Choice{Number: w.IntN(2)}))
})

var closePoll = onMessage(isPoll, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.ClosePoll(ctx, w.chat, id))
})

// share sends a file. want is what the members must get.
func (w *world) share(d *device, file demes.NewFile, content, want []byte) {
	m := w.send(d, func(word string) (demes.MessageView, error) {
		file.Caption = word
		return d.SendFile(ctx, w.chat, file, int64(len(content)), bytes.NewReader(content), "")
	})
	m.file = want
}

func sendFile(w *world, d *device) {
	maxWords := chunks.Size / 4
	if w.mail != nil {
		maxWords = 2000 // each reader fetches a file, and large ones would take most of a seed's time
	}
	content := bytes.Repeat([]byte(w.newWord()), 1+w.IntN(maxWords))
	w.share(d, demes.NewFile{Name: "notes.txt", Type: "text/plain"}, content, content)
}

// place is where the photos were taken. No other member may get it.
const place = "52.5163N13.3777E"

// photo returns a picture without and with its place.
func photo() (clean, tagged []byte) {
	var out bytes.Buffer
	_ = png.Encode(&out, image.NewGray(image.Rect(0, 0, 8, 8))) // never fails
	const header = 33
	chunk := fmt.Appendf(nil, "\x00\x00\x00%ctEXt%s....", len(place), place)
	return out.Bytes(), slices.Concat(out.Bytes()[:header], chunk, out.Bytes()[header:])
}

func sendPhoto(w *world, d *device) {
	clean, tagged := photo()
	w.share(d, demes.NewFile{Name: "lake.png", Type: "image/png"}, tagged, clean)
}

func sendApp(w *world, d *device) {
	app := archive.Own("four")
	w.share(d, demes.NewFile{Name: "Four.xdc", Type: "application/octet-stream"}, app, app)
}

var updateApp = onMessage(isApp, func(w *world, d *device, id demes.EventID, _ *message) {
	w.decide(d, d.UpdateApp(ctx, w.chat, id, demes.AppUpdate{Payload: json.RawMessage(fmt.Sprint(w.step))}))
})

// whatsAppExport returns an export with one word and one photo. The photo has a minute of its own for each word, because
// an import leaves out the messages that an earlier one has.
func whatsAppExport(word string) []byte {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	_, tagged := photo()
	text, _ := archive.Create("_chat.txt") // a buffer takes everything
	number, _ := strconv.Atoi(strings.Trim(word, "zqx"))
	sent := time.Date(1999, 1, 13, 9, 1+number, 0, 0, time.UTC).Format("02.01.06, 15:04:05")
	fmt.Fprintf(text, "[13.01.99, 09:00:00] Mum: %s\n[%s] Dad: <attached: 00000001-PHOTO.png>\n", word, sent)
	picture, _ := archive.Create("00000001-PHOTO.png")
	_, _ = picture.Write(tagged)
	_ = archive.Close()
	return out.Bytes()
}

// importChat imports a chat for this device alone.
func importChat(w *world, d *device) {
	export := whatsAppExport(w.newWord())
	_, err := d.Import(ctx, w.chat, demes.NewImport{}, int64(len(export)), bytes.NewReader(export))
	w.decide(d, err)
}

func shareImport(w *world, d *device) {
	m := w.send(d, func(word string) (demes.MessageView, error) {
		export := whatsAppExport(word)
		v, err := d.Import(ctx, w.chat, demes.NewImport{Share: true}, int64(len(export)), bytes.NewReader(export))
		return demes.MessageView{ID: v.Message}, err
	})
	m.isImport = true
}

func deleteImport(w *world, d *device) {
	all, _ := d.ListImports(ctx, w.chat)
	all = slices.DeleteFunc(all, func(v demes.ImportView) bool { return !v.Mine })
	if len(all) == 0 {
		return
	}
	v := pick(w, all)
	w.identifyImports(d, all)
	made := w.decide(d, d.DeleteImport(ctx, w.chat, v.ID, false))
	for _, m := range w.messages {
		if m.id == v.Message && m.id != "" {
			w.tracef("    on %s", m.words[0])
			m.recordDeletion(made)
		}
	}
}

// identifyImports finds the messages of shared imports whose calls were killed.
func (w *world) identifyImports(d *device, all []demes.ImportView) {
	for _, v := range all {
		page, _ := d.ImportedMessages(ctx, w.chat, v.ID, 0, 1)
		for _, first := range page.Messages {
			w.modelOf(demes.MessageView{ID: v.Message, Text: first.Text})
		}
	}
}

func (w *world) soon() time.Time { return time.Now().Add(time.Duration(20+w.IntN(40)) * time.Second) }

func scheduleMessage(w *world, d *device) {
	plan := &schedule{sender: d, at: w.soon()}
	m := w.send(d, func(word string) (demes.MessageView, error) {
		v, err := d.Schedule(ctx, w.chat, word, nil, plan.at, "")
		plan.id = v.ID
		return demes.MessageView{}, err
	})
	m.schedule = plan
}

// onScheduled returns a step that acts on one of the scheduled messages that the device lists.
func onScheduled(act func(w *world, d *device, v demes.MessageView, m *message)) step {
	return func(w *world, d *device) {
		all, _ := d.Scheduled(ctx, w.chat)
		if len(all) > 0 {
			v := pick(w, all)
			w.tracef("    on %s", v.Text)
			act(w, d, v, w.byWord[v.Text])
		}
	}
}

var reschedule = onScheduled(func(w *world, d *device, v demes.MessageView, m *message) {
	if v.Problem != nil {
		return // the user decides that with all news at hand: see answerPrompts
	}
	at := w.soon()
	_, err := d.Reschedule(ctx, w.chat, v.ID, nil, &at)
	if w.decide(d, err) != nil && at.Before(m.schedule.at) {
		m.schedule.at = at
	}
})

var cancelScheduled = onScheduled(func(w *world, d *device, v demes.MessageView, m *message) {
	made := w.decide(d, d.CancelScheduled(ctx, w.chat, v.ID))
	if made == nil || m.schedule.cancelled != nil {
		return
	}
	m.schedule.cancelled = made
	if d == m.schedule.sender && !v.Elsewhere {
		return
	}
	reachesBen := w.seesBen(d)
	time.Sleep(time.Second)
	m.schedule.unheard = !reachesBen || !w.seesBen(d) || time.Until(m.schedule.at) < time.Second
})

// seesBen reports whether a device is connected to Ben's.
func (w *world) seesBen(d *device) bool {
	isBen := func(m demes.MemberView) bool { return m.Device == w.founder().id.String() && m.Online }
	return d.isOnline() && w.founder().isOnline() && d.isMember() && slices.ContainsFunc(d.view().Members, isBen)
}

// reviewCancellations excuses the sender of a cancelled message if it runs at the message's time, and cannot
// reach Ben. Nobody else is certain to know of the cancellation.
func (w *world) reviewCancellations(until time.Time) {
	for _, m := range w.messages {
		plan := m.schedule
		if plan == nil || plan.cancelled == nil || plan.cancelled.synced || plan.cancelled.by == plan.sender || until.Before(plan.at) {
			continue
		}
		runs := plan.sender.isRunning() && plan.sender.frozenAt.Load() == nil
		isCutOff := !plan.sender.isOnline() || !w.founder().isOnline()
		plan.unheard = plan.unheard || runs && isCutOff
	}
}

func organize(w *world, d *device) {
	_, err := d.SetDesk(ctx, w.chat, pick(w, []demes.DeskChange{
		{Draft: new(fmt.Sprint("draft ", w.step))}, {Folder: new(fmt.Sprint("folder ", w.step))},
		{Pinned: new(w.oneIn(2))}, {Archived: new(w.oneIn(2))}, {Notify: new(demes.NotifyMentions)},
	}))
	w.decide(d, err)
}

func block(w *world, d *device) {
	if d.owner == w.ana {
		w.ana.hasBlocked = true
		w.decide(d, d.SetBlocked(ctx, w.cy.account, w.oneIn(2)))
	}
}

func retitle(w *world, d *device) { w.decide(d, d.Retitle(ctx, w.chat, fmt.Sprint("Ducks ", w.step))) }
func rename(w *world, d *device)  { w.decide(d, d.Rename(ctx, fmt.Sprint(d.owner.name, " ", w.step))) }

func setDescription(w *world, d *device) {
	w.decide(d, d.SetDescription(ctx, w.chat, fmt.Sprint("About ", w.step)))
}

func setPicture(w *world, d *device) {
	picture, _ := photo()
	if w.oneIn(2) {
		w.decide(d, d.SetPicture(picture))
	} else {
		w.decide(d, d.SetChatPicture(ctx, w.chat, picture))
	}
}

// timerS is after how many seconds messages disappear.
const timerS = 60

func toggleTimer(w *world, d *device) { w.setTimer(d, timerS-d.view().Settings.DisappearAfterS) }

func (w *world) setTimer(d *device, seconds int64) {
	if w.decide(d, d.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: &seconds})) == nil {
		return
	}
	w.timerMayRun = true
	for _, m := range w.messages {
		m.expires = m.expires || !m.sent.synced || m.schedule != nil
	}
}

func toggleAdminsPost(w *world, d *device) {
	if w.decide(d, d.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsPost: new(!d.view().Settings.AdminsPost)})) == nil {
		return
	}
	w.postingMayBeClosed = true
	for _, m := range w.messages {
		mayBeRefused := (!m.sent.synced || m.schedule != nil) && m.sent.by.owner != w.ben
		m.sent.void = m.sent.void || mayBeRefused
		for _, edit := range m.edits {
			edit.void = edit.void || !edit.synced && edit.by.owner != w.ben
		}
	}
}

func setRole(w *world, d *device) {
	w.decide(d, d.SetRole(ctx, w.chat, w.ana.account, pick(w, []demes.Role{demes.RoleAdmin, demes.RoleMember})))
}

func handOver(w *world, d *device) { w.decide(d, d.Handover(ctx, w.chat, nil)) }

func toggleMailbox(w *world, d *device) {
	if d.view().Mailbox && w.oneIn(3) {
		w.decide(d, d.DeleteMailbox(ctx, w.chat))
		return
	}
	_, err := d.SetMailbox(ctx, w.chat, nil)
	w.decide(d, err)
}

func togglePower(w *world, d *device) {
	mode := pick(w, []demes.PowerMode{demes.PowerAsleep, demes.PowerAwake})
	w.decide(d, d.ChangePower(demes.PowerChange{Mode: mode}))
}

func invite(w *world, d *device) {
	if d.owner == w.ben {
		w.decide(d, w.renewLink())
	}
}

func cancelInvite(w *world, d *device) {
	if d.owner == w.ben {
		w.decide(d, d.CancelInvite(ctx, w.chat, d.InviteID(w.link)))
		w.invalidateLink()
	}
}

// invalidateLink records that Ben's link may not work any more, also for the joins that wait.
func (w *world) invalidateLink() {
	w.linkWorks = false
	for _, p := range w.people() {
		p.membership.void = p.membership.void || p.wantsIn && !p.membership.synced
	}
	for _, d := range w.devices() {
		d.needsLink = d.needsLink || !d.owner.membership.synced || !d.owner.wantsIn
	}
}

// join pastes Ben's link on a device that is not in the group.
func join(w *world, d *device) {
	if d.view().Phase == demes.PhaseLive {
		return
	}
	_, err := d.Join(ctx, w.link, "", "")
	d.pastedAt = time.Now()
	made := w.decide(d, err)
	if made == nil || d.owner.wantsIn && d.owner.membership.holds() {
		return
	}
	made.void = err != nil || !w.linkWorks || !d.owner.membership.synced && w.mayBeListed(d.owner)
	w.setMembership(d.owner, true, made)
}

// mayBeListed reports whether Ben may still have a person as a member. A join then races with their exit.
func (w *world) mayBeListed(p *person) bool {
	return !w.founder().isRunning() || lists(w.founder().view(), p)
}

func lists(v demes.ChatView, p *person) bool {
	return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Account == p.account.String() })
}

func leave(w *world, d *device) { w.exit(d, d.LeaveChat) }

func deleteChat(w *world, d *device) {
	if d.owner != w.ben && d.isMember() {
		d.deletesHere, d.needsLink = true, true
		w.exit(d, d.DeleteChat)
	}
}

func (w *world) exit(d *device, call func(context.Context, demes.ChatID) error) {
	if d.owner == w.ben || !d.isMember() {
		return
	}
	// A device that has missed an earlier exit ends a membership that is over already, and nobody hears of that.
	isCurrent := d.owner.inSince != never || d.exitsSeen == d.owner.exits && w.seesBen(d)
	racesWithJoin := slices.ContainsFunc(d.owner.devices, func(other *device) bool {
		return other != d && other.isOnline() && time.Since(other.pastedAt) < joining.AttemptTimeout
	})
	err := call(ctx, w.chat)
	d.owner.exits++
	made := w.decide(d, err)
	if made != nil {
		made.void = err != nil || !isCurrent || racesWithJoin
		w.setMembership(d.owner, false, made)
	}
}

func removeCy(w *world, d *device) {
	if d.owner != w.ben || w.cy.inSince == never {
		return
	}
	at := slices.IndexFunc(d.view().Members, func(m demes.MemberView) bool { return m.Account == w.cy.account.String() })
	if at < 0 {
		return
	}
	target, err := demes.ParseDeviceID(d.view().Members[at].Device)
	w.must(err)
	w.setMembership(w.cy, false, w.decide(d, d.RemoveMember(ctx, w.chat, target)))
	w.invalidateLink()
}

// writeAside writes into a chat other than the group.
func (w *world) writeAside(d *device, chat demes.ChatView, err error, reader *device) {
	if w.decide(d, err) == nil || err != nil {
		return
	}
	id, err := demes.ParseChatID(chat.ID)
	w.must(err)
	word := w.newWord()
	w.tracef("    %s", word)
	_, err = d.SendMessage(ctx, id, word, nil, "")
	w.sideMessages = append(w.sideMessages, sideMessage{word, reader, w.decide(d, err)})
}

func writePrivately(w *world, d *device) {
	if d.owner != w.ben {
		chat, err := d.Message(ctx, "", []demes.AccountID{w.ben.account})
		w.writeAside(d, chat, err, w.founder())
	}
}

func writeNote(w *world, d *device) {
	chat, err := d.Notes(ctx)
	w.writeAside(d, chat, err, d)
}

// linkDevice adds a second device to Ana's account, if she has lost one.
func linkDevice(w *world, d *device) {
	if d.owner != w.ana || len(w.ana.devices) > 1 || !d.hasWords || !d.isOnline() {
		return
	}
	d.disk.planKill(anywhere, 0)
	link, _, err := d.AddDevice(ctx)
	w.must(err)
	added := w.addDevice(w.ana)
	added.needsLink = !d.isMember() || w.ana.inSince == never
	w.must(added.prepare(func(profile *store.Store) error {
		confirm := func(code string) { w.must(d.ConfirmDevice(ctx, code)) }
		return node.Enrol(ctx, node.Enrolment{Store: profile, Link: link, OpenTransport: added.openTransport, Show: confirm})
	}))
	added.start()
}

const passphrase = "correct horse battery"

func makeBackup(w *world, d *device) {
	if !d.hasWords || d.owner == w.ben {
		return
	}
	var file bytes.Buffer
	err := d.WriteBackup(ctx, &file, passphrase)
	if w.decide(d, err) != nil && err == nil {
		d.owner.backup = &backup{file: file.Bytes(), of: d, step: w.step, deletesHere: d.deletesHere}
	}
}
