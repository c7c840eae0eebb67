package main

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write web/"+pageLicences+" from web/node_modules")

func TestPageLicencesAreCurrent(t *testing.T) {
	if *update {
		writePageLicences(t, "../web")
	}
	if err := checkPageLicences("../web"); err != nil {
		t.Error(err)
	}
}

// usedFolder names the folder of a package that the page uses, where that has a licence of its own.
var usedFolder = map[string]string{"node_modules/libheif-js": "libheif-wasm"}

func writePageLicences(t *testing.T, web string) {
	packages, err := pagePackages(web)
	if err != nil {
		t.Fatal(err)
	}
	all := "The npm packages and fonts in the page. Made by \"go generate ./release\".\n"
	for _, p := range packages {
		dir := filepath.Join(web, p.dir)
		if manifest, _ := os.ReadFile(filepath.Join(dir, "package.json")); !strings.Contains(string(manifest), `"`+p.Version+`"`) {
			t.Fatalf("%s is not installed in version %s: run npm install in web", p.dir, p.Version)
		}
		names, err := linked{p.dir, dir, []string{filepath.Join(dir, usedFolder[p.dir])}}.licenceFiles()
		if err != nil {
			t.Fatal(err)
		}
		all += "\n" + p.heading()
		for _, name := range names {
			text, err := readLicence(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			all += "\n" + text + "\n"
		}
	}
	if err := os.WriteFile(filepath.Join(web, pageLicences), []byte(all), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestPackageOfThePageNeedsItsLicence(t *testing.T) {
	for lock, missing := range map[string]string{
		`"node_modules/a": {"version": "1.0.0"}, "node_modules/tool": {"version": "1.0.0", "dev": true}`: "",
		`"node_modules/a": {"version": "1.0.1"}`:                                                         "node_modules/a 1.0.1",
		`"node_modules/a/node_modules/b": {"version": "1.0.0"}`:                                          "node_modules/b 1.0.0",
	} {
		web := tree(t, map[string]string{"package-lock.json": `{"packages": {"": {}, ` + lock + `}}`, pageLicences: "---- npm: a 1.0.0 ----\n"})
		wantError(t, lock, checkPageLicences(web), missing)
	}
}
