package surface

// This file is also compiled into the command of a release (see commandsOf), so it uses
// nothing else of this package.

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Commands describes a command and all below it: names, flags and numbers of arguments.
func Commands(root *cobra.Command) map[string]string {
	facts := map[string]string{}
	var walk func(above string, command *cobra.Command)
	walk = func(above string, command *cobra.Command) {
		for _, name := range append([]string{command.Name()}, command.Aliases...) {
			describeOneCommand(facts, above+name, command)
			for _, child := range command.Commands() {
				walk(above+name+" ", child)
			}
		}
	}
	walk("", root)
	return facts
}

func describeOneCommand(facts map[string]string, path string, command *cobra.Command) {
	const mostArguments = 3 // more than any command needs
	facts[path] = "command"
	for n := range mostArguments + 1 {
		// "-" is a word for every command, also for those that take a secret from standard input.
		if command.ValidateArgs(slices.Repeat([]string{"-"}, n)) == nil {
			facts[fmt.Sprintf("%s with %d arguments", path, n)] = "accepted"
		}
	}
	describe := func(flag *pflag.Flag) {
		what := fmt.Sprintf("%s, default %q", flag.Value.Type(), flag.DefValue)
		if flag.NoOptDefVal != "" {
			what += fmt.Sprintf(", alone %q", flag.NoOptDefVal)
		}
		facts[path+" --"+flag.Name] = what
		if flag.Shorthand != "" {
			facts[path+" -"+flag.Shorthand] = "--" + flag.Name
		}
	}
	command.InheritedFlags().VisitAll(describe)
	command.LocalFlags().VisitAll(describe)
	if command.ValidateRequiredFlags() == nil && command.ValidateFlagGroups() == nil {
		facts[path+" without flags"] = "accepted"
	}
}
