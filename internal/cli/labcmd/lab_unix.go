//go:build unix

package labcmd

import (
	"os/signal"
	"syscall"
)

// ignoreBackgroundReads lets "demes lab &" run: reading the terminal fails, and does not stop the process.
func ignoreBackgroundReads() { signal.Ignore(syscall.SIGTTIN) }
