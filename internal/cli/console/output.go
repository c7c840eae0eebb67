package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// output is a standard output that stops its command when it cannot be written.
type output struct {
	to   io.Writer
	stop context.CancelCauseFunc
}

// lostOutput is why an output has stopped its command.
type lostOutput struct{ error }

func (o output) Write(text []byte) (int, error) {
	if len(text) == 0 { // a full device refuses even that
		return 0, nil
	}
	n, err := o.to.Write(text)
	if err != nil {
		o.stop(lostOutput{err})
	}
	return n, err
}

// ExecuteChecked runs a command, and fails if what it prints is lost, unless that is only a log.
func (c *Console) ExecuteChecked(ctx context.Context, root *cobra.Command, isLog bool) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	checked := output{c.Stdout, stop}
	root.SetOut(checked)
	if !isLog {
		c.Stdout = checked
		defer func() { c.Stdout = checked.to }()
	}
	err := root.ExecuteContext(ctx)
	if lost, is := errors.AsType[lostOutput](context.Cause(ctx)); is {
		return demes.Problem(demes.CodeBadInput, "The output could not be written: "+localfile.Reason(lost.error), "The command may have done its work. Check before you try again.")
	}
	return err
}

// The timing of a progress display.
const (
	// ProgressDelay is how long a transfer takes before its progress is shown.
	ProgressDelay    = time.Second
	ProgressInterval = 200 * time.Millisecond
)

// progress shows on the terminal how much of a file was read.
type progress struct {
	io.Reader
	console     *Console
	done, total int64
	next        time.Time
	shown       bool
}

func (p *progress) Read(b []byte) (int, error) {
	n, err := p.Reader.Read(b)
	p.done += int64(n)
	if now := time.Now(); now.After(p.next) {
		p.next, p.shown = now.Add(ProgressInterval), true
		_, _ = fmt.Fprintf(p.console.Stderr, "\r%s of %s ", humanparse.SizeText(p.done), humanparse.SizeText(p.total))
	}
	if (err != nil || p.done >= p.total) && p.shown {
		p.shown = false
		_, _ = fmt.Fprintln(p.console.Stderr)
	}
	return n, err
}

// Progress returns a reader that shows on a terminal how much was read.
func (c *Console) Progress(from io.Reader, done, total int64) io.Reader {
	if !IsTerminal(c.Stderr) {
		return from
	}
	return &progress{Reader: from, console: c, done: done, total: total, next: time.Now().Add(ProgressDelay)}
}

// Counter is a writer that shows on a terminal how much was written, where the total is not known.
type Counter struct {
	terminal io.Writer // nil: there is none
	done     int64
	next     time.Time
	shown    bool
}

// CountWritten returns a Counter. The caller must call its End.
func (c *Console) CountWritten() *Counter {
	if !IsTerminal(c.Stderr) {
		return &Counter{}
	}
	return &Counter{terminal: c.Stderr, next: time.Now().Add(ProgressDelay)}
}

// Write counts p, and discards it.
func (c *Counter) Write(p []byte) (int, error) {
	c.done += int64(len(p))
	if now := time.Now(); c.terminal != nil && now.After(c.next) {
		c.next, c.shown = now.Add(ProgressInterval), true
		_, _ = fmt.Fprintf(c.terminal, "\r%s saved    ", humanparse.SizeText(c.done))
	}
	return len(p), nil
}

// End ends the line, if one was shown.
func (c *Counter) End() {
	if c.shown {
		_, _ = fmt.Fprintln(c.terminal)
	}
}
