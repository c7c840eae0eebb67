// Releases builds the last release and downloads its modules, so that the tests which
// use it need no network. Given a folder, it also puts the release's program and browser app there.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/demes-chat/demes/internal/compat"
)

func main() {
	err := prepare(compat.Last())
	if err == nil && len(os.Args) > 1 {
		err = install(compat.Last(), os.Args[1])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("release", compat.Last(), "is ready")
}

func prepare(r compat.Release) error {
	source, err := r.Source()
	if err != nil {
		return err
	}
	download := exec.Command("go", "mod", "download")
	download.Dir = source
	if out, err := download.CombinedOutput(); err != nil {
		return fmt.Errorf("download the modules of release %s: %w\n%s", r, err, out)
	}
	_, err = r.Binary()
	return err
}

// install puts a release's program and browser app into a folder.
func install(r compat.Release, folder string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	source, err := r.Source()
	if err != nil {
		return err
	}
	build := exec.Command("go", "run", "./cmd/demes-web", "-out", filepath.Join(folder, "site"))
	build.Dir = source
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the browser app of release %s: %w\n%s", r, err, out)
	}
	binary, err := r.Binary()
	if err != nil {
		return err
	}
	return os.Symlink(binary, filepath.Join(folder, "demes"))
}
