//go:build !linux

package desktop

import "os/exec"

// start starts another program, such as the browser.
func start(command *exec.Cmd) error { return command.Start() }
