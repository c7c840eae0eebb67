package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
)

const backupPassphrase = "correct horse battery"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func saveBackup(t *testing.T, p *nodetest.Person) []byte {
	t.Helper()
	var file bytes.Buffer
	must(t, p.WriteBackup(t.Context(), &file, backupPassphrase))
	return file.Bytes()
}

// restoreBackup starts a new device from a backup.
func restoreBackup(t *testing.T, w *nodetest.World, name string, file []byte) *nodetest.Person {
	t.Helper()
	p := w.Add(name)
	_, err := p.RestoreFile(t.Context(), bytes.NewReader(file), backupPassphrase)
	must(t, err)
	p.Stop()
	p.Start()
	return p
}

// readableLines lists what somebody can read in a chat.
func readableLines(t *testing.T, p *nodetest.Person, chat demes.ChatID) (lines []string) {
	t.Helper()
	messages, _, err := p.Messages(t.Context(), chat, 0, 0, 1000)
	must(t, err)
	for _, m := range messages {
		line := fmt.Sprintf("%s mine=%v %q deleted=%v problem=%v reactions=%d", m.Author.Name, m.Mine, m.Text, m.Deleted, m.Problem != nil, len(m.Reactions))
		if m.Poll != nil {
			line += fmt.Sprintf(" poll=%+v", m.Poll.Options)
		}
		lines = append(lines, line)
	}
	return lines
}

func countHits(t *testing.T, p *nodetest.Person, word string) int {
	t.Helper()
	hits, err := p.Search(t.Context(), demes.SearchQuery{Text: word, Limit: 10})
	must(t, err)
	return len(hits)
}

// letNodesFinish lets the nodes finish what they are doing.
func letNodesFinish() { time.Sleep(3 * time.Second); synctest.Wait() }

var twoChunks = bytes.Repeat([]byte("duck"), chunks.Size/2+100)

// chatWithAllKinds makes a chat with all kinds of messages.
func chatWithAllKinds(t *testing.T, w *nodetest.World, ann *nodetest.Person, others ...*nodetest.Person) demes.ChatID {
	ctx, bo := t.Context(), others[0]
	chat := w.Group("Ducks", append([]*nodetest.Person{ann}, others...)...)
	edited, deleted := bo.Say(chat, "mallard"), ann.Say(chat, "regret")
	ann.Share(chat, demes.NewFile{Name: "pond.bin", Type: "application/octet-stream"}, twoChunks)
	poll, err := ann.SendPoll(ctx, chat, demes.NewPoll{Question: "Bread?", Options: []string{"yes", "no"}}, "")
	must(t, err)
	letNodesFinish()
	asked, _ := demes.ParseEventID(poll.ID)
	must(t, errors.Join(bo.EditMessage(ctx, chat, edited, "teal"), ann.DeleteMessage(ctx, chat, deleted), ann.React(ctx, chat, edited, "👍", true),
		bo.Choose(ctx, chat, asked, demes.Choice{Number: 1})))
	letNodesFinish()
	must(t, bo.EditMessage(ctx, chat, edited, "wigeon"))
	letNodesFinish()
	return chat
}

func TestABackupRestoresEverythingWithNobodyLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chat := chatWithAllKinds(t, w, ann, bo)
		_, err := ann.SetDesk(ctx, chat, demes.DeskChange{Pinned: new(true)})
		must(t, err)
		want, file := readableLines(t, ann, chat), saveBackup(t, ann)
		if last := ann.Backups(ctx).Last; last == nil || last.Chats != 1 || last.Messages != 3 || last.Files != 1 || last.Size != int64(len(file)) {
			t.Errorf("the backup is reported as %+v", last)
		}
		ann.Kill()
		bo.Kill()

		again := restoreBackup(t, w, "new", file)
		again = restoreBackup(t, w, "newer", saveBackup(t, again)) // a backup of what was restored is as good
		letNodesFinish()
		if got := readableLines(t, again, chat); !slices.Equal(got, want) {
			t.Errorf("restored:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		for word, want := range map[string]int{"wigeon": 1, "pond": 1, "teal": 0, "mallard": 0, "regret": 0} {
			if got := countHits(t, again, word); got != want {
				t.Errorf("the search finds %q %d times, want %d", word, got, want)
			}
		}
		files, err := again.Files(ctx, chat)
		must(t, err)
		id, _ := demes.ParseHash(files[0].ID)
		_, content, err := again.OpenFile(ctx, chat, id)
		must(t, err)
		defer content.Close()
		if got, err := io.ReadAll(content); err != nil || !bytes.Equal(got, twoChunks) {
			t.Errorf("the file has %d bytes, want %d: %v", len(got), len(twoChunks), err)
		}
		if v := again.View(chat); v.Title != "Ducks" || !v.Desk.Pinned || v.Problem == nil || v.Problem.Code != demes.CodeRestored || len(again.Returns(ctx)) > 0 {
			t.Errorf("the chat is %q, %+v, with the problem %+v; also listed: %+v", v.Title, v.Desk, v.Problem, again.Returns(ctx))
		}
		if _, err := again.SendMessage(ctx, chat, "hello?", nil, ""); !errors.Is(err, &demes.Error{Code: demes.CodeRestored}) {
			t.Errorf("writing without members: %v", err)
		}
		if err := again.Retitle(ctx, chat, "Geese"); !errors.Is(err, &demes.Error{Code: demes.CodeRestored}) {
			t.Errorf("changing the chat without members: %v", err)
		}
	})
}

func TestABackupHasTheImportsThatWereNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann := w.Add("Ann")
		chat := w.Group("Ducks", ann)
		for _, text := range []string{"13/01/2024, 09:00 - Mum: private", "14/01/2024, 09:00 - Dad: shared"} {
			_, err := ann.Import(ctx, chat, demes.NewImport{Share: strings.HasSuffix(text, "shared")}, -1, strings.NewReader(text))
			must(t, err)
		}
		letNodesFinish()
		file := saveBackup(t, ann)
		ann.Kill()

		again := restoreBackup(t, w, "newer", saveBackup(t, restoreBackup(t, w, "new", file)))
		all, err := again.ListImports(ctx, chat)
		if err != nil || len(all) != 2 || all[0].Message != "" || all[1].Message == "" {
			t.Fatalf("the imports are %+v, %v", all, err)
		}
		if page, err := again.ImportedMessages(ctx, chat, all[0].ID, 0, 10); err != nil || page.Messages[0].Text != "private" {
			t.Errorf("it reads %+v, %v", page, err)
		}
	})
}

func TestARestoredChatOfTwoKnowsWhoTheUserIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chat := w.Group("", ann, bo)
		file := saveBackup(t, ann)
		ann.Kill()
		bo.Kill()
		if v := restoreBackup(t, w, "new", file).View(chat); v.Title != "Bo" || v.Me != ann.DeviceID.String() {
			t.Errorf("the chat is called %q, and the user is %s", v.Title, v.Me)
		}
	})
}

func TestABackupRestoredTwiceGoesOnBesideTheOriginal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chat := chatWithAllKinds(t, w, ann, bo)
		regret := bo.Say(chat, "oops")
		letNodesFinish()
		file := saveBackup(t, ann)
		ann.Say(chat, "after the backup")
		must(t, bo.DeleteMessage(t.Context(), chat, regret))
		first, second := restoreBackup(t, w, "first", file), restoreBackup(t, w, "second", file)
		if first.AccountID != ann.AccountID || first.DeviceID == ann.DeviceID || first.DeviceID == second.DeviceID {
			t.Fatalf("the devices are %v, %v and %v", ann.DeviceID, first.DeviceID, second.DeviceID)
		}
		w.Until("both are let in", func() bool {
			return first.View(chat).Phase == demes.PhaseLive && second.View(chat).Phase == demes.PhaseLive
		})
		for _, p := range []*nodetest.Person{first, second, ann} {
			w.Settle(chat, p.Say(chat, "from "+p.Name), ann, bo, first, second)
		}
		for _, p := range []*nodetest.Person{first, second} {
			w.Until(p.Name+" shows what Ann does", func() bool {
				letNodesFinish()
				return slices.Equal(readableLines(t, p, chat), readableLines(t, ann, chat))
			})
			if p.View(chat).Problem != nil || ann.View(chat).Problem != nil || countHits(t, p, "oops") > 0 || countHits(t, p, "wigeon") != 1 {
				t.Errorf("%s finds a wrong text, or there is a problem:\n%s", p.Name, w)
			}
		}
	})
}

// storedSecrets returns the values that hold secrets, by description. It names them itself, so that a wrong
// declaration cannot hide one. Those of the profile that the scene has not made get a marker.
func storedSecrets(t *testing.T, p *nodetest.Person, chat demes.ChatID) map[string][]byte {
	t.Helper()
	saved, err := p.Store.Load(chat)
	must(t, err)
	var mailbox struct{ Boxes []struct{ Secret []byte } }
	must(t, json.Unmarshal(saved.Values[storekey.StoredChat("mailbox")], &mailbox))
	secrets := map[string][]byte{"the mailbox's secret": mailbox.Boxes[0].Secret}
	for _, name := range []string{
		"device", "device link", "enrolment key", "replace", "offers", "join/1", "return-keys/" + chat.String(),
		"backups", "push", "wake", "redo", "prepared chats", "prepared joins", "import checkpoint",
	} {
		key := storekey.StoredProfile(name)
		value, err := p.Store.Value(key)
		must(t, err)
		if len(value) < 32 {
			value = []byte("the secret that is stored as " + name)
			must(t, p.Store.SetValue(key, value))
		}
		secrets[fmt.Sprintf("the profile's value %q", name)] = value
	}
	return secrets
}

func TestABackupHasNoKeysAndNothingThatDisappears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann, bo := w.Add("Ann", withRelay(relayURL, new(atomic.Int64))), w.Add("Bo")
		chat := w.Group("Ducks", ann, bo)
		must(t, turnMailboxOn(t, ann, chat))
		ann.Say(chat, "lasting")
		must(t, ann.SetSettings(ctx, chat, demes.SettingsChange{DisappearAfterS: new(int64(86400))}))
		letNodesFinish()
		fleeting := bo.Say(chat, "fleeting")
		ann.Share(chat, demes.NewFile{Name: "fleeting.bin", Type: "application/octet-stream"}, twoChunks)
		letNodesFinish()
		must(t, bo.EditMessage(ctx, chat, fleeting, "fleeting, edited"))
		letNodesFinish()
		ann.Cut()
		ann.Say(chat, "fleeting and unsent")
		secrets := storedSecrets(t, ann, chat)
		file := saveBackup(t, ann)

		plain, err := decodeBackup(file, backupPassphrase)
		must(t, err)
		saved, err := ann.Store.Load(chat)
		must(t, err)
		device, err := ann.Store.Value(storekey.StoredProfile("device"))
		must(t, err)
		forbidden := map[string][]byte{"the device's key": device, "a disappearing message": []byte("fleeting"), "its file": []byte("files/")}
		for space, records := range saved.Secrets {
			for _, record := range records {
				if len(record.Data) >= 32 {
					forbidden["the secret "+space+" "+record.Name] = record.Data
				}
			}
		}
		if len(forbidden) < 4 || !bytes.Contains(plain, []byte("lasting")) {
			t.Fatal("the test sees no secrets, or not into the backup")
		}
		maps.Copy(forbidden, secrets)
		for what, data := range forbidden {
			if bytes.Contains(plain, data) {
				t.Errorf("the backup has %s", what)
			}
		}
	})
}

// meddler changes a chat each time that a part of a backup is written.
type meddler struct {
	bytes.Buffer
	meddle func()
}

func (m *meddler) Write(p []byte) (int, error) { m.meddle(); return m.Buffer.Write(p) }

func TestABackupIsOfOneMomentWhileTheChatGoesOn(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann := w.Add("Ann")
		chat := w.Group("Notes", ann)
		for i := range 600 {
			ann.Say(chat, fmt.Sprint(i, strings.Repeat(" long", 100)))
		}
		letNodesFinish()
		want := readableLines(t, ann, chat)
		file := &meddler{meddle: func() { w.Settle(chat, ann.Say(chat, "meanwhile"), ann) }}
		must(t, ann.WriteBackup(t.Context(), file, backupPassphrase))
		if len(readableLines(t, ann, chat)) < len(want)+2 {
			t.Fatal("the chat did not go on")
		}
		ann.Kill()
		if got := readableLines(t, restoreBackup(t, w, "new", file.Bytes()), chat); !slices.Equal(got, want) {
			t.Errorf("%d messages were restored, want %d", len(got), len(want))
		}
	})
}

func TestABadBackupChangesNothing(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann, bo, fresh := w.Add("Ann"), w.Add("Bo"), w.Add("Fresh")
		chat := chatWithAllKinds(t, w, ann, bo)
		file, account := saveBackup(t, ann), fresh.AccountID
		changed := func(at int) []byte { out := bytes.Clone(file); out[at] ^= 1; return out }
		const damaged = "The backup is damaged"
		for name, bad := range map[string]struct {
			file             []byte
			passphrase, want string
		}{
			"wrong passphrase": {file, "another one", "The passphrase is wrong"},
			"cut in half":      {file[:len(file)/2], backupPassphrase, damaged},
			"cut by a byte":    {file[:len(file)-1], backupPassphrase, damaged},
			"only a beginning": {file[:100], backupPassphrase, damaged},
			"longer":           {append(bytes.Clone(file), 0), backupPassphrase, damaged},
			"changed header":   {changed(100), backupPassphrase, damaged},
			"changed late":     {changed(len(file) - 100), backupPassphrase, damaged},
			"a photo":          {twoChunks, backupPassphrase, "This is not a file that DeMes has saved"},
			"empty":            {nil, backupPassphrase, "The file is empty"},
		} {
			if _, err := fresh.RestoreFile(ctx, bytes.NewReader(bad.file), bad.passphrase); err == nil || !strings.HasPrefix(err.Error(), bad.want) {
				t.Errorf("%s: %v, want %q", name, err, bad.want)
			}
			if left := fresh.Config.Files.All(); len(left) > 0 {
				t.Errorf("%s leaves %d files", name, len(left))
			}
		}
		fresh.Stop()
		fresh.Start()
		if chats, _ := fresh.Chats(ctx); len(chats) > 0 || fresh.AccountID != account || countHits(t, fresh, "wigeon") > 0 {
			t.Errorf("the profile has changed: %+v", chats)
		}
		if _, err := bo.RestoreFile(ctx, bytes.NewReader(file), backupPassphrase); !errors.Is(err, &demes.Error{Code: demes.CodeProfileExists}) || bo.View(chat).Problem != nil {
			t.Errorf("restoring into a profile with chats: %v", err)
		}
	})
}

// crash fails the store of a node when it is read.
type crash struct{ p *nodetest.Person }

func (c crash) Read([]byte) (int, error) {
	c.p.Store.Fail(errors.New("the power is off"))
	return 0, io.ErrUnexpectedEOF
}

func TestARestoreThatIsCutShortLeavesNothing(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, fresh := w.Add("Ann"), w.Add("Bo"), w.Add("Fresh")
		chat := chatWithAllKinds(t, w, ann, bo)
		file := saveBackup(t, ann)
		_, err := fresh.RestoreFile(t.Context(), io.MultiReader(bytes.NewReader(file[:len(file)-100]), crash{fresh}), backupPassphrase)
		fresh.Store.Fail(nil)
		if saved, _ := fresh.Store.Load(chat); err == nil || saved == nil || len(saved.Values) == 0 {
			t.Fatalf("the restore was not cut short: %v", err)
		}
		fresh.Stop()
		fresh.Start()
		if chats, _ := fresh.Chats(t.Context()); len(chats) > 0 || fresh.AccountID == ann.AccountID {
			t.Errorf("the profile has %+v", chats)
		}
		if v, _ := fresh.Account(t.Context()); !v.RestoreCutShort {
			t.Errorf("nothing says that it was cut short: %+v", v)
		}
		_, err = fresh.RestoreFile(t.Context(), bytes.NewReader(file), backupPassphrase)
		must(t, err)
	})
}

func TestTheScheduleKeepsTheLastAndCatchesUp(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		ctx, w, dir := context.Background(), nodetest.ForTest(t), filepath.Join(t.TempDir(), "backups")
		ann := w.Add("Ann")
		list := func() []string { names, _ := filepath.Glob(filepath.Join(dir, "demes-*-*-*-*-*")); return names }
		// off lets time pass while the node does not run.
		off := func(d time.Duration) { ann.Stop(); time.Sleep(d); ann.Start(); letNodesFinish() }
		must(t, ann.ScheduleBackups(ctx, demes.BackupSchedule{Every: demes.BackupDaily, Folder: dir, Keep: 2}, backupPassphrase))
		byHand := filepath.Join(dir, backup.Name(time.Now()))
		must(t, os.WriteFile(byHand, nil, 0o600))
		letNodesFinish()
		first := list()
		off(day - time.Minute)
		if len(first) != 1 || !slices.Equal(list(), first) {
			t.Fatalf("before a day is over there are %v, at first %v", list(), first)
		}
		time.Sleep(time.Minute)
		letNodesFinish()
		if len(list()) != 2 {
			t.Fatalf("after a day there are %v", list())
		}
		off(10 * day)
		kept := list()
		if _, err := os.Stat(byHand); err != nil || len(kept) != 2 || kept[0] == first[0] || ann.Backups(ctx).Last.File != kept[1] {
			t.Fatalf("after catching up there are %v: %+v, %v", kept, ann.Backups(ctx).Last, err)
		}
		older, _ := os.ReadFile(kept[0])
		newer, _ := os.ReadFile(kept[1])
		if bytes.Equal(backupFileKey(t, older, backupPassphrase), backupFileKey(t, newer, backupPassphrase)) {
			t.Error("two backups have the same key")
		}
		if stored, _ := ann.Store.Value(storekey.StoredProfile("backups")); len(stored) == 0 || bytes.Contains(stored, []byte(backupPassphrase)) || bytes.Contains(stored, []byte("AGE-SECRET")) {
			t.Errorf("the schedule is stored as %s", stored)
		}

		must(t, os.Rename(dir, dir+" unplugged"))
		off(day)
		if account, _ := ann.Account(ctx); ann.Backups(ctx).Failure == nil || !account.BackupFailed {
			t.Errorf("without its folder: %+v", ann.Backups(ctx))
		}
		must(t, os.Rename(dir+" unplugged", dir))
		off(time.Hour)
		if ann.Backups(ctx).Failure != nil || slices.Equal(list(), kept) {
			t.Errorf("an hour after the folder is back: %+v", ann.Backups(ctx))
		}
		kept = list()
		must(t, ann.EndBackupSchedule(ctx))
		off(10 * day)
		if !slices.Equal(list(), kept) {
			t.Errorf("without a schedule there are %v", list())
		}
		if restoreBackup(t, w, "new", newer).AccountID != ann.AccountID { // last, because it adds its own backups
			t.Error("a backup of the schedule restores another account")
		}
	})
}

func TestABadScheduleIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, dir := nodetest.ForTest(t).Add("Ann"), t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, "file"), nil, 0o600))
		for _, bad := range []demes.BackupSchedule{
			{Every: "hourly", Folder: dir}, {Every: "daily", Folder: dir, Keep: -1}, {Every: "daily", Folder: dir, Keep: demes.MaxBackupsKept + 1},
			{Every: "daily"}, {Every: "daily", Folder: "relative"}, {Every: "daily", Folder: filepath.Join(dir, "file")},
		} {
			if err := ann.ScheduleBackups(t.Context(), bad, backupPassphrase); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) || ann.Backups(t.Context()).Schedule != nil {
				t.Errorf("%+v: %v", bad, err)
			}
		}
	})
}

func TestAFolderInsideTheProfileIsRefused(t *testing.T) {
	profile, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	must(t, os.Mkdir(filepath.Join(profile, "files"), 0o700))
	inside := []string{profile, filepath.Join(profile, "new", "backups")}
	if os.Symlink(filepath.Join(profile, "files"), link) == nil { // Windows may refuse
		inside = append(inside, filepath.Join(link, "new"))
	}
	synctest.Test(t, func(t *testing.T) {
		ann := nodetest.ForTest(t).Add("Ann", func(cfg *node.Config) { cfg.DataDir = profile })
		for _, folder := range inside {
			err := ann.ScheduleBackups(t.Context(), demes.BackupSchedule{Every: demes.BackupDaily, Folder: folder}, backupPassphrase)
			if !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
				t.Errorf("%s: %v", folder, err)
			}
		}
		if made, _ := filepath.Glob(filepath.Join(profile, "*", "*")); len(made) > 0 {
			t.Errorf("a refusal leaves %v behind", made)
		}
		must(t, ann.ScheduleBackups(t.Context(), demes.BackupSchedule{Every: demes.BackupDaily, Folder: profile + " backups"}, backupPassphrase))
	})
}

func TestARestoreKeepsTheSchedule(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann, schedule := w.Add("Ann"), demes.BackupSchedule{Every: demes.BackupWeekly, Folder: filepath.Join(t.TempDir(), "backups"), Keep: 2}
		must(t, ann.ScheduleBackups(ctx, schedule, "that of the schedule"))
		letNodesFinish()
		file := saveBackup(t, ann)

		restored := restoreBackup(t, w, "new", file)
		letNodesFinish()
		v := restored.Backups(ctx)
		if v.Schedule == nil || *v.Schedule != schedule || v.Last == nil {
			t.Fatalf("after a restore: %+v", v)
		}
		next, err := os.ReadFile(v.Last.File)
		must(t, err)

		must(t, os.RemoveAll(schedule.Folder))
		elsewhere := restoreBackup(t, w, "elsewhere", next) // it has the passphrase that was typed
		letNodesFinish()
		if account, _ := elsewhere.Account(ctx); !account.BackupFailed || elsewhere.Backups(ctx).Schedule == nil {
			t.Errorf("without the folder: %+v", elsewhere.Backups(ctx))
		}
	})
}

func TestAPhoneSavesBackupsAndTakesNoSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann := nodetest.ForTest(t).Add("Ann", func(cfg *node.Config) { cfg.Phone = true })
		err := ann.ScheduleBackups(t.Context(), demes.BackupSchedule{Every: "daily", Folder: t.TempDir()}, backupPassphrase)
		if !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) || ann.Backups(t.Context()).Schedule != nil {
			t.Errorf("a schedule on a phone: %v", err)
		}
		saveBackup(t, ann)
	})
}
