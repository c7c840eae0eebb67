// Package cmdline validates and normalizes command-line arguments, and defines the flags that several commands
// share.
package cmdline

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// Needs makes the check of a command with exactly these arguments, named for the error.
func Needs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == len(names):
			return nil
		case len(args) > len(names) && cmd.Flag("chat") != nil:
			return console.Usagef("%q takes %s; name a chat with -c, and see: %s --help", cmd.CommandPath(), only(names), cmd.CommandPath())
		case len(args) > len(names):
			return console.Usagef("%q takes %s; see: %s --help", cmd.CommandPath(), only(names), cmd.CommandPath())
		}
		return console.Usagef("%q needs %s; see: %s --help", cmd.CommandPath(), strings.Join(names, " and "), cmd.CommandPath())
	}
}

func only(names []string) string {
	if len(names) == 0 {
		return "no arguments"
	}
	return "only " + strings.Join(names, " and ")
}

// NeedsAtLeast returns a validator that requires the named arguments, and allows more after them.
func NeedsAtLeast(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		return Needs(names...)(cmd, args[:min(len(args), len(names))])
	}
}

// AtMostOne returns a validator for a command with one optional argument.
func AtMostOne(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 {
			return console.Usagef("%q takes only one %s; see: %s --help", cmd.CommandPath(), name, cmd.CommandPath())
		}
		return nil
	}
}

// OnOrOff is the check of commands that show a setting, or change it with "on" or "off".
func OnOrOff(cmd *cobra.Command, args []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] != "on" && args[0] != "off" {
		return console.Usagef("%q takes on or off", cmd.CommandPath())
	}
	return nil
}

// OptionalDash is the check of commands that ask for a secret: "-" makes them read it from
// standard input.
func OptionalDash(cmd *cobra.Command, args []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] != console.FromInput {
		return console.Usagef("%q does not take secrets as arguments, because other users of this machine could see them; see: %s --help", cmd.CommandPath(), cmd.CommandPath())
	}
	return nil
}

// WordsAndDash accepts some arguments, and "-" after them.
func WordsAndDash(what ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < len(what) {
			return Needs(what...)(cmd, args)
		}
		if OptionalDash(cmd, args[len(what):]) != nil {
			return console.Usagef("%q takes %s; put a name with spaces in quotes. It does not take secrets as arguments, because other users of this machine could see them; see: %s --help",
				cmd.CommandPath(), only(what), cmd.CommandPath())
		}
		return nil
	}
}

// OrPasted lets a command take any number of arguments if together they hold a link or an address.
func OrPasted(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if found, _ := pasted.Find(strings.Join(args, " ")); found.Kind != "" {
			return nil
		}
		return check(cmd, args)
	}
}

// NoCommand is the check of commands whose arguments can only be other commands.
func NoCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if !cmd.HasParent() && console.HoldsLink(strings.Join(args, " ")) {
		return console.Usagef("a link needs a command: demes open LINK, demes join LINK, or for a new server demes serve LINK")
	}
	hint := "see"
	if like := suggestions(cmd, args[0]); len(like) > 0 {
		hint = "did you mean " + strings.Join(like, " or ") + "? See"
	}
	return console.Usagef("there is no command %q; %s: %s --help", console.Plain(args[0]), hint, cmd.CommandPath())
}

// suggestions lists the commands below one that a word may mean. If a verb is written like it, or
// stands for it, commands that are only spelled alike are left out.
func suggestions(cmd *cobra.Command, word string) []string {
	var exact, alike []string
	for _, parent := range append([]*cobra.Command{cmd}, cmd.Commands()...) {
		if parent.Hidden {
			continue
		}
		parent.SuggestionsMinimumDistance = 2
		for _, child := range parent.Commands() {
			name := strings.TrimPrefix(child.CommandPath(), cmd.CommandPath()+" ")
			switch {
			case word == "un"+child.Name() && !child.Hidden && child.Flag("off") != nil:
				exact = append(exact, name+" --off")
			case !slices.Contains(parent.SuggestionsFor(word), child.Name()):
			case child.Name() == word || slices.Contains(child.SuggestFor, word):
				exact = append(exact, name)
			case parent == cmd || len(alike) == 0:
				alike = append(alike, name)
			}
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return alike
}
