package cli

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/longtest"
)

// tampering changes the node's answers to the requests whose path has a part.
type tampering struct {
	http.RoundTripper
	part   string
	change func(*http.Response)
}

func (t tampering) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(request)
	if err == nil && strings.Contains(request.URL.Path, t.part) {
		t.change(response)
	}
	return response, err
}

// runTampered runs a command whose answers are changed.
func (s *scene) runTampered(part string, change func(*http.Response), command string) string {
	defer s.rest()
	term := s.terminal()
	term.HTTP.Transport = tampering{term.HTTP.Transport, part, change}
	return term.shows(s.t, s.dir, strings.Fields(command), "")
}

func timesOut(response *http.Response) {
	_ = response.Body.Close()
	response.StatusCode = http.StatusGatewayTimeout
	response.Body = io.NopCloser(strings.NewReader(`{"code":"slow","title":"The node did not finish in time"}`))
}

// breaksAfter cuts an answer off after some bytes.
func breaksAfter(bytes int64) func(*http.Response) {
	return func(response *http.Response) {
		if response.ContentLength >= 0 && response.ContentLength <= bytes {
			return
		}
		response.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(io.LimitReader(response.Body, bytes), iotest.ErrReader(io.ErrUnexpectedEOF)), response.Body}
	}
}

func says(t *testing.T, got, want, never string) {
	t.Helper()
	if !strings.Contains(got, want) || strings.Contains(got, never) {
		t.Errorf("want %q and not %q in\n%s", want, never, got)
	}
}

func TestAFailedRequestIsNotShownAsAnEmptyAnswer(t *testing.T) {
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		s.run("send", "quack")
		got := s.runTampered("/search", timesOut, "search honk")
		says(t, got, "did not finish in time", "Nothing was found")
		says(t, got, "exit 1", "Nothing was found")
		says(t, s.runTampered("/account", timesOut, "status"), "backups were not checked", "exit 2")
		says(t, s.runTampered("/joins", timesOut, "status"), "joins were not checked", "exit 2")
		says(t, s.runTampered("/export", breaksAfter(10), "chat export ducks.html"), "broke off", "No node is running")
		says(t, s.run("chat", "export", "ducks\x00/x.html"), "cannot be written", "already exists")
		s.must(os.WriteFile("plain", nil, 0o600))
		says(t, s.run("account", "backup", "save", "plain/backup"), "cannot be written", "already exists")
	})
}

func TestSavingAFileOnAFullDiskSaysSo(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("needs /dev/full")
	}
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.Group("Ducks", s.ann, s.Add("Bo"))
		s.ann.Share(chat, demes.NewFile{Name: "pond.bin", Type: "application/octet-stream"}, []byte("duck"))
		files, err := s.ann.Files(t.Context(), chat)
		s.must(err)
		s.must(os.Symlink("/dev/full", "pond.bin."+wording.Short(files[0].ID)+".part"))
		got := s.run("file", "save", "pond.bin")
		says(t, got, syscall.ENOSPC.Error(), "did not arrive")
		says(t, got, "Free some space", "same command")
		if left, _ := os.ReadDir("."); len(left) > 0 {
			t.Errorf("%s stays on the full disk", left[0].Name())
		}
	})
}

func TestSavingAFileSaysWhyItFailed(t *testing.T) {
	longtest.OrRace(t)
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		bo := s.Add("Bo")
		chat := s.Group("Ducks", s.ann, bo)
		content := bytes.Repeat([]byte("duck"), 1000)
		id := bo.Share(chat, demes.NewFile{Name: "pond.bin", Type: "application/octet-stream"}, content)
		time.Sleep(10 * time.Second)

		says(t, s.runTampered("/files/", breaksAfter(1500), "file save pond.bin -o resumed.bin"), "resumed.bin", "exit 1")
		if got, err := os.ReadFile("resumed.bin"); !bytes.Equal(got, content) {
			t.Errorf("after two breaks, the file has %d of %d bytes: %v", len(got), len(content), err)
		}

		deletes := func(response *http.Response) {
			if response.StatusCode == http.StatusOK {
				breaksAfter(1500)(response)
				s.must(bo.DeleteMessage(t.Context(), chat, id))
				time.Sleep(time.Second)
			}
		}
		says(t, s.runTampered("/files/", deletes, "file save pond.bin -o gone.bin"), "deleted", "Run the same command again")
		if _, err := os.Stat("gone.bin"); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("a part of a file has its name: %v", err)
		}
	})
}

func TestStatusNamesAScheduledMessageThatWasRefused(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		bo := s.Add("Bo")
		chat := s.Group("Ducks", bo, s.ann)
		s.run("send", "--at", "10m", "quack")
		says(t, s.run("status"), "Ducks", "scheduled message")
		s.must(bo.SetSettings(t.Context(), chat, demes.SettingsChange{AdminsPost: new(true)}))
		time.Sleep(11 * time.Minute)
		says(t, s.run("status"), `A scheduled message in "Ducks" was not sent`, "quack")
		says(t, s.run("status", "--json"), `"name":"scheduled"`, "quack")
	})
}
