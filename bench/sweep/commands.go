package sweep

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// arguments has a sample for each command that needs one, and leaves the scene usable.
var arguments = map[string]string{
	"send":         "--chat {chat} hello",
	"search":       "the",
	"file save":    "--chat {chat} -o - paper-7.txt",
	"node storage": "", "node network": "", "node make-room": "--older-than 900d",
	"chats": "", "status": "", "version": "", "message stars": "",
	"invite": "--chat {chat}", "tail": "--chat {chat} --once", "file gallery": "--chat {chat}", "message pins": "--chat {chat}",
	"message scheduled": "--chat {chat}", "chat changes": "--chat {chat}", "chat settings": "--chat {chat}",
	"chat invites": "--chat {chat}", "chat imports": "--chat {chat}",
}

// sweepCommands times each command that has a sample, or is called list.
func (s *scene) sweepCommands() {
	for _, command := range s.commandsBelow("") {
		sample, hasSample := arguments[command]
		if !hasSample && !strings.HasSuffix(command, " list") {
			s.untimed = append(s.untimed, "demes "+command)
			continue
		}
		if !hasSample && strings.Contains(s.output(command+" --help"), "--chat") {
			sample = "--chat {chat}"
		}
		s.measure("demes "+command, func() (time.Duration, error) { return s.runCommand(s.node.Dir, command+" "+sample, "") })
	}
}

// commandsBelow returns the commands that have no subcommands, as the program's shell completion lists them.
func (s *scene) commandsBelow(parent string) (leaves []string) {
	if parent != "" && !strings.Contains(s.output(parent+" --help"), "demes "+parent+" [command]") {
		return []string{parent}
	}
	listed, err := exec.Command(s.binary, slices.Concat([]string{"__complete"}, strings.Fields(parent), []string{""})...).Output()
	s.must(err)
	for line := range strings.Lines(string(listed)) {
		if name, _, isCommand := strings.Cut(line, "\t"); isCommand && name != "help" {
			leaves = append(leaves, s.commandsBelow(strings.TrimSpace(parent+" "+name))...)
		}
	}
	return leaves
}

func (s *scene) output(line string) string {
	out, err := exec.Command(s.binary, strings.Fields(line)...).Output()
	s.must(err)
	return string(out)
}

// runCommand runs a command line on a data folder, and returns the processor time of its own process.
func (s *scene) runCommand(data, line, input string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*callTimeout)
	defer cancel()
	args := strings.Fields(line)
	for i := range args {
		args[i] = s.values.Replace(args[i])
	}
	command := exec.CommandContext(ctx, s.binary, args...)
	command.Env = append(os.Environ(), "DEMES_KEYCHAIN=off", "DEMES_DATA="+data)
	command.Stdin = strings.NewReader(input)
	if out, err := command.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("demes %s: %w: %.300s", line, err, out)
	}
	return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), nil
}
