package desktop

import (
	"cmp"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// family are the browsers that have --app, each with its names as a program, a snap and a flatpak.
var family = []struct{ programs, snap, flatpak string }{
	{"chromium chromium-browser", "chromium", "org.chromium.Chromium"},
	{"google-chrome google-chrome-stable", "", "com.google.Chrome"},
	{"brave-browser brave", "brave", "com.brave.Browser"},
	{"microsoft-edge microsoft-edge-stable", "", "com.microsoft.Edge"},
	{"vivaldi vivaldi-stable", "vivaldi", "com.vivaldi.Vivaldi"},
	{"ungoogled-chromium", "", "io.github.ungoogled_software.ungoogled_chromium"},
}

// appBrowsers lists the installed browsers of the family, the user's default one first.
func appBrowsers(env func(string) string) (found []browser) {
	home := env("HOME")
	for _, names := range family {
		// A snap comes first: on Ubuntu, the program in /usr/bin only starts it.
		if snap := "/snap/bin/" + names.snap; isFile(snap) {
			found = append(found, browser{[]string{snap}, filepath.Join(home, "snap", names.snap, "common")})
		} else if program := firstProgram(strings.Fields(names.programs)); program != "" {
			found = append(found, browser{command: []string{program}})
		}
		for _, flatpaks := range []string{filepath.Join(dataHome(env), "flatpak"), "/var/lib/flatpak"} {
			if program := filepath.Join(flatpaks, "exports", "bin", names.flatpak); isFile(program) {
				found = append(found, browser{[]string{program}, filepath.Join(home, ".var", "app", names.flatpak, "cache")})
				break
			}
		}
	}
	if len(found) > 1 {
		entry, _ := exec.Command("xdg-mime", "query", "default", "x-scheme-handler/https").Output()
		usual := slices.IndexFunc(found, func(b browser) bool {
			return strings.HasPrefix(string(entry), strings.TrimSuffix(filepath.Base(b.command[0]), "-stable"))
		})
		if usual > 0 {
			found[0], found[usual] = found[usual], found[0]
		}
	}
	return found
}

func firstProgram(names []string) string {
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

// dataHome and configHome are the user's base directories, as freedesktop.org defines them.
func dataHome(env func(string) string) string {
	return cmp.Or(absolute(env("XDG_DATA_HOME")), filepath.Join(env("HOME"), ".local", "share"))
}

func configHome(env func(string) string) string {
	return cmp.Or(absolute(env("XDG_CONFIG_HOME")), filepath.Join(env("HOME"), ".config"))
}

func absolute(path string) string {
	if !filepath.IsAbs(path) {
		return ""
	}
	return path
}
