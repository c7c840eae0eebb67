package client

import (
	"os"
	"path/filepath"
)

// keeperFile tells commands that a stopped node is a keeper. It only selects their advice: the role is in the database.
const keeperFile = "keeper.txt"

// MarkKeeper records in a data folder whether its node is a keeper.
func MarkKeeper(dir string, isKeeper bool) error {
	file := filepath.Join(dir, keeperFile)
	switch {
	case isKeeper == IsKeeperFolder(dir):
		return nil
	case isKeeper:
		return os.WriteFile(file, []byte("This profile is a server. Start it with demes serve.\n"), 0o600)
	}
	return os.Remove(file)
}

// IsKeeperFolder reports whether the node that last ran in a data folder was a keeper.
func IsKeeperFolder(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, keeperFile))
	return err == nil
}
