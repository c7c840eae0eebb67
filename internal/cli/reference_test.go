package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

//go:generate go test . -run TestCommandReferenceIsCurrent -update

const referenceFile = "../../docs/cli.md"

// referenceHead is what the commands do not say themselves. ' stands for a backquote.
const referenceHead = `<!-- Made by "go generate ./internal/cli" from the commands. Do not edit. -->

# Commands

'demes' alone is 'demes run': it starts your node. Most other commands talk to the running node of the same profile.
'demes COMMAND --help' says more about each. The [guide](guide.md) is ordered by task.

- '--off' undoes: a pin, a star, a vote, a picture.
- A person or a device is given by name, or by the start of its id.
- 'MESSAGE' is the number that 'demes tail' shows before a message.
- '-' in place of a text, a link or a secret reads it from standard input. Other users of the machine can see arguments, but not input.
- The exit code is 0 for success, 1 for an error, and 2 for a mistake in the command line. Errors go to standard error.
`

// sharedFlags are explained once. All other flags stand with their command.
var sharedFlags = []string{"profile", "data", "verbose", "json", "chat"}

func TestCommandReferenceIsCurrent(t *testing.T) {
	want := reference(new(program).command())
	if *update {
		if err := os.WriteFile(referenceFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(referenceFile); err != nil || string(got) != want {
		t.Errorf("docs/cli.md is not what the commands say (%v); run: go generate ./internal/cli", err)
	}
}

// reference writes the page about all commands, in the groups of the help.
func reference(root *cobra.Command) string {
	var page strings.Builder
	page.WriteString(strings.ReplaceAll(referenceHead, "'", "`"))
	page.WriteString("\n## Shared flags\n\n")
	all := below(root)
	for _, name := range sharedFlags {
		page.WriteString(sharedFlagLine(all, name))
	}
	for _, group := range root.Groups() {
		fmt.Fprintf(&page, "\n## %s\n\n", strings.TrimSuffix(group.Title, ":"))
		for _, top := range root.Commands() {
			if top.GroupID != group.ID {
				continue
			}
			for _, command := range append([]*cobra.Command{top}, below(top)...) {
				page.WriteString(commandLines(command))
			}
		}
	}
	return page.String()
}

// below lists all listed commands under one, each before its own.
func below(command *cobra.Command) (all []*cobra.Command) {
	for _, child := range command.Commands() {
		if !child.Hidden {
			all = append(append(all, child), below(child)...)
		}
	}
	return all
}

// sharedFlagLine explains a flag, and says which commands have it.
func sharedFlagLine(all []*cobra.Command, name string) string {
	var flag *pflag.Flag
	var without []string
	for _, command := range all {
		if own := command.Flag(name); own != nil {
			flag = own
		} else {
			without = append(without, "`"+strings.TrimPrefix(command.CommandPath(), "demes ")+"`")
		}
	}
	switch {
	case name == "chat":
		return fmt.Sprintf("- %s. Only where the usage line has it.\n", flagText(flag))
	case len(without) > 0:
		return fmt.Sprintf("- %s. Not for %s.\n", flagText(flag), strings.Join(without, ", "))
	}
	return fmt.Sprintf("- %s.\n", flagText(flag))
}

func commandLines(command *cobra.Command) string {
	usage := command.Parent().CommandPath() + " " + command.Use
	if command.Flag("chat") != nil {
		usage += " [-c CHAT]"
	}
	lines := fmt.Sprintf("- **`%s`** %s.\n", usage, command.Short)
	command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden && !slices.Contains(sharedFlags, flag.Name) {
			lines += "  - " + flagText(flag) + "\n"
		}
	})
	return lines
}

func flagText(flag *pflag.Flag) string {
	value, usage := pflag.UnquoteUsage(flag)
	form := strings.TrimSpace("--" + flag.Name + " " + value)
	if flag.Shorthand != "" {
		form = "-" + flag.Shorthand + ", " + form
	}
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, flag.DefValue) {
		usage += " (default: " + flag.DefValue + ")"
	}
	return "`" + form + "`: " + usage
}
