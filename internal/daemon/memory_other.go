//go:build !linux

package daemon

// MemoryFolder fails: only Linux has a folder that is never on a disk.
func MemoryFolder(string, func(string) string) (string, error) { return "", errNoMemory }
