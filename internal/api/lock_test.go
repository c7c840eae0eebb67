package api

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/accountroutes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// testLock opens by one passphrase, and stops and starts a person's node as the daemon's lock does.
type testLock struct {
	server     *Server
	person     *nodetest.Person
	passphrase string
}

// withLock serves a person's node behind a lock, which is locked if there is a passphrase.
func withLock(t *testing.T, p *nodetest.Person, passphrase string) (*Server, *testLock) {
	t.Helper()
	lock := &testLock{person: p, passphrase: passphrase}
	lock.server = New(Config{Lock: lock, UI: testPage, Port: testPort, Token: testToken, Faults: true, Shutdown: func() {}})
	t.Cleanup(lock.server.Close)
	if err := lock.Reopen(t.Context()); err != nil {
		t.Fatal(err)
	}
	return lock.server, lock
}

// newLockedServer is a server whose profile is locked.
func newLockedServer(t *testing.T) (*Server, *testLock) {
	return withLock(t, nodetest.ForTest(t).Add("Ann"), "correct horse")
}

func (l *testLock) State() (demes.LockView, error) {
	if l.passphrase == "" {
		return demes.LockView{Key: "key-file"}, nil
	}
	return demes.LockView{Locked: !l.person.Running(), HasPassphrase: true, Key: "passphrase"}, nil
}

func (l *testLock) Check(_ context.Context, passphrase string) error {
	if l.passphrase != "" && passphrase != l.passphrase {
		return demes.Problem(demes.CodeWrongPassphrase, "The passphrase is wrong", "Try again.")
	}
	return nil
}

func (l *testLock) Unlock(ctx context.Context, passphrase string) error {
	if err := l.Check(ctx, passphrase); err != nil {
		return err
	}
	l.person.Start()
	l.server.Open(l.person.Node)
	return nil
}

func (l *testLock) Lock(ctx context.Context) error {
	if l.passphrase == "" {
		return demes.Problem(demes.CodeNoPassphrase, "There is no passphrase", "Set one.")
	}
	return l.Reopen(ctx)
}

func (l *testLock) Reopen(ctx context.Context) error {
	l.server.Shut()
	l.person.Stop()
	if l.passphrase != "" {
		return nil
	}
	return l.Unlock(ctx, "")
}

func (l *testLock) SetPassphrase(ctx context.Context, old, new string) error {
	if err := l.Check(ctx, old); err != nil {
		return err
	}
	l.passphrase = new
	return nil
}

func TestLockedNodeAnswersNothingElse(t *testing.T) {
	s, _ := newLockedServer(t)
	var spec struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(s.spec(), &spec); err != nil {
		t.Fatal(err)
	}
	open := map[string]bool{"/session": true, "/session/codes": true, "/browsers": true, "/openapi.json": true, "/contact": true, "/lock": true, "/unlock": true, "/shutdown": true,
		"/browsers/{id}": true, "/session/allowed": true, "/desktop": true, "/desktop/show": true}
	for path, calls := range spec.Paths {
		for method := range calls {
			if !open[path] {
				refused(t, s, 423, demes.CodeLocked, ask{method: strings.ToUpper(method), path: strings.NewReplacer("{", "", "}", "").Replace(path[1:]), body: "{}"})
			}
		}
	}
	refused(t, s, 423, demes.CodeLocked, ask{path: "/debug/pprof/"})
	refused(t, s, 423, demes.CodeLocked, ask{method: "PUT", path: "lock", body: `{"new":"another one"}`})
	refused(t, s, 404, problem.CodeNoLobby, ask{path: "contact", token: "-"})
	refused(t, s, 401, problem.CodeToken, ask{path: "lock", token: "-"})
	refused(t, s, 401, problem.CodeToken, ask{method: "POST", path: "unlock", body: `{"passphrase":"correct horse"}`, token: "-"})
	for _, path := range []string{"/", "/healthz", "/metrics", "/api/v1/openapi.json"} {
		want(t, s, 200, ask{path: path}, nil)
	}
	refused(t, s, 401, problem.CodeToken, ask{path: "desktop", token: "-"})
	refused(t, s, 401, problem.CodeToken, ask{method: "POST", path: "desktop/show", body: "{}", token: "-"})
	want(t, s, 202, ask{method: "POST", path: "shutdown"}, nil)
}

func TestNodeIsUnlockedAndLocked(t *testing.T) {
	s, _ := newLockedServer(t)
	var v demes.LockView
	want(t, s, 200, ask{path: "lock"}, &v)
	if !v.Locked || !v.HasPassphrase || v.Key != "passphrase" {
		t.Errorf("lock %+v", v)
	}
	refused(t, s, 403, demes.CodeWrongPassphrase, ask{method: "POST", path: "unlock", body: `{"passphrase":"x"}`})
	refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: "unlock", body: `{}`})
	refused(t, s, 423, demes.CodeLocked, ask{path: "chats"})
	want(t, s, 200, ask{method: "POST", path: "unlock", body: `{"passphrase":"correct horse"}`}, &v)
	if v.Locked {
		t.Errorf("unlocked: %+v", v)
	}
	want(t, s, 200, ask{path: "chats"}, nil)
	want(t, s, 200, ask{method: "POST", path: "lock"}, &v)
	if !v.Locked {
		t.Errorf("locked: %+v", v)
	}
	refused(t, s, 423, demes.CodeLocked, ask{path: "chats"})
}

func TestOutboxKeyOutlastsALockAndDiffersByDevice(t *testing.T) {
	s, _ := withLock(t, nodetest.ForTest(t).Add("Ann"), "correct horse")
	var before, after, other outboxKey
	unlock := ask{method: "POST", path: "unlock", body: `{"passphrase":"correct horse"}`}
	want(t, s, 200, unlock, nil)
	want(t, s, 200, ask{path: "node/outbox-key"}, &before)
	want(t, s, 200, ask{method: "POST", path: "lock"}, nil)
	want(t, s, 200, unlock, nil)
	want(t, s, 200, ask{path: "node/outbox-key"}, &after)
	if len(before.Key) != 32 || !bytes.Equal(before.Key, after.Key) {
		t.Errorf("the key was %x before the lock and %x after it, want the same 32 bytes", before.Key, after.Key)
	}
	s, _ = withLock(t, nodetest.ForTest(t).Add("Ben"), "correct horse")
	want(t, s, 200, unlock, nil)
	want(t, s, 200, ask{path: "node/outbox-key"}, &other)
	if bytes.Equal(before.Key, other.Key) {
		t.Error("two devices have the same key")
	}
}

func TestCallThatMeetsTheLockAnswersLocked(t *testing.T) {
	s, _ := newLockedServer(t)
	upgrade := map[string]string{"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Key": "eHh4eHh4eHh4eHh4eHh4eA==", "Sec-WebSocket-Version": "13"}
	for _, a := range []ask{{path: "chats"}, {path: "live", header: upgrade}} {
		worksLocked[route.BasePath+"/"+a.path] = true // it was let in just before
		refused(t, s, 423, demes.CodeLocked, a)
		delete(worksLocked, route.BasePath+"/"+a.path)
	}
}

func TestPassphraseIsSetChangedAndRemoved(t *testing.T) {
	s, lock := newLockedServer(t)
	want(t, s, 200, ask{method: "POST", path: "unlock", body: `{"passphrase":"correct horse"}`}, nil)
	refused(t, s, 403, demes.CodeWrongPassphrase, ask{method: "PUT", path: "lock", body: `{"new":"another horse"}`})
	want(t, s, 200, ask{method: "PUT", path: "lock", body: `{"old":"correct horse","new":"another horse"}`}, nil)
	if lock.passphrase != "another horse" {
		t.Errorf("passphrase %q", lock.passphrase)
	}
	var v demes.LockView
	want(t, s, 200, ask{method: "PUT", path: "lock", body: `{"old":"another horse"}`}, &v)
	if v.HasPassphrase || v.Key != "key-file" {
		t.Errorf("removed: %+v", v)
	}
	refused(t, s, 409, demes.CodeNoPassphrase, ask{method: "POST", path: "lock"})
}

func TestServerWithoutALock(t *testing.T) {
	s, _ := newTestServer(t)
	var v demes.LockView
	want(t, s, 200, ask{path: "lock"}, &v)
	if v.Locked || v.HasPassphrase {
		t.Errorf("lock %+v", v)
	}
	refused(t, s, 409, demes.CodeNoPassphrase, ask{method: "POST", path: "lock"})
	refused(t, s, 409, demes.CodeNoPassphrase, ask{method: "PUT", path: "lock", body: `{"new":"another horse"}`})
}

func TestAccount(t *testing.T) {
	s, lock := newLockedServer(t)
	want(t, s, 200, ask{method: "POST", path: "unlock", body: `{"passphrase":"correct horse"}`}, nil)
	var account demes.AccountView
	want(t, s, 200, ask{path: "account"}, &account)
	if account.WordsSaved || !account.HasWords || account.DeviceNumber == 0 || account.Account != lock.person.AccountID.String() {
		t.Errorf("account %+v", account)
	}
	want(t, s, 200, ask{method: "PATCH", path: "account", body: `{"words_saved":true}`}, &account)
	if !account.WordsSaved {
		t.Errorf("account %+v", account)
	}
	refused(t, s, 403, demes.CodeWrongPassphrase, ask{method: "POST", path: "account/words", body: `{}`})
	refused(t, s, 405, problem.CodeMethod, ask{path: "account/words"})
	var words wordsOutput
	want(t, s, 200, ask{method: "POST", path: "account/words", body: `{"passphrase":"correct horse"}`}, &words)
	if len(words.Words) != 24 {
		t.Errorf("words %q", words.Words)
	}
	refused(t, s, 403, demes.CodeWrongPassphrase, ask{method: "POST", path: "account/export", body: `{"passphrase":"of the file"}`})
	refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: "account/export", body: `{"passphrase":"short","current":"correct horse"}`})
	var export map[string]string
	want(t, s, 200, ask{method: "POST", path: "account/export", body: `{"passphrase":"of the file","current":"correct horse"}`}, &export)
	if export["name"] != accountroutes.ExportName {
		t.Errorf("export %+v", export)
	}
	for how, body := range map[string]string{
		"words": `{"words":"` + strings.Join(words.Words, " ") + `"}`,
		"file":  `{"file":"` + export["file"] + `","passphrase":"of the file"}`,
	} {
		fresh, _ := withLock(t, nodetest.ForTest(t).Add("Somebody"), "")
		want(t, fresh, 200, ask{method: "POST", path: "account/restore", body: body}, nil)
		want(t, fresh, 200, ask{path: "account"}, &account)
		if account.Account != lock.person.AccountID.String() {
			t.Errorf("the %s restored %+v, want Ann's account", how, account)
		}
	}
	lock.passphrase = ""
	want(t, s, 200, ask{method: "POST", path: "account/words", body: `{}`}, nil)
}

func TestSafety(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		s, other := serverOf(t, ann), bo.AccountID.String()
		path := "chats/" + w.Group("Ducks", ann, bo).String() + "/safety/"
		var v demes.SafetyView
		want(t, s, 200, ask{path: path + other}, &v)
		if len(strings.Fields(v.Digits)) != 12 || !strings.HasPrefix(v.QRSVG, "<svg") || v.Verified {
			t.Errorf("safety %+v", v)
		}
		want(t, s, 200, ask{method: "PUT", path: path + other, body: `{"verified":true}`}, &v)
		if !v.Verified || v.QRSVG == "" {
			t.Errorf("verified %+v", v)
		}
		want(t, s, 200, ask{method: "PUT", path: path + other, body: `{"verified":false}`}, &v)
		if v.Verified {
			t.Errorf("withdrawn %+v", v)
		}
		refused(t, s, 404, demes.CodeUnknownMember, ask{path: path + "nobody"})
		refused(t, s, 404, demes.CodeUnknownMember, ask{path: path + stranger})
		refused(t, s, 404, demes.CodeUnknownMember, ask{method: "PUT", path: path + stranger, body: `{"verified":true}`})
		refused(t, s, 404, demes.CodeUnknownChat, ask{path: "chats/x/safety/" + other})
		refused(t, s, 400, demes.CodeBadInput, ask{method: "PUT", path: path + other, body: `{}`})
	})
}
