package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// restrict gives a folder an access list with its user and the system alone, which everything in
// it inherits. Windows ignores the modes of files: they get the rights of the folder's parent.
//
// A list that inherits nothing was set here or by the user, and stays. So does that of a whole
// drive, and one that the user may not change.
func restrict(dir string) error {
	if filepath.Dir(dir) == dir {
		return nil
	}
	err := setAccess(dir)
	if errors.Is(err, windows.ERROR_ACCESS_DENIED) {
		return nil
	}
	if errors.Is(err, windows.ERROR_NOT_SUPPORTED) || errors.Is(err, windows.ERROR_INVALID_FUNCTION) {
		return nil // FAT and some network drives have no access lists
	}
	if err != nil {
		return &fs.PathError{Op: "restrict access to", Path: dir, Err: err}
	}
	return nil
}

func setAccess(dir string) error {
	now, err := windows.GetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil || now == nil {
		return err
	}
	if control, _, err := now.Control(); err != nil || control&windows.SE_DACL_PROTECTED != 0 {
		return err
	}
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}
	// P: inherit nothing. A: allow. OICI: for files and folders below, too. FA: everything.
	wanted, err := windows.SecurityDescriptorFromString(fmt.Sprintf("D:P(A;OICI;FA;;;%s)(A;OICI;FA;;;SY)", user.User.Sid))
	if err != nil {
		return err
	}
	list, _, err := wanted.DACL()
	if err != nil {
		return err
	}
	return windows.SetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT,
		windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, list, nil)
}
