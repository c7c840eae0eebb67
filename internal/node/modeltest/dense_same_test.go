package modeltest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/store"
)

// ruleSame is broken if a person sees anything else after a move or a restore (T4).
const ruleSame rule = "same"

// belongings is all that a device shows, as JSON by the name of each thing.
type belongings map[string]string

func (b belongings) add(name string, value any) {
	raw, _ := json.Marshal(value) // views never fail
	b[name] = string(raw)
}

// belongingsOf reads a running device. It leaves out only what describes devices and their connections.
func (w *denseWorld) belongingsOf(v *visitor) belongings {
	all := belongings{}
	all.add("the name", v.Describe().Name)
	for id, chat := range v.chats() {
		in := " in " + id.Short()
		chat.Desk.ScheduledTag = "" // it covers the sending device
		for name, value := range map[string]any{
			"the title": chat.Title, "the phase": chat.Phase, "the description": chat.Description, "the picture": chat.Picture,
			"the pins": chat.Pins, "the settings": chat.Settings, "the desk": chat.Desk, "the cleared part": chat.Cleared,
			"the gaps": chat.Gaps, "the request": chat.Request, "the block": chat.Blocked, "the notes": chat.Notes,
			"the successor": chat.Successor, "the people": peopleIn(chat), "the receipts": chat.Receipts,
		} {
			all.add(name+in, value)
		}
		messages, err := v.messages(id)
		w.must(err)
		for _, m := range messages {
			m.OnlyHere = m.OnlyHere && !chat.Notes // there it only counts the person's devices
			w.addMessage(all, v, id, m)
		}
		imports, err := v.ListImports(ctx, id)
		w.must(err)
		for i, one := range imports {
			one.ID, one.By = "", nil // of the file, which a restore encrypts anew, and of the device that holds it
			all.add(fmt.Sprint("import ", i, in), one)
		}
		scheduled, err := v.Scheduled(ctx, id)
		w.must(err)
		for _, m := range scheduled {
			m.Author.Device = ""
			all.add("the scheduled "+m.ID+in, m)
		}
	}
	return all
}

func peopleIn(chat demes.ChatView) (people []string) {
	for _, m := range chat.Members {
		people = append(people, fmt.Sprintf("%s as %s", m.Name, m.Role))
	}
	slices.Sort(people)
	return slices.Compact(people)
}

func (w *denseWorld) addMessage(all belongings, v *visitor, chat demes.ChatID, m demes.MessageView) {
	name := fmt.Sprintf("message %s in %s", m.ID, chat.Short())
	m.HeldBy, m.Members = 0, 0
	for i, file := range m.Files {
		if file.Here { // a new device may fetch more
			all.add(fmt.Sprintf("file %d of %s", i, name), w.sumOf(v, chat, file))
		}
		file.Here, file.Copies, file.Keepers, file.Server = false, 0, 0, ""
		file.Waits, file.WaitsFor, file.LackedBy = "", nil, nil
		m.Files[i] = file
	}
	all.add(name, m)
}

func (w *denseWorld) sumOf(v *visitor, chat demes.ChatID, file demes.FileView) demes.Hash {
	id, err := demes.ParseHash(file.ID)
	w.must(err)
	_, content, err := v.OpenFile(ctx, chat, id)
	w.must(err)
	defer content.Close()
	plain, err := io.ReadAll(content)
	w.must(err)
	return demes.Sum(plain)
}

// judgeSame compares a running device with what its person saw before an event.
func (w *denseWorld) judgeSame(v *visitor, event string, before belongings) {
	after := w.belongingsOf(v)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if before[name] != after[name] {
			w.flag(ruleSame, v, "shows %s otherwise after %s:\n  was %s\n  is  %s", name, event, before[name], after[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if before[name] == "" && !strings.HasPrefix(name, "file ") {
			w.flag(ruleSame, v, "shows %s only after %s: %s", name, event, after[name])
		}
	}
}

// judgeSuccession has a drawn person move to a new device, and then restore its backup on a third. Each is compared
// while it is alone, so that no member makes up for a loss.
func (w *denseWorld) judgeSuccession() {
	if !w.endsWithMove {
		return
	}
	able := slices.DeleteFunc(slices.Clone(w.visitors), func(v *visitor) bool { return !v.hasWords || !v.canConnect() })
	old := pick(w.world, able)
	w.tracef("%s moves", old.name)
	nextName := fmt.Sprint(old.owner.name, old.owner.made+1)
	w.browser = strings.ReplaceAll(w.browser, nextName, "")
	if old.isBrowser() {
		w.browser += " " + nextName
	}
	for _, v := range w.visitors {
		w.open(v)
	}
	w.keepToOneself(old)
	w.pass(2 * time.Minute) // the devices of a person agree, and all fetch what they will
	if old.isBrowser() && !old.isInSharedChat() {
		w.judgeRefusedMove(old)
		w.restoreAndCompare(old)
	} else if next := w.moveAndCompare(old); next != nil {
		w.restoreAndCompare(next)
	}
}

// isInSharedChat reports whether a running device is a member of a chat besides its notes.
func (v *visitor) isInSharedChat() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(v.chats())), func(chat demes.ChatView) bool { return chat.Phase == demes.PhaseLive && !chat.Notes })
}

// judgeRefusedMove checks that a browser without a server says so, and makes no link (docs/phones.md#move-to-a-new-phone).
func (w *denseWorld) judgeRefusedMove(v *visitor) {
	_, _, err := v.BeginMove(ctx)
	if !errors.Is(err, &demes.Error{Code: demes.CodeWrongPhase}) {
		w.flag(ruleSame, v, "has no server, and begins a move with the error %v", err)
	}
}

// keepToOneself gives a device things that no other person has.
func (w *denseWorld) keepToOneself(v *visitor) {
	notes := w.chatID(v.Notes(ctx))
	scan := demes.NewFile{Name: "scan.bin", Type: "application/octet-stream", Caption: "my passport"}
	m, err := v.SendFile(ctx, notes, scan, largeFile, bytes.NewReader(noise(largeFile)), "")
	w.must(err)
	w.must(v.Star(ctx, notes, w.eventID(m), true))
	for id, chat := range v.chats() {
		_, err = v.SetDesk(ctx, id, demes.DeskChange{Draft: new("I was about to")})
		w.must(err)
		if chat.Phase == demes.PhaseLive && !chat.Notes {
			_, err = v.Import(ctx, id, demes.NewImport{}, int64(len(shortExport)), strings.NewReader(shortExport))
			w.must(err)
		}
	}
}

// largeFile is a size that no device fetches unasked.
const largeFile = 6 << 20

const shortExport = "13/03/2024, 10:01 - Ben: Hello\n13/03/2024, 10:02 - Ana: Hi\n"

// moveAndCompare returns the new device, which then runs alone, or nil if the move has failed.
func (w *denseWorld) moveAndCompare(old *visitor) *visitor {
	link, _, err := old.BeginMove(ctx)
	w.must(err)
	added := w.addDevice(old.owner)
	w.must(added.prepare(func(profile *store.Store) error {
		confirm := func(code string) { w.await(time.Minute, func() bool { return old.ConfirmDevice(ctx, code) == nil }) }
		return node.Enrol(ctx, node.Enrolment{
			Store: profile, Link: link, OpenTransport: added.openTransport, Show: confirm, ByMail: old.isBrowser(), Mail: added.mailOptions(),
		})
	}))
	next := w.addVisitorOf(added)
	w.open(next)
	isReady := func() bool { v := w.moveOf(old); return v.HasWords && len(v.Waits) == 0 }
	if !w.await(10*time.Minute, isReady) {
		w.flag(ruleSame, old, "does not get ready to move: %+v", w.moveOf(old))
		return nil
	}
	before := w.belongingsOf(old)
	for _, v := range w.visitors {
		if v != old && v != next {
			v.kill()
		}
	}
	w.must(old.FinishMove())
	if !w.await(time.Minute, func() bool { return w.moveOf(old).Done }) {
		w.flag(ruleSame, old, "does not finish its move: %+v", w.moveOf(old))
	}
	old.kill()
	next.setOffline(true)
	w.judgeSame(next, "its move", before)
	return next
}

func (w *denseWorld) moveOf(v *visitor) *demes.MoveView {
	devices, err := v.Devices(ctx)
	w.must(err)
	return devices.Move
}

func (w *denseWorld) restoreAndCompare(lost *visitor) {
	var file bytes.Buffer
	before := w.belongingsOf(lost)
	w.must(lost.WriteBackup(ctx, &file, passphrase))
	lost.kill()
	next := w.addVisitorOf(w.addDevice(lost.owner))
	next.setOffline(true)
	next.start()
	_, err := next.RestoreFile(ctx, &file, passphrase)
	w.must(err)
	next.stop()
	next.start()
	w.pass(glance)
	for id, chat := range next.chats() {
		if chat.Problem != nil && chat.Problem.Code == demes.CodeRestored { // which says that it waits for a member
			before.add("the phase in "+id.Short(), chat.Phase)
		}
	}
	w.judgeSame(next, "its restore", before)
}
