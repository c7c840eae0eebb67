//go:build !linux

package client

// MemoryFolder fails: only Linux has a folder that is never on a disk.
func (p Profile) MemoryFolder() (string, error) { return "", errNoMemory }
