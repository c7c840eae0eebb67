package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const licencesHead = `DeMes is under the Apache License 2.0. It contains work of others, under their own terms.
Each text below follows the names of the parts that it applies to.

The page reads HEIC with libheif and libde265 (copyright Dirk Farin and struktur AG), unchanged and
under the GNU LGPL 3. Their source is at https://github.com/strukturag. To use another build,
replace the package libheif-js in the folder web of DeMes's source, and build page and program.

The page finishes voice recordings with Mediabunny (copyright Vanilagy and contributors), unchanged and
under the Mozilla Public License 2.0. Its source is at https://github.com/Vanilagy/mediabunny, and in
the npm package mediabunny of the version that is named below.
`

var (
	licenceName = regexp.MustCompile(`(?i)^((un)?licen[cs]es?|copying)([-._].*)?$`)
	noticeName  = regexp.MustCompile(`(?i)^(notice|patents|copyright)(\.md|\.txt)?$`)
	rule        = strings.Repeat("=", 78)
)

// A linked is a module or Go itself, with the folders of its packages that are part of the program.
type linked struct {
	name, root string
	dirs       []string
}

// collectLicences returns the licences and notices of all that the program has in it. Those of the
// page's npm packages and of the word list lie beside the packages that embed them.
func (p *program) collectLicences(ctx context.Context) ([]byte, error) {
	if err := checkPageLicences(filepath.Join(p.root, "web")); err != nil {
		return nil, err
	}
	list, err := run(ctx, p.root, p.env(), "go", "list", "-deps", "-buildvcs=false", "-f", "{{with .Module}}{{.Path}} {{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}", p.main(), module+"/web")
	if err != nil {
		return nil, err
	}
	modules := map[string]linked{}
	for line := range strings.Lines(list) {
		if fields := strings.Split(strings.TrimSpace(line), "\t"); len(fields) == 3 {
			name := strings.TrimSpace(fields[0])
			modules[name] = linked{name, fields[1], append(modules[name].dirs, fields[2])}
		}
	}
	goItself, err := findGo(ctx, p.root)
	if err != nil {
		return nil, err
	}
	parts := []linked{modules[module], goItself}
	delete(modules, module)
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		parts = append(parts, modules[name])
	}
	return joinLicences(parts)
}

// findGo returns Go's runtime and standard library. Some systems install Go without its LICENSE
// file, and golang.org/x/sys has the same one.
func findGo(ctx context.Context, root string) (linked, error) {
	found, err := run(ctx, root, nil, "go", "env", "GOVERSION", "GOROOT")
	version, dir, _ := strings.Cut(found, "\n")
	if _, missing := os.Stat(filepath.Join(dir, "LICENSE")); err == nil && missing != nil {
		dir, err = run(ctx, root, nil, "go", "list", "-m", "-f", "{{.Dir}}", "golang.org/x/sys")
	}
	return linked{"Go " + strings.TrimPrefix(version, "go"), dir, []string{dir}}, err
}

// joinLicences makes one text, in which each licence stands once.
func joinLicences(parts []linked) ([]byte, error) {
	var texts []string
	users := map[string][]string{}
	for _, part := range parts {
		names, err := part.licenceFiles()
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			text, err := readLicence(filepath.Join(part.root, name))
			if err != nil {
				return nil, err
			}
			if users[text] == nil {
				texts = append(texts, text)
			}
			users[text] = append(users[text], part.name+": "+filepath.ToSlash(name))
		}
	}
	all := bytes.NewBufferString(licencesHead)
	for _, text := range texts {
		fmt.Fprintf(all, "\n%s\n%s\n%[1]s\n\n%[3]s\n", rule, strings.Join(users[text], "\n"), text)
	}
	return all.Bytes(), nil
}

func readLicence(path string) (string, error) {
	data, err := os.ReadFile(path)
	return strings.Trim(strings.ToValidUTF8(strings.ReplaceAll(string(data), "\r\n", "\n"), "?"), "\n"), err
}

// licenceFiles lists the licences and notices in the linked folders and those above them, relative
// to the root. The root must have a licence.
func (l linked) licenceFiles() (names []string, err error) {
	licensed := false
	seen := map[string]bool{}
	for _, dir := range l.dirs {
		if dir, err = filepath.Rel(l.root, dir); err != nil {
			return nil, err
		}
		for ; !seen[dir]; dir = filepath.Dir(dir) {
			seen[dir] = true
			entries, err := os.ReadDir(filepath.Join(l.root, dir))
			if err != nil {
				return nil, err
			}
			for _, entry := range entries {
				name := entry.Name()
				licence := licenceName.MatchString(name) && filepath.Ext(name) != ".go"
				if !entry.IsDir() && (licence || noticeName.MatchString(name)) {
					names = append(names, filepath.Join(dir, name))
					licensed = licensed || licence && dir == "."
				}
			}
		}
	}
	if !licensed {
		return nil, fmt.Errorf("%s has no licence file, so it cannot be part of a release", l.name)
	}
	slices.Sort(names)
	return names, nil
}
