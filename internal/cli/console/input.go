package console

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/text/plaintext"
)

const (
	// FromInput is the argument that makes a command read from standard input. Other
	// users of the machine can see the arguments of a command, but not its input.
	FromInput = "-"
	// maxSecret bounds a line that holds a passphrase or an answer.
	maxSecret = 16 << 10
	// maxTyped bounds how much of a message is read: more than can be sent, so that a
	// message that is too long is noticed.
	maxTyped = 2 * demes.MaxText
)

// input is standard input as clean text. Only a terminal's prompts read past it (prompt.go).
type input struct {
	*bufio.Reader
	raw   bytes.Buffer // what has been read, for a passphrase; every reader has a limit
	ahead string       // what a prompt for one line has read beyond it
}

func newInput(from io.Reader) *input {
	in := &input{}
	in.Reader = bufio.NewReader(plaintext.NewReader(io.TeeReader(from, &in.raw)))
	return in
}

func (c *Console) input() *input {
	if c.in == nil {
		c.in = newInput(c.Stdin)
	}
	return c.in
}

// asciiInput is input for a link or the 24 words. They are ASCII, so the text around them may be in an older encoding.
func (c *Console) asciiInput() *input {
	if c.in == nil {
		c.in = &input{Reader: bufio.NewReader(plaintext.NewLossyReader(c.Stdin))}
	}
	return c.in
}

// ErrTooLong says that the input is longer than its limit.
var ErrTooLong = errors.New("too long")

// line reads a line of up to limit bytes, with its newline. At the end of the input it returns io.EOF.
func (in *input) line(limit int) (string, error) {
	var line []byte
	for len(line) <= limit {
		b, err := in.ReadByte()
		atNewline := err == nil && b == '\n'
		unterminated := errors.Is(err, io.EOF) && len(line) > 0
		if atNewline || unterminated {
			return strings.TrimLeft(string(line), "\ufeff") + "\n", nil // files may have been joined
		}
		if err != nil {
			return "", err
		}
		line = append(line, b)
	}
	return "", ErrTooLong
}

func isNoText(err error) bool {
	return errors.Is(err, plaintext.ErrEncoding) || errors.Is(err, plaintext.ErrWide) || errors.Is(err, plaintext.ErrCutShort)
}

// inputError explains why something could not be read from standard input. What names it.
func inputError(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF):
		return Usagef("standard input has no %s", what)
	case errors.Is(err, ErrTooLong):
		return Usagef("the %s on standard input is too long", what)
	case errors.Is(err, plaintext.ErrEncoding):
		return &demes.Error{Code: demes.CodeBadInput, Title: "The " + what + " is not UTF-8 text", Cause: err,
			Detail: "It may be in an older encoding, such as Windows-1252 (ANSI). Save it as UTF-8 or UTF-16."}
	case errors.Is(err, plaintext.ErrWide):
		return &demes.Error{Code: demes.CodeBadInput, Title: "The " + what + " looks like UTF-32, or like UTF-16 without a byte order mark", Detail: "Save it as UTF-8.", Cause: err}
	case errors.Is(err, plaintext.ErrCutShort):
		return &demes.Error{Code: demes.CodeBadInput, Title: "The " + what + " is UTF-16 text that is cut short", Detail: "Save it again, as UTF-8.", Cause: err}
	}
	return fmt.Errorf("read the %s: %w", what, err)
}

// readLine reads the next line of standard input.
func (c *Console) readLine(what string) (string, error) {
	line, err := c.input().line(maxSecret)
	return strings.TrimSuffix(line, "\n"), inputError(what, err)
}

// ReadLink returns a link or an address as it was given, and for "-" reads it from standard
// input, with whatever is around it.
func (c *Console) ReadLink(ctx context.Context, link string) (string, error) {
	return c.ReadLinkAnd(ctx, link, PastePause)
}

// ReadLinkAnd is ReadLink that also takes the lines which follow the link within a pause.
// With no pause they are left for the next reader.
func (c *Console) ReadLinkAnd(ctx context.Context, link string, pause time.Duration) (text string, err error) {
	switch {
	case link != FromInput:
		text = link
	case IsTerminal(c.Stdin):
		text, err = c.ask(ctx, prompt{text: "Link: ", enough: HoldsLink, more: "There is no whole link yet. Paste the rest, or press Enter."})
	default:
		text, err = c.asciiInput().linkLines(ctx, pause)
	}
	text = strings.TrimSpace(text)
	if link == FromInput && err == nil && text == "" {
		err = io.EOF
	}
	return text, inputError("link", err)
}

// HoldsLink reports whether a text has a whole link or address.
func HoldsLink(text string) bool {
	_, err := pasted.Find(text)
	return err == nil
}

// linkLines reads to the end of the input. A program may keep that open, so it also ends when
// no further line comes.
func (in *input) linkLines(ctx context.Context, pause time.Duration) (string, error) {
	var text strings.Builder
	line, err := untilDone(ctx, in.linkLine)
	for whole := false; err == nil; {
		text.WriteString(line)
		if text.Len() > pasted.MaxText {
			return "", ErrTooLong
		}
		if text.Len() <= maxSecret && (pause == 0 || in.Buffered() == 0) { // looking costs as much as all that was read
			whole = HoldsLink(text.String())
		}
		within := scriptAnswerTimeout
		if whole {
			within = pause
		}
		if within == 0 {
			break
		}
		waiting, cancel := context.WithTimeout(ctx, within)
		line, err = untilDone(waiting, in.linkLine)
		cancel()
	}
	if errors.Is(err, io.EOF) || errors.Is(err, context.DeadlineExceeded) {
		err = ctx.Err()
	}
	return text.String(), err
}

func (in *input) linkLine() (string, error) { return in.line(pasted.MaxText) }

// ReadMessage joins the words of a message, and for "-" reads it from standard input.
func (c *Console) ReadMessage(words []string) (string, error) {
	text := strings.Join(words, " ")
	if text == FromInput {
		raw, err := io.ReadAll(io.LimitReader(c.input(), maxTyped))
		if err != nil {
			return "", inputError("message", err)
		}
		text = strings.TrimRight(string(raw), "\n")
		if len(raw) == maxTyped {
			return "", demes.Problem(demes.CodeTextTooLong, "The message is too long", fmt.Sprintf("A message can have up to %d bytes. Send it in parts.", demes.MaxText))
		}
	}
	if !utf8.ValidString(text) { // JSON would change it silently
		return "", inputError("message", plaintext.ErrEncoding)
	}
	return text, nil
}

// askLine asks for one line, which is no secret.
func (c *Console) askLine(ctx context.Context, question string) (string, error) {
	if IsTerminal(c.Stdin) {
		return c.ask(ctx, prompt{text: question})
	}
	_, _ = fmt.Fprint(c.Stderr, question)
	defer func() { _, _ = fmt.Fprintln(c.Stderr) }()
	return untilDone(ctx, func() (string, error) { return c.readLine("answer") })
}

// Confirm asks a yes-or-no question. Only a clear yes counts.
func (c *Console) Confirm(ctx context.Context, question string) (bool, error) {
	if c.yes {
		return true, nil
	}
	answer, err := c.askLine(ctx, question+" [y/N] ")
	switch {
	case ctx.Err() != nil || errors.Is(err, context.Canceled):
		return false, err
	case err != nil:
		return false, Usagef("there was no answer; use --yes to skip the question")
	}
	return isYes(answer), nil
}

// IsInteractive reports whether a person reads questions and can answer them.
func (c *Console) IsInteractive() bool {
	if c.JSON {
		return false
	}
	return IsTerminal(c.Stdin) && IsTerminal(c.Stdout) && IsTerminal(c.Stderr)
}

// Offer asks a person a question to which Enter says yes. What is neither yes nor no is no answer.
func (c *Console) Offer(ctx context.Context, question string) (yes, answered bool, err error) {
	lines := strings.Split(question, "\n")
	for _, line := range lines[:len(lines)-1] {
		_, _ = fmt.Fprintln(c.Stderr, line)
	}
	c.input().ahead = "" // the rest of a paste agrees to nothing
	answer, err := c.askLine(ctx, lines[len(lines)-1]+" [Y/n] ")
	if errors.Is(err, io.EOF) {
		return false, false, nil
	}
	answer = strings.ToLower(strings.TrimSpace(answer))
	yes = err == nil && (answer == "" || isYes(answer))
	return yes, yes || answer == "n" || answer == "no", err
}

// scriptAnswerTimeout ends the wait for an input that stays open and empty, as that of a
// command which another program has started.
const scriptAnswerTimeout = 2 * time.Second

// emptyInputTimeout is how long an empty input may take to report its end.
const emptyInputTimeout = 250 * time.Millisecond

// ConfirmUnlessScript asks a person. A script that gives no answer agrees, and one without input is not asked.
func (c *Console) ConfirmUnlessScript(ctx context.Context, question string) (bool, error) {
	if c.yes || IsTerminal(c.Stdin) {
		return c.Confirm(ctx, question)
	}
	ask := sync.OnceFunc(func() { _, _ = fmt.Fprintf(c.Stderr, "%s [y/N] \n", question) })
	asking := time.AfterFunc(emptyInputTimeout, ask) // a program may wait for the question, and then answer
	waiting, cancel := context.WithTimeout(ctx, scriptAnswerTimeout)
	defer cancel()
	in := c.input()
	answer, err := untilDone(waiting, func() (string, error) { return in.line(maxSecret) })
	saidSomething := errors.Is(err, ErrTooLong) || isNoText(err)
	asked := !asking.Stop() || err == nil || saidSomething
	if asked {
		ask()
	}
	switch {
	case ctx.Err() != nil:
		return false, ctx.Err()
	case err != nil && !saidSomething && asked:
		c.Warn("no answer came, which in a script means yes", "")
		return true, nil
	case err != nil && !saidSomething || isYes(answer):
		return true, nil
	}
	c.Warn("nothing was done, because standard input does not say yes; use --yes to skip the question", "")
	return false, nil
}

func isYes(answer string) bool {
	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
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

// TypedLine reads a line of the length of a message. Of one that is too long, it skips the rest.
func TypedLine(in *bufio.Reader) (string, error) {
	line, err := (&input{Reader: in}).line(maxTyped)
	for skipping := errors.Is(err, ErrTooLong); skipping; {
		_, more := in.ReadSlice('\n')
		skipping = errors.Is(more, bufio.ErrBufferFull)
	}
	return line, err
}

// AddYesFlag adds --yes, which answers Confirm and ConfirmUnlessScript.
func (c *Console) AddYesFlag(command *cobra.Command) {
	command.Flags().BoolVarP(&c.yes, "yes", "y", false, "do not ask for confirmation")
}

// ReadWords asks for the 24 words without showing them, or reads them from standard input.
func (c *Console) ReadWords(ctx context.Context, fromInput bool) (string, error) {
	switch {
	case IsTerminal(c.Stdin):
		text, err := c.ask(ctx, prompt{text: "24 words: ", hidden: true, enough: identity.HasEnoughWords, more: "These are fewer than 24 words. Go on, or press Enter."})
		return text, inputError("words", err)
	case !fromInput:
		return "", noTerminal("24 words")
	}
	text, err := io.ReadAll(io.LimitReader(c.asciiInput(), identity.MaxPhrase+1)) // with one byte more identity refuses it
	return string(text), inputError("list of words", err)
}

// AskName asks on the terminal what others should see; empty: the user has given no name.
func (c *Console) AskName(ctx context.Context, usual string) (string, error) {
	name, err := c.askLine(ctx, fmt.Sprintf("Your name, as others see it [%s]: ", Plain(usual)))
	return strings.TrimSpace(name), inputError("name", err)
}
