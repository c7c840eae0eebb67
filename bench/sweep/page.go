package sweep

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// pageScript takes the page's main actions in Chromium. Its first lines describe what it prints.
const pageScript = "web/e2e/tools/sweep.ts"

// sweepPage times the page's main actions: the page's process, and the node.
func (s *scene) sweepPage() {
	if err := s.runPageScript(); err != nil {
		s.Logf("%s: %v", pageScript, err)
		s.untimed = append(s.untimed, "the page's remaining actions, which need Chromium and npm ci in web")
	}
}

func (s *scene) runPageScript() error {
	url := fmt.Sprintf("http://localhost:%d/#token=%s", s.node.API().Port, s.node.API().Token)
	script := exec.Command("node", pageScript, url, filepath.Join(s.dir, "browser"))
	script.Stderr = os.Stderr
	out, err := script.StdoutPipe()
	if err != nil {
		return err
	}
	if err := script.Start(); err != nil {
		return err
	}
	var before time.Duration
	for lines := bufio.NewScanner(out); lines.Scan(); {
		seconds, name, isResult := strings.Cut(lines.Text(), " ")
		if !isResult {
			before = s.node.ProcessorTime()
			continue
		}
		own, err := time.ParseDuration(seconds + "s")
		s.must(err)
		s.times["the page: "+name] = own + s.node.ProcessorTime() - before
	}
	return script.Wait()
}
