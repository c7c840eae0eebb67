package webapp

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/files/blob"
)

// The node restarts after the 24 words are entered. A browser's user cannot start it again by hand.
func TestAFailedRestartIsReportedAndRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		app, err := Open(Config{Dir: dir, Home: "https://chat.example/", Version: "test", Log: slog.New(slog.DiscardHandler)})
		must(t, err)
		defer func() { must(t, app.Close(t.Context())) }()

		folder := filepath.Join(dir, blob.Folder)
		must(t, os.RemoveAll(folder))
		must(t, os.WriteFile(folder, nil, 0o600)) // the store of files cannot be opened
		if app.profile.Reopen(t.Context()) == nil {
			t.Fatal("the test needs a restart that fails")
		}
		time.Sleep(3 * reopenDelay)
		if code := problemOfChats(t, app); code != demes.CodeStorage {
			t.Errorf("while the storage fails, the API answers %q, want %q", code, demes.CodeStorage)
		}

		must(t, os.Remove(folder))
		time.Sleep(2 * reopenDelay)
		if code := problemOfChats(t, app); code != "" {
			t.Errorf("the storage works again, and the API answers %q", code)
		}
	})
}

// problemOfChats lists the chats, and returns the code of the error, or "".
func problemOfChats(t *testing.T, app *App) demes.Code {
	response := httptest.NewRecorder()
	app.ServeHTTP(response, httptest.NewRequest(http.MethodGet, route.BasePath+"/chats", nil))
	if response.Code == http.StatusOK {
		return ""
	}
	var problem struct{ Code demes.Code }
	if err := json.Unmarshal(response.Body.Bytes(), &problem); err != nil || problem.Code == "" {
		t.Fatalf("the API answers %d: %s", response.Code, response.Body)
	}
	return problem.Code
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
