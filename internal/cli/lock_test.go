package cli

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// tell runs demes to its end with something on standard input.
func (h home) tell(input string, args ...string) (said string, code int) {
	h.t.Helper()
	var out bytes.Buffer
	command := h.command(args...)
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(input), &out, &out
	_ = command.Run() // its exit code says it
	return out.String(), command.ProcessState.ExitCode()
}

// wants runs demes and fails the test unless it says this and ends with the code.
func (h home) wants(code int, say, input string, args ...string) string {
	h.t.Helper()
	said, got := h.tell(input, args...)
	if got != code || !strings.Contains(said, say) {
		h.t.Fatalf("demes %v: exit code %d, %q; want %d and %q", args, got, said, code, say)
	}
	return said
}

func (p *process) stop(h home, args ...string) {
	h.wants(exitOK, "", "", append([]string{"node", "stop"}, args...)...)
	_ = p.Wait()
}

// TestLifeOfAPassphrase plays a day with the binary itself.
func TestLifeOfAPassphrase(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	p := h.start("--port", "0")
	before := h.wants(exitOK, "not written down yet", "", "account")
	if !strings.Contains(before, "a key file") {
		t.Errorf("account says %q", before)
	}
	h.wants(exitError, "DeMes can only be locked with a passphrase\n  Set one: demes node passphrase set\n", "", "node", "lock")
	h.wants(exitUsage, "no terminal", "", "node", "passphrase", "set")
	h.wants(exitUsage, "does not take secrets", "", "node", "passphrase", "set", "secret")
	h.wants(exitError, "too short", "short\n", "node", "passphrase", "set", "-")
	h.wants(exitOK, "is set", "correct horse\n", "node", "passphrase", "set", "-")
	h.wants(exitError, "already", "correct horse\n", "node", "passphrase", "set", "-")
	h.wants(exitError, "wrong", "x\nanother horse\n", "node", "passphrase", "change", "-")
	h.wants(exitOK, "is changed", "correct horse\nanother horse\n", "node", "passphrase", "change", "-")
	if _, err := os.Stat(filepath.Join(h.dir, "data", "demes", "default", "key")); !os.IsNotExist(err) {
		t.Errorf("the key file is still there: %v", err)
	}
	p.stop(h)

	p = h.start("--port", "0")
	h.wants(exitError, "locked", "", "chats")
	h.wants(exitError, "locked", "another horse\n", "account", "words", "-")
	if res, err := http.Get("http://127.0.0.1:" + p.port + "/healthz"); err != nil || res.StatusCode != 200 {
		t.Errorf("healthz of a locked node: %v, %v", res, err)
	}
	h.wants(exitError, "already running", "", "run", "--port", "0", "--no-browser")
	h.wants(exitError, "wrong", "correct horse\n", "node", "unlock", "-")
	h.wants(exitOK, "unlocked", "another horse\n", "node", "unlock", "-")
	h.wants(exitOK, "", "", "node", "unlock")
	h.wants(exitUsage, "after that of the profile", "another horse\n", "account", "backup", "save", filepath.Join(h.dir, "backup"), "-")
	h.wants(exitOK, "", "", "new", "Ducks")
	h.wants(exitOK, "locked", "", "node", "lock")
	h.wants(exitError, "locked", "", "chats")
	h.wants(exitOK, "unlocked", "another horse\n", "node", "unlock", "-")
	h.wants(exitOK, "Ducks", "", "chats")
	p.stop(h)
	for _, secret := range []string{"another horse", "correct horse"} {
		if strings.Contains(p.stderr.String(), secret) {
			t.Errorf("the log holds %q", secret)
		}
	}

	h.wants(exitError, "wrong", "no horse at all\n", "run", "--port", "0", "--no-browser", "--passphrase", "-")
	h.wants(exitUsage, "standard input has no passphrase", "", "run", "--port", "0", "--no-browser", "--passphrase", "-")
	h.wants(exitUsage, "takes only -", "", "run", "--passphrase", "secret")
	p = h.startTold("another horse\n", "--port", "0", "--passphrase", "-")
	h.wants(exitOK, "Ducks", "", "chats")
	h.wants(exitOK, "is removed", "another horse\n", "node", "passphrase", "remove", "-")
	p.stop(h)
	p = h.start("--port", "0")
	h.wants(exitOK, "Ducks", "", "chats")
	p.stop(h)
}

func TestLockedNodeLeavesWhenAsked(t *testing.T) {
	longtest.OrRace(t)
	h := newHome(t)
	p := h.startTold("correct horse\n", "--port", "0", "--passphrase", "-")
	h.wants(exitOK, "a passphrase", "", "account")
	p.stop(h)
	p = h.start("--port", "0")
	p.stop(h)
	if p.ProcessState.ExitCode() != exitOK {
		t.Errorf("exit code %d\n%s", p.ProcessState.ExitCode(), p.stderr.String())
	}
}

// TestAccountComesBack recovers an account from its words and from a file.
func TestAccountComesBack(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	p := h.start("--port", "0", "--name", "Ann")
	account := h.wants(exitOK, "", "", "account", "--json")
	words := h.wants(exitOK, "24.", "", "account", "words")
	h.wants(exitOK, "written down", "", "account")
	file := filepath.Join(h.dir, "ann.sealed")
	h.wants(exitUsage, "needs a file", "", "account", "export")
	h.wants(exitError, "too short", "x\n", "account", "export", file, "-")
	h.wants(exitOK, "ann.sealed", "of the file\n", "account", "export", file, "-")
	h.wants(exitError, "already", "of the file\n", "account", "export", file, "-")
	p.stop(h)

	h.wants(exitError, "--profile NAME", words, "account", "recover", "-")
	h.wants(exitError, "These are 2 words", "abandon art", "account", "recover", "--profile", "new", "-")
	h.wants(exitError, "not one of the words", "frobnicate", "account", "recover", "--profile", "new", "-")
	if _, err := os.Stat(filepath.Join(h.dir, "data", "demes", "new")); !os.IsNotExist(err) {
		t.Errorf("wrong words made a profile: %v", err)
	}
	h.wants(exitOK, "demes run --profile new", words, "account", "recover", "--profile", "new", "--name", "Ann B", "-")
	h.wants(exitError, "--profile NAME", words, "account", "recover", "--profile", "new", "-")
	h.wants(exitOK, "your login\nname, unless you change it: demes account rename NAME\n"+afterRecovery, words, "account", "recover", "--profile", "nameless", "-")
	h.wants(exitError, "wrong", "another\n", "account", "import", file, "--profile", "third", "-")
	h.wants(exitError, "not a file that DeMes has saved", "x\n", "account", "import", filepath.Join(h.dir, "data", "demes", "default", "profile.txt"), "--profile", "third", "-")
	h.wants(exitError, "cannot be read", "x\n", "account", "import", h.dir+"/none", "--profile", "third", "-")
	h.wants(exitOK, "demes run --profile third", "of the file\n", "account", "import", file, "--profile", "third", "-")
	devices := map[string]bool{field(account, "device"): true}
	for profile, name := range map[string]string{"new": "Ann B", "third": "Ann"} {
		p := h.start("--port", "0", "--profile", profile)
		again := h.wants(exitOK, "", "", "account", "--json", "--profile", profile)
		if field(again, "account") != field(account, "account") || devices[field(again, "device")] {
			t.Errorf("%s: %s of %s", profile, again, account)
		}
		devices[field(again, "device")] = true
		h.wants(exitOK, name, "", "status", "--profile", profile)
		p.stop(h, "--profile", profile)
	}
}

// field cuts a text field out of a JSON object.
func field(object, name string) string {
	_, rest, _ := strings.Cut(object, `"`+name+`":"`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

const afterRecovery = `
The words do not contain your chats. To get them back:

  1. Ask somebody for an invite link, and join:   demes join LINK
  2. Remove the device that you have lost:        demes device list
                                                  demes device revoke DEVICE
     Then its other chats with these people come here by themselves.
  3. Ask for invite links to the remaining chats.
  4. Save a backup file, which brings back chats: demes account backup save FILE
`
