// Package surface describes what the last release offers to programs, and finds what today's code
// takes away: Go names, routes and commands (docs/compatibility.md).
//
// Write makes the descriptions from the release's own source. They are committed as the baseline, so
// that the comparison needs neither git nor an old binary.
package surface

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/demes-chat/demes/internal/compat"
)

// The files that describe a release.
const (
	GoFile       = "go.txt"
	RoutesFile   = "openapi.json"
	CommandsFile = "commands.txt"
)

// Dir returns the folder of a release's descriptions, from the root of the module. Only the last release has one.
func Dir(r compat.Release) string {
	return filepath.Join("testdata", "releases", r.String(), "programs")
}

// Write describes the release whose files are in source, and puts the descriptions into dir.
// It builds the release's command, but starts no node.
func Write(source, dir string) error {
	names, err := GoAPI(source)
	if err != nil {
		return err
	}
	commands, err := commandsOf(source)
	if err != nil {
		return err
	}
	routes, err := os.ReadFile(filepath.Join(source, "internal", "api", RoutesFile))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, data := range map[string][]byte{GoFile: names.text(), CommandsFile: commands.text(), RoutesFile: routes} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Facts say of each thing that a program can use what it is.
type Facts map[string]string

// ReadFacts reads a file that Write has made.
func ReadFacts(file string) (Facts, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	facts := Facts{}
	for line := range strings.Lines(string(text)) {
		name, what, ok := strings.Cut(strings.TrimRight(line, "\r\n"), "\t")
		if !ok {
			return nil, fmt.Errorf("read %s: no tab in the line %q", file, line)
		}
		facts[name] = what
	}
	if len(facts) == 0 {
		return nil, fmt.Errorf("read %s: it is empty", file)
	}
	return facts, nil
}

func (f Facts) text() (out []byte) {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		out = fmt.Appendf(out, "%s\t%s\n", name, f[name])
	}
	return out
}

// Breaks lists the facts that do not hold in a later version.
func (f Facts) Breaks(later Facts) (breaks []string) {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if what, there := later[name]; !there {
			breaks = append(breaks, name+": gone")
		} else if what != f[name] {
			breaks = append(breaks, fmt.Sprintf("%s: was %s, is %s", name, f[name], what))
		}
	}
	return breaks
}

//go:embed commands.go
var commandsSource string

// printCommands makes a release's command print its commands and end before main runs.
const printCommands = `package surface

import (
	"encoding/json"
	"os"
)

func init() {
	if json.NewEncoder(os.Stdout).Encode(Commands(new(program).command())) != nil {
		os.Exit(1)
	}
	os.Exit(0)
}
`

// commandsOf runs Commands inside a release's command, because its help shows neither hidden
// flags nor types. The two files for that are overlays: the source stays as it is.
func commandsOf(source string) (facts Facts, err error) {
	work, err := os.MkdirTemp("", "demes-surface")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	files := map[string]string{"zz_commands.go": commandsSource, "zz_print.go": printCommands}
	replace := map[string]string{}
	for name, text := range files {
		files[name] = strings.Replace(text, "package surface", "package cli", 1)
		replace[filepath.Join("internal", "cli", name)] = filepath.Join(work, name)
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace}) // only strings
	files["overlay.json"] = string(overlay)
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(work, name), []byte(text), 0o600); err != nil {
			return nil, err
		}
	}
	out, err := goTool(source, "run", "-buildvcs=false", "-overlay", filepath.Join(work, "overlay.json"), "./cmd/demes", "version")
	if err == nil {
		err = json.Unmarshal(out, &facts)
	}
	return facts, err
}

// goTool runs the go command in a module and returns its output.
func goTool(dir string, args ...string) ([]byte, error) {
	var problems bytes.Buffer
	command := exec.Command("go", args...)
	command.Dir, command.Stderr = dir, &problems
	command.Env = append(command.Environ(), "GOWORK=off")
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s in %s: %w: %s", args[0], dir, err, bytes.TrimSpace(problems.Bytes()))
	}
	return out, nil
}
