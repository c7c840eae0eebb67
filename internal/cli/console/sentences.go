package console

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Say prints a text as a sentence on standard error.
func (c *Console) Say(text string) { _ = writeSentence(c.Stderr, text) }

// writeSentence writes a text as one line with a capital letter. It makes a single write, so that the lines of
// several goroutines do not mix on a terminal.
func writeSentence(to io.Writer, text string) error {
	first, size := utf8.DecodeRuneInString(text)
	_, err := fmt.Fprintf(to, "demes: %c%s\n", unicode.ToUpper(first), Plain(text[size:]))
	return err
}

// SentenceLogger returns a logger for a person at a terminal. It omits times, levels and debug records.
func (c *Console) SentenceLogger() *slog.Logger { return slog.New(sentences{to: c.Stderr}) }

// sentences is a slog.Handler that writes each record as a sentence.
type sentences struct{ to io.Writer }

// causeKeys are the attributes that hold a technical cause. Only warnings and errors show them.
var causeKeys = []string{"err", "error", "reason", "problem", "fault"}

func (sentences) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

// WithAttrs and WithGroup drop a logger's context, which serves to filter logs.
func (s sentences) WithAttrs([]slog.Attr) slog.Handler { return s }
func (s sentences) WithGroup(string) slog.Handler      { return s }

func (s sentences) Handle(_ context.Context, record slog.Record) error {
	text := record.Message
	var details []string
	for attr := range record.Attrs {
		switch value := attr.Value.Resolve(); {
		case value.Any() == nil || value.String() == "":
		case !slices.Contains(causeKeys, attr.Key):
			details = append(details, attr.Key+": "+value.String())
		case record.Level >= slog.LevelWarn:
			text += ": " + value.String()
		}
	}
	if len(details) > 0 {
		text += " (" + strings.Join(details, "; ") + ")"
	}
	return writeSentence(s.to, text)
}
