package desktop

import (
	"errors"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file reads and writes the files of freedesktop.org's Desktop Entry Specification.

var (
	toValue   = strings.NewReplacer(`\`, `\\`)
	fromValue = strings.NewReplacer(`\\`, `\`, `\s`, " ")
	inQuotes  = strings.NewReplacer(`"`, `\"`, "`", "\\`", "$", `\$`, `\`, `\\`)
)

// programLines returns the lines that name a program with its arguments. With TryExec, the
// desktop ignores the entry once the program is removed.
func programLines(program string, args ...string) (string, error) {
	words := append([]string{program}, args...)
	if all := strings.Join(words, ""); !utf8.ValidString(all) || strings.ContainsFunc(all, unicode.IsControl) {
		return "", errors.New("a path has characters that a menu entry cannot hold")
	}
	if strings.Contains(program, "%") { // GLib looks for the program before it reads %% as %
		words = append([]string{"env"}, words...)
	}
	for i, word := range words {
		if strings.ContainsAny(word, " \"'\\><~|&;$*?#()`") { // only then: xdg-open does not know the quotes on every desktop
			word = `"` + inQuotes.Replace(word) + `"`
		}
		words[i] = toValue.Replace(strings.ReplaceAll(word, "%", "%%"))
	}
	return "TryExec=" + toValue.Replace(program) + "\nExec=" + strings.Join(words, " "), nil
}

// readEntry returns the keys of an entry's main group, or nil if there is no such file.
func readEntry(file string) map[string]string {
	text, err := os.ReadFile(file) // #nosec G304 -- the user's own folder
	if err != nil {
		return nil
	}
	keys, isMain := map[string]string{}, false
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "[") {
			isMain = strings.TrimSpace(line) == "[Desktop Entry]"
		} else if key, value, is := strings.Cut(line, "="); is && isMain {
			keys[strings.TrimSpace(key)] = fromValue.Replace(strings.TrimSpace(value))
		}
	}
	return keys
}
