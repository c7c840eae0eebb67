package networks

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// page has a browser beside one of the nodes. Its user sees what the other tests read from
// the API.
func page(s *stage) {
	web, err := browserFolder()
	if err != nil {
		s.skip(err.Error())
		return
	}
	ann := s.node(s.public("ann"), "Ann")
	_, bobs := s.home("bob", cone)
	_, carols := s.home("carol", symmetric)
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	if !s.gather(ann, bob, carol) || !s.untilConnected("all are connected", stepTimeout, ann, bob, carol) {
		return
	}
	c, err := carol.chat()
	s.must(err)
	s.must(carol.call("POST", "/chats/"+c.ID+"/messages", map[string]string{"text": "from Carol's home"}, nil))
	const written = "from Bob's browser"
	if !s.browse(filepath.Join(web, "e2e", "tools", "networks.mjs"), bob, visit{Read: "from Carol's home", Write: written, Paths: map[string]string{"Ann": "direct", "Carol": "via Ann"}}) {
		return
	}
	s.step("Carol's home has it", stepTimeout, func() error { return carol.settled(map[string]bool{written: true}) })
}

// visit is what somebody does in the page.
type visit struct {
	URL   string            `json:"url"`
	Read  string            `json:"read"`  // a message that must be there
	Write string            `json:"write"` // one to send
	Paths map[string]string `json:"paths"` // how the page says that members are reached
}

// browserFolder finds the page's source, whose scripts drive a browser, or says what is missing.
func browserFolder() (string, error) {
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("find the source: %w", err)
	}
	web := filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "web")
	if _, err := exec.LookPath("node"); err != nil {
		return "", errors.New("needs Node.js")
	}
	if _, err := os.Stat(filepath.Join(web, "node_modules", "playwright-core")); err != nil {
		return "", errors.New("needs npm install in web")
	}
	if _, err := exec.LookPath("chromium"); err != nil && os.Getenv("CHROMIUM") == "" {
		return "", errors.New("needs Chromium")
	}
	return web, nil
}

// browse starts a browser on the node's computer. What the script reports are steps.
func (s *stage) browse(script string, n *node, v visit) bool {
	var made struct{ Code string }
	s.must(n.call("POST", "/session/codes", nil, &made))
	v.URL = fmt.Sprintf("http://localhost:%d/#code=%s", n.api.Port, made.Code)
	what, err := json.Marshal(v)
	s.must(err)
	ctx, cancel := context.WithTimeout(context.Background(), 4*stepTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, "ip", "netns", "exec", n.at.space, "node", script, string(what))
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var problem strings.Builder
	command.Stderr = &problem
	out, err := command.StdoutPipe()
	s.must(err)
	s.must(command.Start())
	begin := time.Now()
	for lines := bufio.NewScanner(out); lines.Scan(); begin = time.Now() {
		s.steps = append(s.steps, Step{Scene: s.scene, Name: n.name + "'s browser: " + lines.Text(), Works: true, Took: time.Since(begin)})
	}
	err = command.Wait()
	if err != nil {
		first, _, _ := strings.Cut(problem.String(), "\n")
		s.steps = append(s.steps, Step{Scene: s.scene, Name: n.name + "'s browser: the next step", Took: time.Since(begin), Problem: first})
	}
	return err == nil
}
