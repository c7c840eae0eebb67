package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/platform/keystore"
)

// The exit codes. Leaving because of a signal is a success.
const (
	exitOK    = 0
	exitError = 1
	exitUsage = 2
)

// program is one run of demes, with everything that it sees of the machine.
type program struct {
	console
	profile
	version string
	keyring keystore.Ring // the system's keychain; nil: none

	runDaemon func(context.Context, daemon.Config) error
	browse    func(file string) error
	notifier  func(open func(chat string)) desktop.Notifier // nil: no system notifications
	alert     func(title, text string) error                // shows a failure on the screen; nil: nowhere
}

// usageError is a mistake in the command line.
type usageError struct{ error }

const about = `DeMes is a private group chat that its own members host. "demes" alone is
"demes run": it starts your node, to which the other commands talk.

To try it on one machine, use three terminals:

  demes run --profile alice --port 3000 --open-lobby
  demes run --profile bob   --port 3001 --join localhost:3000
  demes run --profile carol --port 3002 --join localhost:3000`

func init() {
	cobra.EnableCommandSorting = false // the help keeps the order of groups
	cobra.MousetrapHelpText = ""       // on Windows, Explorer may start DeMes: by a double-click, or for a link
}

// execute runs one command line and returns the exit code.
func (p *program) execute(ctx context.Context, args []string) int {
	root := p.command()
	args, err := asMeant(root, mendLink(root, args))
	if err != nil {
		return p.explain(err)
	}
	root.SetArgs(args)
	root.SetIn(p.stdin)
	root.SetErr(p.stderr)
	if err := p.executeChecked(ctx, root, args); err != nil {
		return p.explain(err)
	}
	return exitOK
}

// command makes the root command with all others below it.
func (p *program) command() *cobra.Command {
	var flags runFlags
	var version bool
	root := &cobra.Command{
		Use:   "demes",
		Short: "Private group chat that its own members host",
		Long:  about,
		Args:  noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if version {
				p.printVersion()
				return nil
			}
			return p.run(cmd.Context(), flags)
		},

		PersistentPreRun: func(cmd *cobra.Command, _ []string) { p.readDataVariable(cmd) },

		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.PersistentFlags().StringVar(&p.name, "profile", defaultProfile, "use the profile `NAME`; each one has its own account and chats")
	root.PersistentFlags().StringVar(&p.data, "data", "", "keep the node's data in `FOLDER`, not in the profile's folder (also: DEMES_DATA)")
	root.PersistentFlags().BoolVar(&p.verbose, "verbose", false, "print more details")
	root.SetFlagErrorFunc(flagError)
	root.CompletionOptions.HiddenDefaultCmd = true
	addRunFlags(root, &flags)
	root.Flags().VisitAll(func(flag *pflag.Flag) { flag.Hidden = true }) // the help of "demes run" has them
	root.Flags().BoolVar(&version, "version", false, "print the version")
	p.addCommands(root)
	cleanValues(root)
	hideEmptyDefaults(root)
	return root
}

// noCommand is the check of commands whose arguments can only be other commands.
func noCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if !cmd.HasParent() && holdsLink(strings.Join(args, " ")) {
		return usageError{errors.New("a link needs a command: demes open LINK, demes join LINK, or for a new keeper demes serve LINK")}
	}
	hint := "see"
	if like := suggestions(cmd, args[0]); len(like) > 0 {
		hint = "did you mean " + strings.Join(like, " or ") + "? See"
	}
	return usageError{fmt.Errorf("there is no command %q; %s: %s --help", plain(args[0]), hint, cmd.CommandPath())}
}

// needs makes the check of a command with exactly these arguments, named for the error.
func needs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == len(names):
			return nil
		case len(names) == 0:
			return usageError{fmt.Errorf("%q takes no arguments; see: %s --help", cmd.CommandPath(), cmd.CommandPath())}
		}
		return usageError{fmt.Errorf("%q needs %s; see: %s --help", cmd.CommandPath(), strings.Join(names, " and "), cmd.CommandPath())}
	}
}

// needsAtLeast is the same for a command that takes more arguments after these.
func needsAtLeast(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		return needs(names...)(cmd, args[:min(len(args), len(names))])
	}
}

// takesOne is the check of commands with one argument that can be left out.
func takesOne(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 {
			return usageError{fmt.Errorf("%q takes only one %s; see: %s --help", cmd.CommandPath(), name, cmd.CommandPath())}
		}
		return nil
	}
}

// explain prints an error in one or two lines and returns the exit code.
func (p *program) explain(err error) int {
	var usage usageError
	var coded *demes.Error
	switch {
	case errors.As(err, &usage):
		p.warn(err.Error(), "")
		return exitUsage
	case errors.As(err, &coded):
		title := coded.Title
		if coded.Cause != nil && p.verbose {
			title += fmt.Sprintf(" (%v)", coded.Cause)
		}
		p.warn(title, coded.Detail)
	case errors.Is(err, context.Canceled):
		p.warn("interrupted", "")
	default:
		p.warn(err.Error(), "")
	}
	return exitError
}
