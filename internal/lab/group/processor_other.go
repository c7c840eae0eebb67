//go:build !linux

package group

import (
	"errors"
	"time"
)

// ProcessorTime is what a process has used until now.
func ProcessorTime(int) (time.Duration, error) {
	return 0, errors.New("processor time is only measured on Linux")
}
