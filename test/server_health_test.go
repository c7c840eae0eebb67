package test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/lab/group"
)

func (s serverSite) awaitHealth(g *group.Group, want string) {
	g.Helper()
	g.Until(group.WaitTimeout, "the health "+want, func() error {
		response, err := http.Get(s.origin + "/demes/health")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		if got := fmt.Sprintf("%d %s", response.StatusCode, bytes.TrimSpace(body)); got != want {
			return fmt.Errorf("it is %q", got)
		}
		return nil
	})
}

// wantMetrics checks that the server's metrics keep to Prometheus's conventions, and have some lines.
func (s serverSite) wantMetrics(lines ...string) {
	node, err := client.Find(s.dir)
	if err != nil {
		s.t.Fatal(err)
	}
	request, _ := http.NewRequest(http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/metrics", node.Port), nil) // the URL is valid
	request.Header.Set("Authorization", "Bearer "+node.Token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if problems, err := promlint.New(bytes.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
		s.t.Errorf("promlint says %v, %v", problems, err)
	}
	for _, line := range lines {
		if !bytes.Contains(text, []byte("\ndemes_"+line+"\n")) {
			s.t.Errorf("the metrics lack %q:\n%s", line, text)
		}
	}
}

func TestAServerSaysHowItIs(t *testing.T) {
	long(t)
	t.Parallel()
	g, site := newGroup(t), newServerSite(t)
	ann, ben := g.Add(localMailboxes), g.Add(localMailboxes)
	founds(g, ann)
	ben.Join(ann.Invite())
	sees(g, ann, "Ben", func(v demes.ChatView) bool { return len(v.Members) == 2 })
	_, stop := site.start(binary)
	untilRuns(g, binary, ann.Dir, "chat", "server", "add", strings.TrimSpace(untilRuns(g, binary, site.dir, "node", "setup-link")))
	sees(g, ann, "the server", usesServer)
	site.awaitHealth(g, "200 ok")

	ben.Kill()
	untilRuns(g, binary, site.dir, "node", "storage", "--limit", "3MB")
	for _, name := range []string{"first", "second"} {
		file := filepath.Join(t.TempDir(), name+".txt")
		if err := os.WriteFile(file, bytes.Repeat([]byte("x"), 2e6), 0o600); err != nil {
			t.Fatal(err)
		}
		cli(t, ann, "send", "--file", file)
	}
	site.awaitHealth(g, "503 failing: files")
	site.wantMetrics("undelivered_files 1", "files_limit_bytes 3e+06", "pushes_failed_total 0")
	if out, _ := exec.Command(binary, "node", "doctor", "--data", site.dir).CombinedOutput(); !strings.Contains(string(out), "Files are refused") {
		t.Errorf("the doctor does not explain the 503: %s", out)
	}

	ben.Start()
	site.awaitHealth(g, "200 ok")

	stop()
	sees(g, ann, "the outage", func(v demes.ChatView) bool { return v.Mail == demes.MailUnreachable })
	if out := untilRuns(g, binary, ann.Dir, "status"); !strings.Contains(out, strings.TrimPrefix(site.origin, "http://")+" does not answer") {
		t.Errorf("the status does not name the server: %s", out)
	}
}
