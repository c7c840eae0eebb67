// Package console is the terminal of a command: it reads answers, links and passphrases, and prints
// text, tables and JSON. It knows no node.
package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"text/tabwriter"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/demes-chat/demes/internal/wire"
)

// Console is where a command reads and prints. Text from other people passes through Plain before it is printed.
type Console struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	JSON           bool // --json
	Verbose        bool // --verbose

	yes bool   // --yes
	in  *input // of stdin, once it was read
}

// Printf prints text for people. With --json that goes to standard error, so that standard output has only JSON.
func (c *Console) Printf(format string, args ...any) {
	to := c.Stdout
	if c.JSON {
		to = c.Stderr
	}
	_, _ = fmt.Fprintf(to, format, args...) // ExecuteChecked reports it
}

// AddJSONFlag adds --json to a command that prints with PrintResult or PrintJSON, or whose subcommands do.
func (c *Console) AddJSONFlag(command *cobra.Command) {
	command.PersistentFlags().BoolVar(&c.JSON, "json", false, "print the answer as JSON")
}

// PrintResult prints a value as JSON with --json, unless it is nil, and otherwise the text.
func (c *Console) PrintResult(value any, format string, args ...any) {
	if !c.JSON {
		c.Printf(format, args...)
	} else if value != nil {
		c.PrintJSON(value)
	}
}

// PrintResultTable prints a value as JSON with --json, and otherwise the rows of a table.
func (c *Console) PrintResultTable(value any, rows [][]string) {
	if c.JSON {
		c.PrintJSON(value)
	} else {
		c.Table(rows)
	}
}

// PrintJSON prints a value on one line, as the local API would write it.
func (c *Console) PrintJSON(value any) {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic("demes: an answer has no JSON form: " + err.Error())
	}
	_, _ = c.Stdout.Write(line.Bytes()) // ExecuteChecked reports it
}

// Table prints rows of cells in columns.
func (c *Console) Table(rows [][]string) {
	out := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = Plain(cell)
		}
		_, _ = fmt.Fprintln(out, strings.TrimRight(strings.Join(cells, "\t"), "\t"))
	}
	_ = out.Flush()
}

// Warn prints a problem, and below it what to do about it.
func (c *Console) Warn(title, detail string) {
	_, _ = fmt.Fprintf(c.Stderr, "demes: %s\n", Plain(title))
	if detail != "" {
		_, _ = fmt.Fprintf(c.Stderr, "  %s\n", Plain(detail))
	}
}

// Logger logs to standard error; with --verbose, for debugging too.
func (c *Console) Logger() *slog.Logger {
	level := slog.LevelInfo
	if c.Verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(c.Stderr, &slog.HandlerOptions{Level: level}))
}

// IsTerminal reports whether a person is at the other end of a stream.
func IsTerminal(stream any) bool {
	if checked, is := stream.(output); is {
		stream = checked.to
	}
	file, is := stream.(*os.File)
	return is && term.IsTerminal(int(file.Fd()))
}

// Plain makes a text from elsewhere harmless to a terminal: one line, no
// escapes, no change of direction.
func Plain(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return ' '
		case unicode.IsControl(r), r >= '\u202a' && r <= '\u202e', r >= '\u2066' && r <= '\u2069', r == '\u2028', r == '\u2029':
			return '\ufffd'
		}
		return r
	}, wire.GetLine(text))
}

// InQuotes returns a sanitized text (see Plain) in quotation marks. Unlike %q, it keeps the joiners and spaces of
// other scripts.
func InQuotes(text string) string { return `"` + Plain(text) + `"` }

// usageError is a mistake in the command line.
type usageError struct{ error }

// Usagef returns the error for a mistake in the command line.
func Usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// IsUsage reports whether an error is a mistake in the command line.
func IsUsage(err error) bool { return errors.As(err, new(usageError)) }

// LeaveSignals returns the signals that ask the program to exit. They include the closing of the terminal window,
// unless nohup is used.
func LeaveSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}
