//go:build !linux

package floor

import "os/exec"

// Start starts the process of a node.
func Start(command *exec.Cmd) error { return command.Start() }
