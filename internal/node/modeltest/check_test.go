package modeltest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// syncWaits are the pauses between the checks of a sync. Users answer prompts from the second one on.
var syncWaits = []time.Duration{5 * time.Second, 10 * time.Second, 20 * time.Second, 40 * time.Second, 80 * time.Second, 160 * time.Second}

// sync ends all faults, and fails the test unless all promises hold within syncWaits.
func (w *world) sync() {
	w.t.Helper()
	w.tracef("all are online")
	for _, d := range w.devices() {
		d.disk.planKill(anywhere, 0)
		d.setOffline(false)
		d.start()
	}
	var err error
	for i, wait := range syncWaits {
		w.pass(wait)
		w.must(w.checkLifetimes())
		w.adoptUncertainMemberships(i == len(syncWaits)-3)
		err = w.check()
		if err == nil {
			w.recordSync()
			return
		}
		for _, d := range w.devices() {
			if i > 0 {
				w.answerPrompts(d)
			}
		}
	}
	w.fatalf("%v", err)
}

// adoptUncertainMemberships takes from Ben what became of the joins and exits that the model cannot rely on.
func (w *world) adoptUncertainMemberships(now bool) {
	for _, p := range w.people() {
		if now && !p.membership.holds() {
			p.wantsIn, p.membership = lists(w.founder().view(), p), &decision{}
			w.tracef("%s is in: %v", p.name, p.wantsIn)
			for _, d := range p.devices {
				d.needsLink = true
			}
		}
	}
}

// recordSync records that every device knows every decision so far.
func (w *world) recordSync() {
	for _, made := range w.unsynced {
		made.synced = true
	}
	w.unsynced = nil
	for _, p := range w.people() {
		p.membership.synced = true
		if !p.wantsIn {
			p.outSince = min(p.outSince, w.step)
			continue
		}
		p.inSince = min(p.inSince, w.step)
		for _, d := range p.devices {
			d.needsLink = false
		}
	}
	settings := w.founder().view().Settings
	w.timerMayRun, w.postingMayBeClosed = settings.DisappearAfterS > 0, settings.AdminsPost
}

// snapshot is what one device shows of the group.
type snapshot struct {
	*device
	chat      demes.ChatView
	messages  []demes.MessageView
	byID      map[string]demes.MessageView
	scheduled []demes.MessageView
	imports   []demes.ImportView
}

func (w *world) snapshotOf(d *device) (*snapshot, error) {
	s := &snapshot{device: d, chat: d.view(), byID: map[string]demes.MessageView{}}
	if s.chat.ID == "" {
		return s, nil
	}
	var failed [3]error
	s.messages, failed[0] = d.messages(w.chat)
	s.scheduled, failed[1] = d.Scheduled(ctx, w.chat)
	s.imports, failed[2] = d.ListImports(ctx, w.chat)
	for _, v := range s.messages {
		s.byID[v.ID] = v
		w.modelOf(v)
	}
	w.identifyImports(d, s.imports)
	return s, errors.Join(failed[:]...)
}

// check returns the first promise that does not hold now. Each error begins with its name in spec/promises.md.
func (w *world) check() error {
	members, err := w.checkMemberships()
	if err != nil {
		return err
	}
	err = checkEach(members, w.checkCaughtUp, w.checkSameChat, w.checkSameHead, w.checkShownOnce, w.checkSettled, w.checkComplete,
		w.checkSameMessages, w.checkWholeViews, w.checkScheduled, w.checkGone, w.checkFiles, w.checkSavedChat)
	if err != nil {
		return err
	}
	return cmp.Or(checkSameDesks(members), w.checkReceipts(members), w.checkReceiptsArrive(members), w.checkSideMessages())
}

// checkMemberships checks who is in and who is out. It returns what the members show, Ben first.
func (w *world) checkMemberships() (members []*snapshot, _ error) {
	if err := w.checkMembers(); err != nil {
		return nil, err
	}
	for _, d := range w.devices() {
		s, err := w.snapshotOf(d)
		if err != nil {
			return nil, fmt.Errorf("%s cannot show the group: %w", d.name, err)
		}
		if d.owner.wantsIn {
			members = append(members, s)
			continue
		}
		if err := w.checkOutsider(s); err != nil {
			return nil, err
		}
	}
	return members, nil
}

// checkEach runs each check on every member, and returns the first error.
func checkEach(members []*snapshot, checks ...func(s, ben *snapshot) error) error {
	ben := members[0]
	for _, check := range checks {
		for _, s := range members {
			if err := check(s, ben); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkMembers checks that exactly the devices of the people who should be in the group are in it.
func (w *world) checkMembers() error {
	var want []string
	for _, p := range w.people() {
		if !p.membership.holds() {
			return fmt.Errorf("it is open whether %s is in", p.name)
		}
		for _, d := range p.devices {
			switch {
			case p.wantsIn && !d.isMember():
				return fmt.Errorf("L6: %s is not in the group, but should be", d.name)
			case !p.wantsIn && d.isMember():
				return fmt.Errorf("T2, C4: %s is in the group, but should be out", d.name)
			case p.wantsIn:
				want = append(want, d.id.String())
			}
		}
	}
	var got []string
	for _, m := range w.founder().view().Members {
		if m.Keeper {
			continue
		}
		got = append(got, m.Device)
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		return fmt.Errorf("B5: Ben lists the devices %.8s, want %.8s", got, want)
	}
	return nil
}

func (w *world) checkOutsider(s *snapshot) error {
	for _, v := range s.messages {
		m := w.modelOf(v)
		if m != nil && m.sent.by.owner != s.owner && m.sent.step > s.owner.outSince {
			return fmt.Errorf("C2: %s reads %s, which was written after its user was out", s.name, v.Text)
		}
	}
	return nil
}

func (w *world) checkCaughtUp(s, _ *snapshot) error {
	lacksHost := w.mail == nil && s.chat.Mode != demes.ModeSettled
	isLoading := s.chat.History != nil || s.chat.CatchingUp != nil || s.chat.AwaitsMember
	if lacksHost || isLoading || s.chat.Keys.State != demes.KeysGood || s.chat.Problem != nil {
		return fmt.Errorf("L2: %s has not caught up: history %v, log %v, awaits a member %v, keys %s, problem %v",
			s.name, s.chat.History, s.chat.CatchingUp, s.chat.AwaitsMember, s.chat.Keys.State, s.chat.Problem)
	}
	return nil
}

func (w *world) checkSameHead(s, ben *snapshot) error {
	if s.chat.Head != ben.chat.Head {
		return fmt.Errorf("S9: %s is at %v, and Ben at %v", s.name, s.chat.Head, ben.chat.Head)
	}
	return nil
}

func (w *world) checkSettled(s, _ *snapshot) error {
	for _, v := range s.messages {
		if v.State != demes.StateSettled && v.State != demes.StateFailed {
			return fmt.Errorf("L2: on %s, %.20q stays %s", s.name, v.Text, v.State)
		}
	}
	return nil
}

func (w *world) checkSameChat(s, ben *snapshot) error {
	// By mail, a device may refresh its keys while it waits for the checks without a network.
	mayLackRefresh := w.mail != nil && s.chat.Head != ben.chat.Head
	if s.chat.EpochCode != ben.chat.EpochCode && !mayLackRefresh {
		return fmt.Errorf("S9: %s shows another epoch code than Ben", s.name)
	}
	summary := func(v demes.ChatView) string {
		return fmt.Sprintf("%d members, mailbox %v, %q %q %q %+v", len(v.Members), v.Mailbox, v.Title, v.Description, v.Picture, v.Settings)
	}
	if got, want := summary(s.chat), summary(ben.chat); got != want {
		return fmt.Errorf("S9: %s shows %s, and Ben %s", s.name, got, want)
	}
	return nil
}

func (w *world) checkShownOnce(s, _ *snapshot) error {
	shown := map[*message]bool{}
	for _, v := range s.messages {
		m := w.modelOf(v)
		switch {
		case v.State == demes.StateFailed:
		case slices.Contains(w.refusedWords, v.Text):
			return fmt.Errorf("T1: %s shows %s, which was refused", s.name, v.Text)
		case m != nil && shown[m]:
			return fmt.Errorf("S3: %s shows %s twice", s.name, m.words[0])
		default:
			shown[m] = true
		}
	}
	return nil
}

// isOwed reports whether a device must have a message: its user was in the group from before it was sent.
func (s *snapshot) isOwed(m *message) bool {
	mayBeDiscarded := s.owner.hasBlocked && m.sent.by.owner == s.world.cy
	return m.sent.holds() && m.sent.step > s.owner.inSince && !mayBeDiscarded
}

// checkComplete checks that the device can read every message that it is owed, with the text of its last edit.
func (w *world) checkComplete(s, _ *snapshot) error {
	for _, m := range w.messages {
		if !s.isOwed(m) || m.schedule != nil && m.id == "" {
			continue
		}
		v, listed := s.byID[m.id]
		mayBeGone := m.deleted != nil || m.expires || s.deletesHere
		switch {
		case !listed && !s.deletesHere:
			return fmt.Errorf("S6: %s lacks %s", s.name, m.words[0])
		case v.Problem != nil:
			return fmt.Errorf("L6: %s shows %s as %q", s.name, m.words[0], v.Problem.Title)
		case v.Deleted && !mayBeGone:
			return fmt.Errorf("S12: %s shows %s as deleted", s.name, m.words[0])
		case listed && !v.Deleted && !m.isImport && !strings.Contains(v.Text, m.currentWord()):
			return fmt.Errorf("T2: %s shows %q, but the last edit says %s", s.name, v.Text, m.currentWord())
		}
	}
	return nil
}

// checkSameMessages checks that the device shows its messages as Ben does, unless it says that it cannot.
func (w *world) checkSameMessages(s, ben *snapshot) error {
	for _, v := range s.messages {
		m := w.modelOf(v)
		if m == nil {
			m = w.byID(v.ID)
		}
		if v.Problem != nil && v.Problem.Code == demes.CodeBadInput {
			return fmt.Errorf("L6: %s blames the author of message %s: %s", s.name, v.ID, v.Problem.Title)
		}
		if m == nil || m.sent.step <= s.owner.inSince || v.Position == nil || v.Problem != nil {
			continue
		}
		isHidden := v.DeletedHere || v.Discarded || s.owner.hasBlocked
		if isHidden || m.expires && (s.isRestored || v.Deleted) || ben.byID[v.ID].Discarded {
			continue
		}
		if got, want := summarize(v), summarize(ben.byID[v.ID]); got != want {
			return fmt.Errorf("S9: %s shows %s as %s, and Ben as %s", s.name, m.words[0], got, want)
		}
	}
	return nil
}

func (w *world) byID(id string) *message {
	at := slices.IndexFunc(w.messages, func(m *message) bool { return m.id == id })
	if at < 0 {
		return nil
	}
	return w.messages[at]
}

// summarize returns the parts of a message that are the same for every member.
func summarize(v demes.MessageView) string {
	text := fmt.Sprintf("%q, deleted %v, reply to %q, %d files", v.Text, v.Deleted, v.ReplyTo, len(v.Files))
	if v.Position != nil {
		text += fmt.Sprint(", at ", *v.Position)
	}
	for _, r := range v.Reactions {
		text += fmt.Sprint(", ", r.Emoji, len(r.By))
	}
	if v.Poll != nil {
		text += fmt.Sprintf(", poll %.8v closed %v", v.Poll.Options, v.Poll.ClosedBy != nil)
	}
	if v.App != nil {
		text += fmt.Sprint(", app at ", v.App.Serial, " and ", v.App.Pending, " pending")
	}
	return text
}

// checkScheduled checks that a scheduled message is either listed or sent, and neither if it was cancelled.
func (w *world) checkScheduled(s, _ *snapshot) error {
	for _, m := range w.messages {
		plan := m.schedule
		if plan == nil {
			continue
		}
		at := slices.IndexFunc(s.scheduled, func(v demes.MessageView) bool { return v.Text == m.words[0] })
		isListed, isSent := at >= 0, m.id != ""
		v, isHeld := s.byID[m.id]
		switch {
		case isListed && isHeld && v.State != demes.StateFailed:
			return fmt.Errorf("S3: %s has %s, and still lists it as scheduled", s.name, m.words[0])
		case plan.cancelled.holds() && isListed && m.sent.step > s.owner.inSince:
			return fmt.Errorf("T2: %s lists %s, which was cancelled", s.name, m.words[0])
		case plan.cancelled.holds() && !plan.unheard && isSent:
			return fmt.Errorf("T2: %s was sent after it was cancelled", m.words[0])
		case isListed && s.scheduled[at].Problem == nil && time.Since(s.scheduled[at].SentAt) > time.Second:
			return fmt.Errorf("L2: %s lists %s as scheduled after its time", s.name, m.words[0])
		case s.device == plan.sender && s.isOwed(m) && plan.cancelled == nil && !isListed && !isSent && !m.expires:
			return fmt.Errorf("S6: %s has neither sent nor kept %s", s.name, m.words[0])
		}
	}
	return nil
}

// checkGone checks that no way of reading the chat still has the words of a message that was deleted or has expired.
func (w *world) checkGone(s, ben *snapshot) error {
	var gone []string
	for _, m := range w.messages {
		wasDeleted := m.deleted.holds() && (m.sent.holds() || m.sent.synced && ben.byID[m.id].ID != "")
		isGone := ben.byID[m.id].Deleted && !ben.byID[m.id].Discarded && s.isOwed(m)
		keepsOwnImport := m.isImport && m.expires && m.sent.by.owner == s.owner // docs/reference.md: it expires only for other people
		if wasDeleted || isGone && !keepsOwnImport {
			gone = append(gone, m.words...)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	readable, err := w.readEverything(s, gone)
	if err != nil {
		return fmt.Errorf("%s cannot read the group: %w", s.name, err)
	}
	for _, word := range gone {
		for where, text := range readable {
			if strings.Contains(text, word) {
				return fmt.Errorf("C5: %s is gone, but %s has it in its %s", word, s.name, where)
			}
		}
	}
	return nil
}

// readEverything returns what each part of the API shows. It searches for some words.
func (w *world) readEverything(s *snapshot, words []string) (map[string]string, error) {
	all := map[string]string{"messages": fmt.Sprint(s.messages), "scheduled messages": fmt.Sprint(s.scheduled)}
	var failed error
	add := func(where string, shown any, err error) {
		all[where] += fmt.Sprint(shown)
		failed = errors.Join(failed, err)
	}
	stars, err := s.Starred(ctx, w.chat)
	add("stars", stars, err)
	pins, err := s.Pins(ctx, w.chat)
	add("pins", pins, err)
	for _, word := range words {
		hits, err := s.Search(ctx, demes.SearchQuery{Text: word, Limit: 5})
		add("search", hits, err)
	}
	for _, one := range s.imports {
		page, _ := s.ImportedMessages(ctx, w.chat, one.ID, 0, 10) // checkFiles demands those that are owed
		add("imports", page, nil)
	}
	export, err := s.Transcript(ctx, w.chat, transcript.Part{})
	if err == nil { // a device without any message refuses
		_, err = transcript.Check(export.JSON())
		add("export", string(export.HTML()), err)
	}
	return all, failed
}

// checkFiles checks that the device has every file that it is owed, whole and without its place.
func (w *world) checkFiles(s, _ *snapshot) error {
	for _, m := range w.messages {
		v := s.byID[m.id]
		if !s.isOwed(m) || len(v.Files) == 0 || !v.Files[0].Here && w.mail.isBeyondMail(v) {
			continue
		}
		content, err := w.readFile(s, m, v)
		switch {
		case err != nil:
			return fmt.Errorf("L2: %s cannot read the file of %s: %w", s.name, m.words[0], err)
		case !v.Files[0].Here:
			return fmt.Errorf("T1: %s reads the file of %s, but says that it is not here", s.name, m.words[0])
		case s.owner != m.sent.by.owner && bytes.Contains(content, []byte(place)):
			return fmt.Errorf("C1: %s learns where the photo of %s was taken", s.name, m.words[0])
		case !m.isImport && !bytes.Equal(content, m.file):
			return fmt.Errorf("B2: %s reads another file than that of %s", s.name, m.words[0])
		}
	}
	return nil
}

// readFile returns the file of a message, or the photo of an import.
func (w *world) readFile(s *snapshot, m *message, v demes.MessageView) ([]byte, error) {
	id, err := demes.ParseHash(v.Files[0].ID)
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var content io.ReadCloser
	if m.isImport {
		_, content, err = s.OpenImportedFile(limited, w.chat, id.String(), 2)
	} else {
		_, content, err = s.OpenFile(limited, w.chat, id)
	}
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(content)
}

func checkSameDesks(members []*snapshot) error {
	summary := func(s *snapshot) string {
		desk := s.chat.Desk
		return fmt.Sprintf("draft %q, folder %q, pinned %v, archived %v, notify %s, %d scheduled", desk.Draft, desk.Folder, desk.Pinned, desk.Archived, desk.Notify, desk.Scheduled)
	}
	for i, s := range members[1:] {
		if other := members[i]; other.owner == s.owner && summary(other) != summary(s) && !s.isAsleep() && !other.isAsleep() {
			return fmt.Errorf("T2: %s has %s, and %s has %s", other.name, summary(other), s.name, summary(s))
		}
	}
	return nil
}

// isAsleep reports whether the device saves power, and so gets no drafts.
func (d *device) isAsleep() bool { return d.Power().Mode == demes.PowerAsleep }

func (w *world) checkSideMessages() error {
	for _, m := range w.sideMessages {
		if !m.sent.holds() {
			continue
		}
		reader := m.reader
		if reader.lost {
			continue
		}
		hits, err := reader.Search(ctx, demes.SearchQuery{Text: m.word, Limit: 5})
		if err != nil || len(hits) != 1 {
			return fmt.Errorf("S6: %s finds %s %d times: %v", reader.name, m.word, len(hits), err)
		}
	}
	return nil
}

// checkDisks checks that no text is readable in any profile's folder.
func (w *world) checkDisks() error {
	return filepath.WalkDir(w.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if word := wordPattern.Find(content); word != nil {
			return fmt.Errorf("C1: %s has %s in plaintext", path, word)
		}
		return err
	})
}
