package sample_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/mls"
)

// passing are the fields that are not stored data: they say who hosts, votes and is connected.
// The tree of a text is added by the API.
var passing = strings.Fields(`$schema mode host next term generation succession latency waiting_for waiting_text
	council elector final last_seen tree`)

// differences lists where today's answer lacks something that a release showed. It may have more fields.
func differences(path string, old, today any) (out []string) {
	switch old := old.(type) {
	case map[string]any:
		fields, _ := today.(map[string]any)
		for name, value := range old {
			if name == "problem" && fields[name] != nil {
				continue // it may be explained better today
			}
			if !slices.Contains(passing, name) {
				out = append(out, differences(path+"."+name, value, fields[name])...)
			}
		}
		return out
	case []any:
		if list, _ := today.([]any); len(list) == len(old) {
			for i := range old {
				out = append(out, differences(fmt.Sprintf("%s[%d]", path, i), old[i], list[i])...)
			}
			return out
		}
	}
	if !reflect.DeepEqual(old, today) {
		out = append(out, fmt.Sprintf("%s is %v, the release showed %v", path, today, old))
	}
	return out
}

// decode returns a value as a reader of its JSON sees it.
func decode[T any](t *testing.T, value any) (out T) {
	t.Helper()
	must(0, json.Unmarshal(must(json.Marshal(value))(t), &out))(t)
	return out
}

func (p *person) compare(what string, old, today any) {
	t := p.w.t
	t.Helper()
	for _, one := range differences(what, decode[any](t, old), decode[any](t, today)) {
		t.Errorf("%s: %s", p.name, one)
	}
}

func TestProfilesShowWhatTheirReleaseShowed(t *testing.T) {
	for _, r := range compat.All() {
		files := must(filepath.Glob(filepath.Join(folder(r), "*"+sample.Suffix)))(t)
		if len(files) == 0 {
			t.Errorf("release %s has no samples: go run ./internal/compat/add %[1]s", r)
		}
		for _, file := range files {
			scene := strings.TrimSuffix(filepath.Base(file), sample.Suffix)
			t.Run(r.String()+"/"+scene, func(t *testing.T) {
				in(t, r, scene, func(w *world) {
					for _, old := range w.Profiles {
						p := w.open(old.Name)
						p.shows(old)
						p.stop()
						p.start("").shows(old) // now in today's form
						p.stop()
					}
				})
			})
		}
	}
}

// shows compares all that a node shows, while it is alone, with what the release showed.
func (p *person) shows(old *sample.Profile) {
	t := p.w.t
	p.compare("account", old.Account, must(p.Account(t.Context()))(t))
	chats := decode[[]map[string]any](t, old.Chats)
	for _, chat := range chats {
		delete(chat, "mail")                                                      // the state of the connection to the relays
		delete(chat, "next_sees_all")                                             // nobody does
		if keys, _ := chat["keys"].(map[string]any); keys["state"] == "waiting" { // for a commit to be final; today it counts at once
			chat["keys"] = map[string]any{"state": demes.KeysGood}
			delete(chat, "epoch_code")
		}
		if history, is := chat["history"].(map[string]any); is {
			delete(history, "done") // it may be fetched again
		}
		if members, _ := chat["members"].([]any); len(members) == 1 && chat["phase"] == "live" {
			delete(chat, "head") // a lone member elects itself at each start, which adds an entry
		}
		if p.w.release.Format < 3 {
			correctMarks(t, chat, old)
		}
	}
	time.Sleep(sample.Startup)
	synctest.Wait()
	p.compare("chats", chats, must(p.Chats(t.Context()))(t))
	for chat, messages := range old.Messages {
		id := must(demes.ParseChatID(chat))(t)
		p.compare("messages", p.correctHolders(id, messages), p.messages(id))
		for _, m := range decode[[]demes.MessageView](t, messages) {
			p.finds(id, m)
			p.hasFiles(id, m)
		}
	}
	p.showsPlansAndImports(old)
}

// finds waits until the search finds a message.
func (p *person) finds(id demes.ChatID, m demes.MessageView) {
	if m.Text == "" || m.State != demes.StateSettled {
		return
	}
	p.w.until(fmt.Sprintf("%s finds %q", p.name, m.Text), func() bool {
		hits := must(p.Search(p.w.t.Context(), demes.SearchQuery{Text: m.Text, Chat: id, Limit: 10}))(p.w.t)
		return slices.ContainsFunc(hits, func(hit demes.HitView) bool { return hit.Message == m.ID })
	})
}

// hasFiles reads the files of a message that the device had.
func (p *person) hasFiles(id demes.ChatID, m demes.MessageView) {
	t := p.w.t
	for _, file := range m.Files {
		if !file.Here || file.Type == demes.ImportType { // imports are compared by their messages
			continue
		}
		_, content, err := p.OpenFile(t.Context(), id, must(demes.ParseHash(file.ID))(t))
		got := must(io.ReadAll(must(content, err)(t)))(t)
		content.Close()
		if !bytes.Equal(got, p.w.Sent[file.Name]) {
			t.Errorf("%s reads %d bytes of %s, which are not the %d that were sent", p.name, len(got), file.Name, len(p.w.Sent[file.Name]))
		}
	}
}

// exportFormats returns the keys of a release's exports in the scene "friends".
func exportFormats(r compat.Release) []string {
	if r.Format > 6 {
		return []string{"html", "jsonl", "zip", "pages", "pages-fa"}
	}
	return []string{"html", "jsonl"}
}

func TestExportsOfChatsVerify(t *testing.T) {
	for _, r := range compat.All()[1:] { // the first release had none
		t.Run(r.String(), func(t *testing.T) {
			skipEarlierUnlessLong(t, r)
			s := read(t, r, "friends")
			var want []demes.MessageView
			must(0, json.Unmarshal(s.Profile("Ann").Messages[s.Chats["Ducks"]], &want))(t)
			for _, format := range exportFormats(r) {
				m := must(transcript.Check(s.Exports[format]))(t)
				if len(m.Messages) != len(want) || m.Messages[0].Text != want[0].Text || len(m.Signers) == 0 {
					t.Errorf("%s of %s has %d messages and %d signers, want %d and some", format, r, len(m.Messages), len(m.Signers), len(want))
				}
			}
		})
	}
}

func TestSavedGroupsGoOn(t *testing.T) {
	longtest.Only(t)
	for _, r := range compat.All() {
		var groups []savedGroup
		must(0, json.Unmarshal(must(sample.ReadPacked(filepath.Join(folder(r), sample.MLSFile)))(t), &groups))(t)
		if len(groups) < 5 {
			t.Errorf("release %s has groups of %d suites, want all five", r, len(groups))
		}
		for _, saved := range groups {
			t.Run(fmt.Sprint(r, "/", saved.Suite), saved.goesOn)
		}
	}
}

// savedGroup is what the program in add/mlsstate prints.
type savedGroup struct {
	Suite                                              mls.Suite
	Time                                               time.Time
	Ann, Bo                                            []mls.Record
	Message, Staged, Cy, Observer, Tree, Authenticator []byte
}

func (s savedGroup) goesOn(t *testing.T) {
	policy := mls.Policy{Credential: func(mls.Admission) error { return nil }}
	ann, bo := must(mls.Load(s.Ann, policy))(t), must(mls.Load(s.Bo, policy))(t)
	if got := must(bo.Receive(s.Message, s.Time))(t).Data; string(got) != "hello" || !bytes.Equal(bo.Authenticator(), s.Authenticator) {
		t.Errorf("Bo reads %q, or is in another epoch", got)
	}
	staged := must(ann.ParseStaged(s.Staged))(t)
	commit, welcome := staged.Message, staged.Welcome
	must(0, ann.Merge(staged))(t)
	must(0, bo.Merge(must(bo.Receive(commit, s.Time))(t).Commit))(t)
	cy := must(mls.Join(welcome, nil, must(mls.ParseKeyPackageSecrets(s.Cy))(t), policy))(t)
	observer := must(mls.ParseObserver(s.Observer, s.Tree, policy, false))(t)
	if !must(observer.Commit(commit, s.Time))(t).Next.Matches(cy) {
		t.Error("the observer does not follow the commit")
	}
	message := must(cy.Send([]byte("thanks"), mls.Envelope{}))(t)
	for _, reader := range []*mls.Group{ann, bo} {
		if got := must(reader.Receive(message, s.Time))(t).Data; string(got) != "thanks" {
			t.Errorf("Cy's message says %q", got)
		}
	}
}

// correctMarks turns what the first two releases showed of a chat into what is right. A read mark is the person's, on
// whichever device, and a deleted message is not unread.
func correctMarks(t *testing.T, chat map[string]any, old *sample.Profile) {
	view, read, own := decode[demes.ChatView](t, chat), map[string]uint64{}, ""
	for _, m := range view.Members {
		read[m.Account] = max(read[m.Account], m.Read)
		if m.Device == view.Me {
			own = m.Account
		}
	}
	for i, m := range view.Members {
		chat["members"].([]any)[i].(map[string]any)["read"] = read[m.Account]
	}
	desk, _ := chat["desk"].(map[string]any)
	for _, m := range decode[[]demes.MessageView](t, old.Messages[view.ID]) {
		mine := slices.ContainsFunc(view.Members, func(of demes.MemberView) bool { return of.Device == m.Author.Device && of.Account == own })
		if desk != nil && m.Deleted && !mine && m.Position != nil && *m.Position > view.Desk.Read {
			desk["unread"] = desk["unread"].(float64) - 1
		}
	}
}
