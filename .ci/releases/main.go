// Releases builds the earlier releases and downloads their modules, so that the tests which
// use them need no network.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"

	"github.com/demes-chat/demes/internal/compat"
)

func main() {
	onlyLast := flag.Bool("last", false, "build only the last release")
	flag.Parse()
	releases := compat.All()
	if *onlyLast {
		releases = []compat.Release{compat.Last()}
	}
	for _, r := range releases {
		if err := prepare(r); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		fmt.Println("release", r, "is ready")
	}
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
