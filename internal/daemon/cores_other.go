//go:build !linux

package daemon

import "context"

// AdjustCores leaves the choice to Go. Fewer cores were only measured on Linux.
func AdjustCores(context.Context) {}
