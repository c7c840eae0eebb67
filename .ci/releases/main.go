// Releases builds the last release and downloads its modules, so that the tests which
// use it need no network.
package main

import (
	"fmt"
	"os"
	"os/exec"

	"github.com/demes-chat/demes/internal/compat"
)

func main() {
	if err := prepare(compat.Last()); err != nil {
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
