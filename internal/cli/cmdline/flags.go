package cmdline

import (
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/text/humanparse"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// SpanFlag adds a flag for a length of time.
func SpanFlag(command *cobra.Command, span *humanparse.Span, name, usage string) {
	command.Flags().Var(&spanValue{span, command}, name, usage)
}

// SpanText writes a second or more as such a flag takes it: 7d, or 1h30m.
func SpanText(length time.Duration) (text string) {
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		if length >= unit {
			text += fmt.Sprintf("%d%c", length/unit, "dhms"[i])
		}
		length %= unit
	}
	return text
}

// WarnAmbiguous prints a warning about how an ambiguous value was interpreted.
func WarnAmbiguous(command *cobra.Command, warning string) {
	if warning != "" {
		command.PrintErrln("demes: " + console.Plain(warning))
	}
}

// spanValue implements pflag.Value.
type spanValue struct {
	span    *humanparse.Span
	command *cobra.Command
}

func (*spanValue) Type() string     { return "duration" }
func (v *spanValue) String() string { return v.span.Length().String() }

func (v *spanValue) Set(text string) error {
	span, err := humanparse.Duration(text)
	*v.span = span
	if err == nil {
		WarnAmbiguous(v.command, humanparse.AmbiguityHint(text))
	}
	return err
}

// PastFlag adds a flag for a date, or for how long ago something was.
func PastFlag(command *cobra.Command, at *time.Time, name, usage string) {
	command.Flags().Func(name, usage, func(text string) (err error) {
		*at, err = humanparse.Past(text, time.Now())
		return err
	})
}

// cleaners are by what the help calls the value of a flag.
var cleaners = map[string]func(string) string{
	"NUMBER": humanparse.Plain, "PORT": humanparse.Plain,
	"NUMBERS": func(list string) string { return strings.ReplaceAll(humanparse.Plain(list), ", ", ",") },
	"FILE":    localfile.Path, "FOLDER": localfile.Path, "PATH": localfile.Path,
}

// CleanValues lets the flags of a command, and of all below it, take numbers and paths as
// people paste them.
func CleanValues(command *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{command.Flags(), command.PersistentFlags()} {
		flags.VisitAll(func(flag *pflag.Flag) {
			if kind, _ := pflag.UnquoteUsage(flag); cleaners[kind] != nil {
				flag.Value = cleanedValue{flag.Value, cleaners[kind]}
			}
		})
	}
	for _, below := range command.Commands() {
		CleanValues(below)
	}
}

type cleanedValue struct {
	pflag.Value
	clean func(string) string
}

// Set implements pflag.Value.
func (v cleanedValue) Set(text string) error { return v.Value.Set(v.clean(text)) }

// ShortenHelp leaves out the "[=true|false]" of switches, and the empty defaults of types that pflag does not know.
func ShortenHelp(root *cobra.Command) {
	usage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			_, isSpan := flag.Value.(*spanValue)
			if _, isCleaned := flag.Value.(cleanedValue); isSpan || isCleaned && flag.DefValue == "[]" {
				flag.DefValue = ""
			}
			if flag.Value.Type() == "bool" {
				flag.Value = struct{ pflag.Value }{flag.Value} // hides IsBoolFlag
			}
		})
		return usage(cmd)
	})
}

// FlagError explains a flag that is unknown or has a bad value.
func FlagError(cmd *cobra.Command, err error) error {
	text := err.Error()
	if _, unknown := errors.AsType[*pflag.NotExistError](err); unknown && cmd.Use != cmd.Name() { // it takes arguments
		text += "; " + DashHint(cmd)
	}
	return console.Usagef("%s; see: %s --help", text, cmd.CommandPath())
}

var exclusive = regexp.MustCompile(`^if any flags in the group .*\[(.+)\] were all set$`)

// Reworded returns an error of cobra about flags that exclude each other in plain words, and any other as it is.
func Reworded(err error) error {
	if flags := exclusive.FindStringSubmatch(err.Error()); flags != nil {
		return console.Usagef("--%s cannot be used together", strings.ReplaceAll(flags[1], " ", " and --"))
	}
	return err
}

// acceptsText reports whether a command accepts any number of words as arguments.
func acceptsText(cmd *cobra.Command) bool { return strings.Contains(cmd.Use, "...") }

// DashHint says how to give a command a text that looks like a flag.
func DashHint(cmd *cobra.Command) string {
	return "before a text that begins with a dash, put the flags and then --, as in: " + cmd.CommandPath() + " -- ..."
}

// flagLike finds the dashes of an argument that may be a flag, its name, and its value. A web
// page may have made one long dash of two, and may join the value with a no-break space.
var flagLike = regexp.MustCompile(`(?s)^([\p{Pd}−]{1,2})([a-zA-Z][\w\p{Pd}]*)(?:[=\x{a0}](.*))?$`)

// AsMeant returns a command line that cobra reads as its user means it. Flags get plain dashes,
// and an argument that begins with a dash but cannot be a flag is text, like "- milk" or -5.
func AsMeant(root *cobra.Command, args []string) ([]string, error) {
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		return args, nil
	}
	args = slices.Clone(args)
	cmd, head, words := root, []string{}, []string{} // head has the commands and the flags
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			words = append(words, args[i+1:]...)
			break
		}
		flag, written, hasValue := findFlag(cmd, args[i])
		below := slices.IndexFunc(cmd.Commands(), func(c *cobra.Command) bool { return c.Name() == args[i] || c.HasAlias(args[i]) })
		switch {
		case flag != nil && args[i][0] != '-' && acceptsText(cmd): // it may be a word of the text
			return nil, console.Usagef("%s begins with a typographic dash; for the flag, type %s; %s", args[i], written, DashHint(cmd))
		case flag != nil:
			args[i] = written
			head = append(head, written)
			if !hasValue && flag.NoOptDefVal == "" {
				i++
				if i == len(args) {
					return args, nil // cobra says that the value is missing
				}
				head = append(head, args[i])
			}
		case written != "":
			return args, nil // cobra says that it is unknown, or finds it in a command that follows
		case below >= 0 && len(words) == 0:
			cmd, head = cmd.Commands()[below], append(head, args[i])
		default:
			words = append(words, args[i])
		}
	}
	if cmd == root || !slices.ContainsFunc(words, func(word string) bool { return len(word) > 1 && word[0] == '-' }) {
		return args, nil
	}
	return slices.Concat(head, []string{"--"}, words), nil
}

// findFlag returns the flag that an argument names, and how cobra wants it written. That is
// empty for a text, and has no flag if it is an unknown one.
func findFlag(cmd *cobra.Command, arg string) (flag *pflag.Flag, written string, hasValue bool) {
	cmd.InitDefaultHelpFlag() // it also adds the flags that are inherited
	flags := cmd.Flags()
	if short, is := strings.CutPrefix(arg, "-"); is && short != "" && short[0] < unicode.MaxASCII {
		for at := 0; at < len(short) && short[at] < unicode.MaxASCII; at++ { // such as -yc CHAT or -n5
			flag = flags.ShorthandLookup(short[at : at+1])
			if flag == nil {
				break
			}
			if rest := short[at+1:]; flag.NoOptDefVal == "" || rest == "" || rest[0] == '=' {
				return flag, arg, rest != ""
			}
		}
	}
	parts := flagLike.FindStringSubmatch(arg)
	if parts == nil {
		return nil, "", false
	}
	name := humanparse.Plain(parts[2])
	flag, written = flags.Lookup(name), "--"+name
	if len(name) == 1 && !strings.HasPrefix(arg, "--") {
		flag, written = flags.ShorthandLookup(name), "-"+name
	}
	hasValue = len(arg) > len(parts[1]+parts[2])
	switch {
	case flag == nil && arg[0] != '-':
		return nil, "", false
	case flag == nil || parts[1] == "-":
		return nil, arg, false
	case hasValue:
		written += "=" + parts[3]
	}
	return flag, written, hasValue
}

// maxLinkPieces is into how many arguments a link may be split: a long one, in short lines.
const maxLinkPieces = 64

// MendLink joins the arguments into which the shell has split a link that was broken into
// lines. This comes before flags are read, because a piece can begin with "-".
func MendLink(root *cobra.Command, args []string) []string {
	first := slices.IndexFunc(args, beginsLink)
	if first < 0 {
		return args
	}
	if command, _, err := root.Find(args[:first]); err != nil || command != root && !slices.Contains([]string{"join", "open", "run", "desktop", "serve"}, command.Name()) {
		return args
	}
	for end := first + 1; end <= min(len(args), first+maxLinkPieces); end++ {
		if link := strings.Join(args[first:end], " "); console.HoldsLink(link) {
			return slices.Concat(args[:first], []string{link}, args[end:])
		}
	}
	return args
}

func beginsLink(text string) bool {
	found, _ := pasted.Find(text)
	return found.Kind == pasted.Invite || found.Kind == pasted.Device || found.Kind == pasted.Setup
}

// AddQRFlag adds --qr.
func AddQRFlag(command *cobra.Command, qr *bool) {
	command.Flags().BoolVar(qr, "qr", false, "also draw a QR code, for terminals with a dark background")
}

// AddKeyLogFlag adds --keylog. Without it, path stays nil.
func AddKeyLogFlag(f *pflag.FlagSet, path **string) {
	f.Func("keylog", "for debugging: append the keys of all connections to `FILE`, for Wireshark", func(text string) error {
		*path = &text
		return nil
	})
}

// OpenKeyLog opens the file of --keylog.
func OpenKeyLog(path string, log *slog.Logger) (*traffic.KeyLog, error) {
	if path == "" || strings.HasPrefix(path, "--") { // the next flag
		return nil, console.Usagef("--keylog takes the name of a file")
	}
	keyLog, err := traffic.OpenKeyLog(path, log)
	if err != nil {
		return nil, localfile.Unwritable(path, err)
	}
	return keyLog, nil
}
