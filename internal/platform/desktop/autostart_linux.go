package desktop

import (
	"fmt"
	"os/exec"
	"path/filepath"
)

const autostartEntry = `[Desktop Entry]
Type=Application
Name=DeMes
Comment=Receive messages while no window is open
Icon=demes
%s
Terminal=false
`

func (a Autostart) file() string {
	return filepath.Join(configHome(a.Env), "autostart", a.Name+".desktop")
}

func (a Autostart) isOn() bool {
	entry := readEntry(a.file())
	if program := entry["TryExec"]; program != "" {
		if _, err := exec.LookPath(program); err != nil {
			return false
		}
	}
	return entry["Exec"] != "" && entry["Hidden"] != "true" && entry["X-GNOME-Autostart-enabled"] != "false"
}

func (a Autostart) set(on bool) error {
	if !on {
		return removeEntry(a.file())
	}
	lines, err := programLines(a.Program, a.Args...)
	if err != nil {
		return err
	}
	return writeEntry(a.file(), fmt.Appendf(nil, autostartEntry, lines))
}
