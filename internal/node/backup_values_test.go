package node_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// What a restore does with a value of the profile.
const (
	comesBack  = "comes back as it was, from a backup and from an exported account"
	inAccount  = "is a part of the account, which has tests of its own"
	withChat   = "comes back with its chat"
	isToldLost = "stays behind, and the user is told"
	ofDevice   = "stays behind: it is of the device, and no choice that protects its user"
	passedOn   = "is one of the others, passed on"
)

// fates has every first argument of SetValue: its text if it is a constant, else with its package.
var fates = map[string]string{
	"file limit": comesBack, "hide times": comesBack, "notifications": comesBack, "network settings": comesBack,
	"consent": comesBack, "verified": comesBack,

	"account": inAccount, "name": inAccount, "portrait": inAccount, "returns": inAccount, "revocations": inAccount, "device names": inAccount,

	"view: prefsName(d.id)": withChat, "miniapp: name": withChat, "imports": withChat,

	"backups": isToldLost,

	"addresses": ofDevice, "backup-saved": ofDevice, "cert": ofDevice, "device": ofDevice, "dht nodes": ofDevice, "invite addresses": ofDevice,
	"keeper": ofDevice, "link previews": ofDevice, "mailboxes": ofDevice, "last seen": ofDevice, "name-guessed": ofDevice, "name chosen": ofDevice, "offers": ofDevice, "open-lobby": ofDevice, "p2p-port": ofDevice,
	"push": ofDevice, "recovered": ofDevice, "renaming": ofDevice, "replace": ofDevice, "restore begun": ofDevice, "restored": ofDevice, "restoring": ofDevice,
	"web app": ofDevice, "wake": ofDevice, "words-saved": ofDevice, "join: valuePrefix + id": ofDevice, "join: valuePrefix + j.id": ofDevice, "node: m.name(chat)": ofDevice,
	"join: failurePrefix + id": ofDevice, "join: failurePrefix + j.id": ofDevice,
	"device link": ofDevice, "enrolment key": ofDevice, "join: returnKeysPrefix + chat": ofDevice, "join: returnKeysPrefix + j.chat.String()": ofDevice,
	"imports: tombstonesValue(chat)": ofDevice, "mailed file bytes": ofDevice, "mailbox: filesValue(chat)": ofDevice, "mailbox: filesValue(m.chat)": ofDevice,

	"backup: name": passedOn, "reserve: name": passedOn, "profile: name": passedOn, "profile: record": passedOn, "profile: value": passedOn,
}

func TestEveryStoredValueHasAFateInARestore(t *testing.T) {
	texts, stored := map[string]string{}, map[string]string{}
	must(t, filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(filepath.Dir(path), "test") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		must(t, err)
		named := func(e ast.Expr) string { return file.Name.Name + ": " + types.ExprString(e) }
		note := func(name, value ast.Expr) {
			if text, is := value.(*ast.BasicLit); is {
				texts[named(name)] = strings.Trim(text.Value, `"`)
			}
		}
		for n := range ast.Preorder(file) {
			if spec, is := n.(*ast.ValueSpec); is && len(spec.Values) > 0 {
				note(spec.Names[0], spec.Values[0])
			}
			if call, is := n.(*ast.CallExpr); is && len(call.Args) == 2 && strings.HasSuffix(types.ExprString(call.Fun), ".SetValue") {
				note(call.Args[0], call.Args[0])
				stored[named(call.Args[0])] = path
			}
		}
		return nil
	}))
	found := map[string]bool{}
	for name, path := range stored {
		if text, is := texts[name]; is {
			name = text
		}
		found[name] = true
		if fates[name] == "" {
			t.Errorf("%s stores %q: add it to fates, and to profile.settings if the user chooses it", path, name)
		}
	}
	for name, fate := range fates {
		if fate == comesBack && !found[name] {
			t.Errorf("nothing stores %q any more", name)
		}
	}
}

func TestProtectionsAreBackBeforeTheNetworkOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		w.Group("Ducks", ann, bo)
		_, err := ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowNothing)})
		must(t, errors.Join(err, ann.SetStorage(ctx, 1<<30), ann.SetVerified(ctx, bo.AccountID, true),
			ann.SetPrivacy(ctx, demes.PrivacyChange{HideTimes: new(true), HideRead: new(true)}),
			ann.Store.SetValue("network settings", []byte(`{"dht":true,"port_mapping":false}`))))
		exported, err := ann.ExportAccount(ctx, backupPassphrase)
		must(t, err)
		for kind, file := range map[string][]byte{"backup": saveBackup(t, ann), "exported account": exported} {
			p := w.Add(kind)
			_, err := p.RestoreFile(ctx, bytes.NewReader(file), backupPassphrase)
			must(t, err)
			p.Stop()
			open := p.Config.OpenTransport
			p.Config.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
				for name, fate := range fates {
					want, _ := ann.Store.Value(name)
					if got, _ := p.Store.Value(name); fate == comesBack && (len(want) == 0 || !bytes.Equal(got, want)) {
						t.Errorf("from the %s, %q is %q; Ann has chosen %q", kind, name, got, want)
					}
				}
				return open(key, h)
			}
			p.Start()
		}
	})
}

func TestARestoreTurnsNothingOnThatWasTurnedOffJustBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, fresh := w.Add("Ann"), w.Add("Fresh")
		must(t, errors.Join(ann.Store.SetValue("network settings", []byte(`{"dht":true,"port_mapping":false}`)),
			fresh.Store.SetValue("network settings", []byte(`{"dht":false,"port_mapping":true}`)),
			fresh.SetPrivacy(t.Context(), demes.PrivacyChange{HideTimes: new(true)})))
		_, err := fresh.RestoreFile(t.Context(), bytes.NewReader(saveBackup(t, ann)), backupPassphrase)
		must(t, err)
		fresh.Stop()
		fresh.Start()
		if got, _ := fresh.Store.Value("network settings"); bytes.Contains(got, []byte("true")) || !fresh.Privacy().HideTimes {
			t.Errorf("the profile has %s and %+v", got, fresh.Privacy())
		}
	})
}

func TestAnImportThatIsCutShortMakesNoNewAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, fresh := w.Add("Ann"), w.Add("Fresh")
		chatWithAllKinds(t, w, ann, w.Add("Bo"))
		file := saveBackup(t, ann)
		fresh.Stop()
		fresh.Store = journaltest.NewMemoryStore()
		fresh.Config.Store = fresh.Store
		imported := func(from io.Reader) error {
			defer fresh.Store.Fail(nil)
			opened, err := backup.Open(from, backupPassphrase)
			must(t, err)
			return opened.Restore(t.Context(), fresh.Store, nil)
		}
		_ = imported(io.MultiReader(bytes.NewReader(file[:len(file)-100]), crash{fresh}))
		if n, err := node.New(fresh.Config); err == nil {
			t.Fatalf("it starts with a new account: %v", n.Close(t.Context()))
		} else if !strings.Contains(err.Error(), "cut short") {
			t.Errorf("the start says: %v", err)
		}
		must(t, imported(bytes.NewReader(file)))
		fresh.Start()
		if v, _ := fresh.Account(t.Context()); fresh.AccountID != ann.AccountID || v.RestoreCutShort {
			t.Errorf("after the second import: %+v", v)
		}
	})
}

func TestABackupHasNoStarsOfDisappearingMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann := w.Add("Ann")
		chat := w.Group("Ducks", ann, w.Add("Bo"))
		stays := ann.Say(chat, "mallard")
		must(t, ann.SetSettings(ctx, chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		letNodesFinish()
		goes := ann.Say(chat, "teal")
		letNodesFinish()
		must(t, errors.Join(ann.Star(ctx, chat, stays, true), ann.Star(ctx, chat, goes, true)))
		if desk := restoreBackup(t, w, "new", saveBackup(t, ann)).View(chat).Desk; desk.Stars != 1 {
			t.Errorf("the restored desk is %+v, want one star", desk)
		}
	})
}
