package node_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
)

var (
	publicOfChat  = storekey.NewChat("test: public", storekey.OfChat, storekey.KeptOnRejoin)
	secretOfChat  = storekey.NewChat("test: secret", storekey.OfDevice, storekey.KeptOnRejoin)
	ofMembership  = storekey.NewChat("test: membership", storekey.OfChat, storekey.DeletedOnRejoin)
	publicPerChat = storekey.NewPerChat("test: public ", storekey.OfChat)
	newSetting    = storekey.NewProfile("test: setting", storekey.Setting, storekey.KeptOnRestore)
	ofDevice      = storekey.NewProfile("test: device", storekey.OfDevice, storekey.KeptOnRestore)
	ofAccount     = storekey.NewProfile("test: account", storekey.OfDevice, storekey.DeletedOnRestore)
)

func TestADeclarationAloneDecidesWhatHappensToAValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, fresh := w.Add("Ann"), w.Add("Fresh")
		chat := w.Group("Ducks", ann, w.Add("Bo"))
		wantOfChat := map[storekey.Chat]string{publicOfChat: "Ann's", secretOfChat: "", ofMembership: "", storekey.StoredChat("undeclared"): ""}
		for key := range wantOfChat {
			must(t, ann.Store.Commit([]*journal.Batch{{Chat: chat, Put: []journal.Put{{Key: key, Data: []byte("Ann's")}}}}))
		}
		wantOfProfile := map[storekey.Profile]string{publicPerChat.Of(chat): "Ann's", newSetting: "Ann's", ofDevice: "its own", ofAccount: ""}
		for key := range wantOfProfile {
			must(t, ann.Store.SetValue(key, []byte("Ann's")))
			must(t, fresh.Store.SetValue(key, []byte("its own")))
		}

		_, err := fresh.RestoreFile(t.Context(), bytes.NewReader(saveBackup(t, ann)), backupPassphrase)
		must(t, err)
		must(t, fresh.Store.Commit([]*journal.Batch{{Chat: chat}})) // this store does not sync chats along with values
		fresh.Stop()
		fresh.Start()
		w.Until("the restored device is in the chat", func() bool { return fresh.View(chat).Problem == nil && fresh.View(chat).Me == fresh.Describe().Device })

		saved, err := fresh.Store.Load(chat)
		must(t, err)
		for key, want := range wantOfChat {
			if got := saved.Values[key]; string(got) != want {
				t.Errorf("the chat's %q is %q, want %q", key, got, want)
			}
		}
		for key, want := range wantOfProfile {
			if got, _ := fresh.Store.Value(key); string(got) != want {
				t.Errorf("the profile's %q is %q, want %q", key, got, want)
			}
		}
	})
}

func TestProtectionsAreBackBeforeTheNetworkOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		w.Group("Ducks", ann, bo)
		_, err := ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowNothing)})
		must(t, errors.Join(err, ann.SetStorage(ctx, 1<<30), ann.SetVerified(ctx, bo.AccountID, true),
			ann.SetPrivacy(ctx, demes.PrivacyChange{HideTimes: new(true), HideRead: new(true)}),
			ann.Store.SetValue(storekey.StoredProfile("network settings"), []byte(`{"dht":true,"port_mapping":false}`))))
		exported, err := ann.ExportAccount(ctx, backupPassphrase)
		must(t, err)
		for kind, file := range map[string][]byte{"backup": saveBackup(t, ann), "exported account": exported} {
			p := w.Add(kind)
			_, err := p.RestoreFile(ctx, bytes.NewReader(file), backupPassphrase)
			must(t, err)
			p.Stop()
			open := p.Config.OpenTransport
			p.Config.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
				for _, name := range []string{"file limit", "hide times", "notifications", "network settings", "consent", "verified"} {
					want, _ := ann.Store.Value(storekey.StoredProfile(name))
					if got, _ := p.Store.Value(storekey.StoredProfile(name)); len(want) == 0 || !bytes.Equal(got, want) {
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
		must(t, errors.Join(ann.Store.SetValue(storekey.StoredProfile("network settings"), []byte(`{"dht":true,"port_mapping":false}`)),
			fresh.Store.SetValue(storekey.StoredProfile("network settings"), []byte(`{"dht":false,"port_mapping":true}`)),
			fresh.SetPrivacy(t.Context(), demes.PrivacyChange{HideTimes: new(true)})))
		_, err := fresh.RestoreFile(t.Context(), bytes.NewReader(saveBackup(t, ann)), backupPassphrase)
		must(t, err)
		fresh.Stop()
		fresh.Start()
		if got, _ := fresh.Store.Value(storekey.StoredProfile("network settings")); bytes.Contains(got, []byte("true")) || !fresh.Privacy().HideTimes {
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
