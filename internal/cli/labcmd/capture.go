package labcmd

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/lab"
)

const (
	// labPorts is the first p2p port of a lab with a key log, so that a capture can begin before the
	// lab does. If one of its ports is taken, the lab tries the next hundred, up to lastLabPorts.
	labPorts     = 4101
	lastLabPorts = 4901
)

// capturing is what a lab does so that tshark can read its traffic. The zero value does nothing.
type capturing struct {
	keyLog string
	first  int // the p2p port of the first member
}

func newCapturing(p *console.Console, keyLog *string) (capturing, error) {
	if keyLog == nil {
		return capturing{}, nil
	}
	file, err := cmdline.OpenKeyLog(*keyLog, p.Logger())
	c := capturing{keyLog: file.Path(), first: labPorts}
	for c.first < lastLabPorts && !arePortsFree(c.first, lab.MaxNodes) {
		c.first += 100
	}
	return c, err
}

func arePortsFree(first, count int) bool {
	for port := first; port < first+count; port++ {
		listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			return false
		}
		_ = listener.Close()
	}
	return true
}

func (c capturing) flags(member int) []string {
	if c.keyLog == "" {
		return nil
	}
	return []string{"--keylog", c.keyLog, "--p2p-port", strconv.Itoa(c.first + member)}
}

// advice gives the commands that show the lab's frames.
func (c capturing) advice(system string) string {
	if c.keyLog == "" {
		return ""
	}
	option := "tls.keylog_file:" + console.Plain(c.keyLog)
	device, quoted := "lo", "'"+strings.ReplaceAll(option, "'", `'\''`)+"'"
	switch system {
	case "darwin":
		device = "lo0"
	case "windows":
		device, quoted = `\Device\NPF_Loopback`, `"`+option+`"`
	}
	return fmt.Sprintf(`The key log is on. To see the frames, in another terminal:
  demes node dissector > demes.lua
  tshark -i %s -f "portrange %d-%d" -X lua_script:demes.lua -o %s -o udp.try_heuristic_first:TRUE -Y demes
tshark reads only connections that begin after it: kill and revive a member, or start it before the lab.
`, device, c.first, c.first+lab.MaxNodes-1, quoted)
}
