package desktop

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"
)

func detach(command *exec.Cmd) {
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.DETACHED_PROCESS | windows.CREATE_NEW_PROCESS_GROUP}
}

// leaveTerminal only changes the folder, as a browser has no console. Windows could not delete
// the folder that a browser was started in, such as that of DeMes.
func leaveTerminal(command *exec.Cmd) {
	if home, err := os.UserHomeDir(); err == nil && isFolder(home) {
		command.Dir = home
	}
}

// TryLock takes the lock of a file until it is closed, unless somebody else has it.
func TryLock(file *os.File) (bool, error) {
	err := windows.LockFileEx(windows.Handle(file.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, new(windows.Overlapped))
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return false, nil
	}
	return err == nil, err
}

func alert(title, text string) error { return showMessage(title+"\n\n"+text, windows.MB_ICONERROR) }

// Inform shows a text until the user has read it.
func Inform(text string) error { return showMessage(text, windows.MB_ICONINFORMATION) }

func showMessage(text string, style uint32) error {
	units, err := windows.UTF16PtrFromString(text)
	if err != nil {
		return err
	}
	if UserLanguage() == "fa" {
		style |= windows.MB_RTLREADING | windows.MB_RIGHT
	}
	_, err = windows.MessageBox(0, units, windows.StringToUTF16Ptr("DeMes"), style|windows.MB_SETFOREGROUND|windows.MB_TOPMOST)
	return err
}

func systemLanguages() string {
	languages, _ := windows.GetUserPreferredUILanguages(windows.MUI_LANGUAGE_NAME) // without them it is English
	return strings.Join(languages, ":")
}
