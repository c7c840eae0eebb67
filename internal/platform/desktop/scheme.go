package desktop

import (
	"os"
	"path/filepath"
	"strings"
)

// ClaimLinks has the system open invite links (demes://) with this program, and returns where
// it has registered that. It does nothing and returns "" if the system has a program for them
// already, or if this one is in the folder for temporary files.
func ClaimLinks(env func(string) string) (where string, err error) {
	exe, err := Program()
	if err != nil {
		return "", err
	}
	if isTemporary(exe) {
		return "", nil
	}
	return claimLinks(exe, env)
}

func isTemporary(exe string) bool {
	return strings.HasPrefix(exe, filepath.Clean(os.TempDir())+string(filepath.Separator))
}
