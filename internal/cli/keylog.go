package cli

import (
	"errors"
	"log/slog"
	"strings"

	"github.com/spf13/pflag"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
)

// addKeyLogFlag adds --keylog. Without it, path stays nil.
func addKeyLogFlag(f *pflag.FlagSet, path **string) {
	f.Func("keylog", "for debugging: append the keys of all connections to `FILE`, for Wireshark", func(text string) error {
		*path = &text
		return nil
	})
}

// openKeyLog opens the file of --keylog.
func openKeyLog(path string, log *slog.Logger) (*traffic.KeyLog, error) {
	if path == "" || strings.HasPrefix(path, "--") { // the next flag
		return nil, usageError{errors.New("--keylog takes the name of a file")}
	}
	keyLog, err := traffic.OpenKeyLog(path, log)
	if err != nil {
		return nil, unwritable(path, err)
	}
	return keyLog, nil
}

func (t *task) warnOfKeyLog(node demes.NodeView) {
	if node.KeyLog != "" {
		t.printf("\n! The key log is on: %s\n  Anyone who has this file can decrypt recorded connections of this device. To\n  turn it off, restart DeMes without --keylog.\n\n", plain(node.KeyLog))
	}
}
