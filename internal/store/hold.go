package store

import (
	"fmt"

	"github.com/demes-chat/demes/internal/platform/datadir"
)

// Hold keeps a profile that is locked from being used by another process.
type Hold struct{ profile *profile }

// HoldProfile takes a profile without opening it. Errors are those of Open.
func HoldProfile(dir string) (*Hold, error) {
	p, err := prepareProfile(dir)
	if err != nil {
		return nil, datadir.Unusable(dir, problem("hold profile", err))
	}
	return &Hold{p}, nil
}

// Release lets go of the profile, so that Open can take it.
func (h *Hold) Release() error {
	if err := h.profile.lock.Close(); err != nil {
		return fmt.Errorf("release profile: %w", err)
	}
	return nil
}
