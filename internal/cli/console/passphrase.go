package console

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/text/plaintext"
)

// given is a passphrase as it was read.
type given struct {
	text    string
	unclear error  // if its bytes are in an encoding that is not read; then there is no text
	raw     string // the bytes of its line
}

// readings returns what the passphrase may mean, the likeliest first. Its bytes are among them,
// as they arrive over the API: the first two releases sealed under those.
func (g given) readings() []string {
	sent := string([]rune(g.raw))
	if g.unclear != nil {
		return []string{sent}
	}
	return slices.Compact([]string{g.text, sent})
}

var wrongPassphrase = &demes.Error{Code: demes.CodeWrongPassphrase}

// try calls open with each reading until one is not wrong.
func (g given) try(open func(passphrase string) error) (err error) {
	for _, reading := range g.readings() {
		if err = open(reading); !errors.Is(err, wrongPassphrase) {
			return err
		}
	}
	return cmp.Or(g.unclear, err)
}

// readPassphrase asks on the terminal without showing the answer, or reads a line of standard
// input.
func (c *Console) readPassphrase(ctx context.Context, what string, fromInput bool) (given, error) {
	switch {
	case IsTerminal(c.Stdin):
		typed, err := c.ask(ctx, prompt{text: strings.ToUpper(what[:1]) + what[1:] + ": ", hidden: true})
		if !utf8.ValidString(typed) {
			return given{raw: typed, unclear: inputError(what, plaintext.ErrEncoding)}, err
		}
		return given{text: typed, raw: typed}, inputError(what, err)
	case !fromInput:
		return given{}, noTerminal(what)
	}
	in := c.input()
	isFirst := in.raw.Len() == 0
	text, err := c.readLine(what)
	if !isFirst { // only new passphrases follow other lines
		return given{text: text, raw: text}, err
	}
	line, rest, _ := bytes.Cut(in.raw.Bytes(), []byte("\n"))
	g := given{text: text, raw: strings.TrimSuffix(string(line), "\r")}
	if isNoText(err) {
		c.in = newInput(io.MultiReader(bytes.NewReader(rest), c.Stdin))
		g.unclear, err = err, nil
	}
	return g, err
}

func noTerminal(what string) error {
	return Usagef("there is no terminal to ask for the %s; add - to the command to read it from standard input", what)
}

// TryPassphrase reads a passphrase and opens something with it.
func (c *Console) TryPassphrase(ctx context.Context, what string, fromInput bool, open func(passphrase string) error) error {
	g, err := c.readPassphrase(ctx, what, fromInput)
	if err != nil {
		return err
	}
	return g.try(open)
}

// PassphraseFor reads the passphrase of the profile in a folder. If its reading is in doubt,
// the profile's key says which one is meant: the node would take the others for guesses.
func (c *Console) PassphraseFor(ctx context.Context, folder func() (string, error), fromInput bool) (string, error) {
	g, err := c.readPassphrase(ctx, "passphrase", fromInput)
	if err != nil || g.unclear == nil && len(g.readings()) == 1 {
		return g.text, err
	}
	dir, err := folder()
	if err != nil {
		return "", err
	}
	var last string
	if g.try(func(reading string) error { last = reading; return keystore.TryPassphrase(dir, reading) }) == nil {
		return last, nil
	}
	return g.text, g.unclear
}

// NewPassphrase asks for a new passphrase, on the terminal twice.
func (c *Console) NewPassphrase(ctx context.Context, what string, fromInput bool) (string, error) {
	first, err := c.readPassphrase(ctx, what, fromInput)
	if first.text != strings.TrimSpace(first.text) { // "echo x | demes" in cmd adds one
		c.Warn("the "+what+" begins or ends with a space", "The space is part of it, so you will have to type it.")
	}
	if err = cmp.Or(err, first.unclear); err != nil || fromInput {
		return first.text, err
	}
	again, err := c.readPassphrase(ctx, what+" again", false)
	if err == nil && !identity.SamePassphrase(first.text, again.text) {
		err = Usagef("the two passphrases differ; nothing was changed")
	}
	return first.text, err
}
