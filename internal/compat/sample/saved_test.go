package sample_test

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/longtest"
)

// inSavedSince runs a test on the scene "saved" of the releases from a format on.
func inSavedSince(t *testing.T, format int, test func(*world)) {
	for _, r := range compat.All()[format-1:] {
		t.Run(r.String(), func(t *testing.T) { in(t, r, "saved", test) })
	}
}

// TestBackupsAreRestored begins with the third release. The earlier ones saved only the account: see TestAccountsAreRestored.
func TestBackupsAreRestored(t *testing.T) {
	longtest.Only(t)
	inSavedSince(t, 3, func(w *world) {
		t, garden, old := w.t, w.chat("Garden"), w.Profile("Ann")
		ann := w.blank("Ann").start("Ann")
		must(ann.RestoreFile(t.Context(), bytes.NewReader(w.Backup), sample.Passphrase))(t)
		ann.stop()
		ann.start("")
		want := decode[[]map[string]any](t, old.Messages[garden.String()])
		for _, m := range want {
			delete(m, "held_by") // a backup has no receipts
			delete(m, "only_here")
			delete(m, "files_delivered")
			delete(m, "members")
			files, _ := m["files"].([]any)
			for _, file := range files {
				delete(file.(map[string]any), "copies")
			}
		}
		ann.compare("messages", want, ann.messages(garden))
		for _, m := range ann.messages(garden) {
			ann.finds(garden, m)
			ann.hasFiles(garden, m)
		}
		if got, want := ann.view(garden).Desk.Folder, decode[[]demes.ChatView](t, old.Chats)[0].Desk.Folder; got != want {
			t.Errorf("the chat is in the folder %q, want %q", got, want)
		}
	})
}

// TestPlansAreCarriedOut has a join that waits, and a message that is due a week after the update.
func TestPlansAreCarriedOut(t *testing.T) {
	longtest.Only(t)
	inSavedSince(t, 4, func(w *world) {
		garden, ann, bo, cy := w.chat("Garden"), w.open("Ann"), w.open("Bo"), w.open("Cy")
		w.until("Ann has joined", func() bool { return len(must(ann.Chats(w.t.Context()))(w.t)) == 2 })
		w.talk(w.chat("Club"), ann, cy)
		if slices.Contains(bo.texts(garden), "Time to harvest") {
			w.t.Error("the scheduled message was sent early")
		}
		for _, p := range []*person{ann, bo, cy} {
			p.stop()
		}
		time.Sleep(7*24*time.Hour - 10*time.Minute)
		ann.start("")
		bo.start("")
		time.Sleep(10 * time.Minute)
		w.haveRead(garden, []*person{ann, bo}, "Time to harvest")
	})
}

// showsPlansAndImports compares what a node stores beside its logs with what the release showed.
func (p *person) showsPlansAndImports(old *sample.Profile) {
	t := p.w.t
	if old.Joins != nil {
		joins := decode[[]map[string]any](t, old.Joins)
		for _, join := range joins {
			for _, ofThisRun := range []string{"state", "tried", "problem"} {
				delete(join, ofThisRun)
			}
		}
		p.compare("joins", joins, append([]demes.JoinView{}, p.WaitingJoins(t.Context())...))
	}
	for chat, scheduled := range old.Scheduled {
		p.compare("scheduled", scheduled, must(p.Scheduled(t.Context(), must(demes.ParseChatID(chat))(t)))(t))
	}
	for chat, past := range old.Past {
		page := must(p.Past(t.Context(), must(demes.ParseChatID(chat))(t), demes.PastQuery{Limit: 100}))(t)
		p.compare("past", past, page.Messages)
	}
	for chat, imports := range old.Imports {
		id := must(demes.ParseChatID(chat))(t)
		p.compare("imports", imports, must(p.ListImports(t.Context(), id))(t))
		for _, one := range decode[[]demes.ImportView](t, imports) {
			page := must(p.ImportedMessages(t.Context(), id, one.ID, 0, 100))(t)
			p.compare("imported messages", old.Imported[one.ID], page.Messages)
			for _, m := range page.Messages {
				if m.File != nil {
					p.hasImportedFile(id, one.ID, m.Number)
				}
			}
		}
	}
}

func (p *person) hasImportedFile(chat demes.ChatID, id string, number int) {
	t := p.w.t
	file, content, err := p.OpenImportedFile(t.Context(), chat, id, number)
	got := must(io.ReadAll(must(content, err)(t)))(t)
	defer content.Close()
	if !bytes.Equal(got, p.w.Sent[file.Name]) {
		t.Errorf("%s reads %q in the imported %s, want %q", p.name, got, file.Name, p.w.Sent[file.Name])
	}
}
