package networks

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
)

// lost has an exported account come back from another home, when the addresses in its
// file lead nowhere any more.
func lost(s *stage) {
	_, bobs := s.home("bob", cone)
	home, carols := s.home("carol", cone)
	s.strangers()
	entry := dhttest.Entry.String()
	bob, carol := s.node(bobs, "Bob", "--dht-node", entry), s.node(carols, "Carol", "--dht-node", entry)
	if !s.gather(bob, carol) {
		return
	}
	s.talk("messages of both", stepTimeout, bob, carol)
	file := s.export(carol)
	carol.stop()
	moved, err := s.lab.home("cafe", cone)
	s.must(err)
	s.restart(func() {
		s.must(bobs.unplug())
		s.must(bobs.plug(moved, 33))
	}, bob)
	c, err := bob.chat()
	s.must(err)
	s.must(bob.call("POST", "/chats/"+c.ID+"/continue", map[string][]string{"without": {carol.device}}, nil))
	again := filepath.Join(s.dir, "Carol's new laptop")
	s.imports(file, again)
	laptop := s.node(s.plugged(home, "carol-new", 12), "Carol's new laptop", "--dht-node", entry)
	s.step("Carol's new laptop comes back into the chat", 3*time.Minute, func() error {
		_, err := laptop.chat()
		return err
	})
}

const passphrase = "a passphrase for the file"

// export writes a node's account to a file.
func (s *stage) export(n *node) (file string) {
	var made struct{ File string }
	s.must(n.call("POST", "/account/export", map[string]string{"passphrase": passphrase}, &made))
	raw, err := base64.StdEncoding.DecodeString(made.File)
	s.must(err)
	file = n.dir + ".account"
	s.must(os.WriteFile(file, raw, 0o600))
	return file
}

// imports makes the folder of a node from such a file.
func (s *stage) imports(file, dir string) {
	command := exec.Command(s.binary, "account", "import", file, "-", "--data", dir)
	command.Stdin, command.Env = strings.NewReader(passphrase+"\n"), append(os.Environ(), "DEMES_KEYCHAIN=off")
	if out, err := command.CombinedOutput(); err != nil {
		s.must(fmt.Errorf("import: %w: %s", err, out))
	}
}
