package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

// The exit codes. Leaving because of a signal is a success.
const (
	exitOK    = 0
	exitError = 1
	exitUsage = 2
)

// program is one run of demes, with what only the commands that start a node may use.
type program struct {
	task.Program

	runDaemon func(context.Context, daemon.Config) error
	browse    func(file string) error
	notifier  func(open func(chat string)) desktop.Notifier // nil: no system notifications
	alert     func(title, text string) error                // shows a failure on the screen; nil: nowhere
}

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
	args, err := cmdline.AsMeant(root, cmdline.MendLink(root, args))
	if err != nil {
		return p.explain(err)
	}
	root.SetArgs(args)
	root.SetIn(p.Stdin)
	root.SetErr(p.Stderr)
	if err := p.ExecuteChecked(ctx, root, isNodeRunner(root, args)); err != nil {
		return p.explain(cmdline.Reworded(err))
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
		Args:  cmdline.NoCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if version {
				p.printVersion()
				return nil
			}
			return p.run(cmd.Context(), flags)
		},

		PersistentPreRun: func(cmd *cobra.Command, _ []string) { p.ReadDataVariable(cmd) },

		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.PersistentFlags().StringVar(&p.Name, "profile", task.DefaultProfile, "use the profile `NAME`; each one has its own account and chats")
	root.PersistentFlags().StringVar(&p.Data, "data", "", "keep the node's data in `FOLDER`, not in the profile's folder (also: DEMES_DATA)")
	root.PersistentFlags().BoolVar(&p.Verbose, "verbose", false, "print more details")
	root.SetFlagErrorFunc(cmdline.FlagError)
	root.CompletionOptions.HiddenDefaultCmd = true
	addRunFlags(root, &flags)
	root.Flags().VisitAll(func(flag *pflag.Flag) { flag.Hidden = true }) // the help of "demes run" has them
	root.Flags().BoolVar(&version, "version", false, "print the version")
	p.addCommands(root)
	cmdline.CleanValues(root)
	cmdline.ShortenHelp(root)
	return root
}

// explain prints an error in one or two lines and returns the exit code.
func (p *program) explain(err error) int {

	var coded *demes.Error
	switch {
	case console.IsUsage(err):
		p.Warn(err.Error(), "")
		return exitUsage
	case errors.As(err, &coded):
		title := coded.Title
		if coded.Cause != nil && p.Verbose {
			title += fmt.Sprintf(" (%v)", coded.Cause)
		}
		p.Warn(title, wording.WithCommandHint(coded.Title, coded.Detail))
	case errors.Is(err, context.Canceled):
		p.Warn("interrupted", "")
	default:
		p.Warn(err.Error(), "")
	}
	return exitError
}

// isNodeRunner reports whether a command line runs a node. Its output is only a log: a node goes on
// without it, as on a full disk.
func isNodeRunner(root *cobra.Command, args []string) bool {
	cmd, _, _ := root.Find(args) // running it explains the error
	return cmd == root && !slices.Contains(args, "--version") || slices.Contains([]string{"run", "desktop", "serve", "phone", "lab"}, cmd.Name())
}
