package datadir_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"

	"github.com/demes-chat/demes/internal/platform/datadir"
)

func TestFilesOnWindowsAreTheUsersAlone(t *testing.T) {
	dir := t.TempDir()
	token := filepath.Join(dir, "api-token")
	if err := os.WriteFile(token, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := datadir.Make(dir); err != nil {
		t.Fatal(err)
	}
	access, err := windows.GetNamedSecurityInfo(token, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		t.Fatal(err)
	}
	if list := access.String(); strings.Count(list, "(") != 2 || !strings.Contains(list, ";SY)") {
		t.Errorf("the access list is %s, want the user and the system", list)
	}
}
