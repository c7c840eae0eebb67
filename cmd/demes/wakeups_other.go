//go:build !linux

package main

import (
	"context"
	"os/exec"
)

// adjustCores leaves the choice to Go. Fewer cores were only measured on Linux.
func adjustCores(context.Context) {}

// startOther starts another program, such as the browser.
func startOther(command *exec.Cmd) error { return command.Start() }
