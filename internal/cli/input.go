package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/demes-chat/demes"
)

const (
	// fromInput is the argument that makes a command read from standard input. Other
	// users of the machine can see the arguments of a command, but not its input.
	fromInput = "-"
	// maxSecret bounds a line that holds a passphrase, and a text that holds 24 words.
	maxSecret = 16 << 10
	// maxTyped bounds how much of a message is read: more than can be sent, so that a
	// message that is too long is noticed.
	maxTyped = 2 * demes.MaxText
)

// readLine reads the next line of standard input. What names the line in errors.
func (c *console) readLine(what string) (string, error) {
	if c.lines == nil {
		c.lines = bufio.NewReader(c.stdin)
	}
	var line []byte
	for len(line) <= maxSecret {
		b, err := c.lines.ReadByte()
		if errors.Is(err, io.EOF) && len(line) > 0 || err == nil && b == '\n' {
			return strings.TrimSuffix(string(line), "\r"), nil
		}
		if errors.Is(err, io.EOF) {
			return "", usageError{fmt.Errorf("standard input has no %s", what)}
		}
		if err != nil {
			return "", fmt.Errorf("read the %s: %w", what, err)
		}
		line = append(line, b)
	}
	return "", usageError{fmt.Errorf("the %s on standard input is too long", what)}
}

// readLink returns a link or an address, and for "-" reads it from standard input.
func (c *console) readLink(link string) (string, error) {
	if link != fromInput {
		return strings.TrimSpace(link), nil
	}
	text, err := c.readLine("link")
	if text = strings.TrimSpace(text); err == nil && text == "" {
		err = usageError{errors.New("standard input has no link")}
	}
	return text, err
}

// readMessage joins the words of a message, and for "-" reads it from standard input.
func (c *console) readMessage(words []string) (string, error) {
	text := strings.Join(words, " ")
	if text == fromInput {
		raw, err := io.ReadAll(io.LimitReader(c.stdin, maxTyped))
		if err != nil {
			return "", fmt.Errorf("read the message: %w", err)
		}
		text = strings.TrimRight(string(raw), "\r\n")
		if len(raw) == maxTyped {
			return "", demes.Problem(demes.CodeTextTooLong, "The message is too long", fmt.Sprintf("A message can have up to %d bytes. Send it in parts.", demes.MaxText))
		}
	}
	if !utf8.ValidString(text) { // JSON would change it silently
		return "", demes.Problem(demes.CodeBadInput, "The message is not UTF-8 text", "DeMes can only send text.")
	}
	return text, nil
}

// secret asks for a secret on the terminal without showing it, or reads it from a line
// of standard input.
func (c *console) secret(ctx context.Context, what string, fromInput bool) (string, error) {
	if fromInput {
		return c.readLine(what)
	}
	if !isTerminal(c.stdin) {
		return "", usageError{fmt.Errorf("there is no terminal to ask for the %s; add - to the command to read it from standard input", what)}
	}
	_, _ = fmt.Fprintf(c.stderr, "%s: ", strings.ToUpper(what[:1])+what[1:])
	text, err := readHidden(ctx, int(c.stdin.(*os.File).Fd()))
	_, _ = fmt.Fprintln(c.stderr)
	if err != nil {
		return "", fmt.Errorf("read the %s: %w", what, err)
	}
	return text, nil
}

// newSecret asks for a new passphrase, on the terminal twice.
func (c *console) newSecret(ctx context.Context, what string, fromInput bool) (string, error) {
	first, err := c.secret(ctx, what, fromInput)
	if err != nil || fromInput {
		return first, err
	}
	again, err := c.secret(ctx, what+" again", false)
	if err == nil && again != first {
		err = usageError{errors.New("the two passphrases differ; nothing was changed")}
	}
	return first, err
}

// confirm asks a yes-or-no question. Only a clear yes counts.
func (c *console) confirm(ctx context.Context, question string) (bool, error) {
	_, _ = fmt.Fprintf(c.stderr, "%s [y/N] ", question)
	answer, err := untilDone(ctx, func() (string, error) { return c.readLine("answer") })
	if !isTerminal(c.stdin) {
		_, _ = fmt.Fprintln(c.stderr) // a terminal has shown the line break already
	}
	switch {
	case ctx.Err() != nil:
		return false, ctx.Err()
	case err != nil:
		return false, usageError{errors.New("there was no answer; use --yes to skip the question")}
	}
	return isYes(answer), nil
}

// scriptAnswersWithin ends the wait for an input that stays open and empty, as that of a
// command which another program has started.
const scriptAnswersWithin = 2 * time.Second

// confirmUnlessScript asks a person. A script that gives no answer agrees.
func (c *console) confirmUnlessScript(ctx context.Context, question string) (bool, error) {
	if isTerminal(c.stdin) {
		return c.confirm(ctx, question)
	}
	_, _ = fmt.Fprintf(c.stderr, "%s [y/N] \n", question) // a program may wait for it, and then answer
	waiting, cancel := context.WithTimeout(ctx, scriptAnswersWithin)
	defer cancel()
	answer, err := untilDone(waiting, func() (string, error) {
		return bufio.NewReader(io.LimitReader(c.stdin, maxSecret)).ReadString('\n')
	})
	switch {
	case ctx.Err() != nil:
		return false, ctx.Err()
	case err != nil && answer == "" || isYes(answer):
		return true, nil
	}
	c.warn("nothing was done, because standard input does not say yes; use --yes to skip the question", "")
	return false, nil
}

func isYes(answer string) bool {
	answer = strings.ToLower(strings.TrimSpace(strings.TrimPrefix(answer, "\ufeff")))
	return answer == "y" || answer == "yes"
}

// readHidden reads a line from a terminal without showing it.
func readHidden(ctx context.Context, terminal int) (string, error) {
	before, err := term.GetState(terminal)
	if err != nil {
		return "", err
	}
	text, err := untilDone(ctx, func() ([]byte, error) { return term.ReadPassword(terminal) })
	if ctx.Err() != nil {
		err = errors.Join(ctx.Err(), term.Restore(terminal, before)) // the reader still hides what is typed
	}
	return string(text), err
}

// untilDone returns what read returns, or early when ctx ends: a read from a terminal
// cannot be interrupted. Its goroutine then ends with the next line, or with the process.
func untilDone[T any](ctx context.Context, read func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := read()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
