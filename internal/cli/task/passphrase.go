package task

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// AboutPassphrase ends the help of a command that asks for one.
const AboutPassphrase = `

The passphrase stays hidden while you type. "-" reads it from standard input.`

// AboutExportPassphrases ends the help of a command that calls ExportPassphrases.
const AboutExportPassphrases = AboutPassphrase + `
If the profile has a passphrase, that one comes first, on a line of its own.`

// ProfilePassphrase reads the passphrase of the task's node.
func (t *Task) ProfilePassphrase(ctx context.Context) (string, error) {
	return t.PassphraseFor(ctx, t.Folder, len(t.Args) > 0)
}

// CurrentPassphrase makes a request's body with the profile's passphrase in a field. It
// asks for the passphrase only if there is one.
func (t *Task) CurrentPassphrase(ctx context.Context, field string) (map[string]string, error) {
	body := map[string]string{}
	lock, err := client.Get[demes.LockView](ctx, t.Node, "/lock")
	if err != nil || !lock.HasPassphrase || lock.Locked { // a locked node refuses the next call
		return body, err
	}
	body[field], err = t.ProfilePassphrase(ctx)
	return body, err
}

// ExportPassphrases asks for the profile's passphrase if there is one, and for that of a new file.
func (t *Task) ExportPassphrases(ctx context.Context, what string) (map[string]string, error) {
	body, err := t.CurrentPassphrase(ctx, "current")
	isPiped := slices.Contains(t.Args, "-")
	if isPiped && body["current"] != "" {
		what += " (after that of the profile)"
	}
	if err == nil {
		body["passphrase"], err = t.NewPassphrase(ctx, what, isPiped)
	}
	return body, err
}
