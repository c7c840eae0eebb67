package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/demes-chat/demes/internal/wire"
)

// console is where a command reads and prints. What comes from other people passes
// through plain before it is printed.
type console struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	json           bool // --json
	verbose        bool // --verbose

	in *input // of stdin, once it was read
}

func (c *console) printf(format string, args ...any) {
	_, _ = fmt.Fprintf(c.stdout, format, args...) // executeChecked reports it
}

// addJSONFlag is for commands that print by answer or printJSON, or whose subcommands do.
func (c *console) addJSONFlag(command *cobra.Command) {
	command.PersistentFlags().BoolVar(&c.json, "json", false, "print the answer as JSON")
}

// answer prints a value as JSON with --json, unless it is nil, and otherwise the text.
func (c *console) answer(value any, format string, args ...any) {
	if !c.json {
		c.printf(format, args...)
	} else if value != nil {
		c.printJSON(value)
	}
}

// answerTable prints a value as JSON with --json, and otherwise the rows of a table.
func (c *console) answerTable(value any, rows [][]string) {
	if c.json {
		c.printJSON(value)
	} else {
		c.table(rows)
	}
}

// printJSON prints a value on one line, as the local API would write it.
func (c *console) printJSON(value any) {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic("demes: an answer has no JSON form: " + err.Error())
	}
	c.printf("%s", line.String())
}

// table prints rows of cells in columns.
func (c *console) table(rows [][]string) {
	out := tabwriter.NewWriter(c.stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = plain(cell)
		}
		_, _ = fmt.Fprintln(out, strings.TrimRight(strings.Join(cells, "\t"), "\t"))
	}
	_ = out.Flush()
}

// warn prints a problem, and below it what to do about it.
func (c *console) warn(title, detail string) {
	_, _ = fmt.Fprintf(c.stderr, "demes: %s\n", plain(title))
	if detail != "" {
		_, _ = fmt.Fprintf(c.stderr, "  %s\n", plain(detail))
	}
}

func (c *console) logger() *slog.Logger {
	level := slog.LevelInfo
	if c.verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(c.stderr, &slog.HandlerOptions{Level: level}))
}

// isTerminal reports whether a person is at the other end of a stream.
func isTerminal(stream any) bool {
	if checked, is := stream.(output); is {
		stream = checked.to
	}
	file, is := stream.(*os.File)
	return is && term.IsTerminal(int(file.Fd()))
}

// plain makes a text from elsewhere harmless to a terminal: one line, no
// escapes, no change of direction.
func plain(text string) string {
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

// inQuotes is plain in quotation marks. Unlike %q, it keeps the joiners and spaces of other scripts.
func inQuotes(text string) string { return `"` + plain(text) + `"` }
