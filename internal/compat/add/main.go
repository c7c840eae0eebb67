// Add makes a commit a release: it appends the commit to the list, lets real nodes of it play some
// scenes, and saves what they wrote in testdata/releases. Run it in the root of the repository:
//
//	go run ./internal/compat/add COMMIT
//
// Samples that are there are never replaced. For a commit that is listed, it adds the missing ones.
// It needs Linux, unshare and ip: the nodes run in a network of their own, under another host name.
// A server's certificate needs pebble and openssl.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/compat/surface"
)

const (
	listFile  = "internal/compat/releases.txt"
	mlsFile   = "internal/compat/add/mlsstate/main.go"
	hostsFile = "internal/compat/add/hosts"
	samplesIn = "testdata/releases"

	// isolated is set in the environment of the process that plays the scenes.
	isolated = "DEMES_SAMPLES_ISOLATED"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./internal/compat/add COMMIT")
		os.Exit(2)
	}
	if err := add(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func add(name string) error {
	list, err := os.ReadFile(listFile)
	if err != nil {
		return fmt.Errorf("run this in the root of the repository: %w", err)
	}
	commit, err := exec.Command("git", "rev-parse", "--verify", "--end-of-options", name+"^{commit}").Output()
	if err != nil {
		return fmt.Errorf("git knows no commit %q: %w", name, err)
	}
	commits := strings.Fields(string(list))
	r := compat.Release{Commit: strings.TrimSpace(string(commit))}
	if !slices.Contains(commits, r.Commit) {
		commits = append(commits, r.Commit)
	}
	r.Format = slices.Index(commits, r.Commit) + 1
	binary, err := r.Binary() // out here, where modules can be downloaded
	if err != nil {
		return err
	}
	dir := filepath.Join(samplesIn, r.String())
	if os.Getenv(isolated) != "" {
		return playAll(r, binary, dir)
	}
	if err := errors.Join(os.MkdirAll(dir, 0o755), saveMLS(r, filepath.Join(dir, sample.MLSFile)), describe(r), isolate(r)); err != nil {
		return err
	}
	return os.WriteFile(listFile, []byte(strings.Join(commits, "\n")+"\n"), 0o644)
}

// describe makes the newest release the baseline of package surface, in place of the one before.
func describe(r compat.Release) error {
	if r.Format < compat.Last().Format {
		return nil
	}
	source, err := r.Source()
	if err != nil {
		return err
	}
	if err := os.RemoveAll(surface.Dir(compat.Last())); err != nil {
		return err
	}
	return surface.Write(source, surface.Dir(r))
}

// isolate runs this program again, where its nodes reach only each other.
func isolate(r compat.Release) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	const script = `ip link set lo up && hostname sample && mount --bind "$2" /etc/hosts && exec "$0" "$1"`
	again := exec.Command("unshare", "--map-root-user", "--net", "--uts", "--mount", "sh", "-c", script, self, r.Commit, hostsFile)
	again.Env, again.Stdout, again.Stderr = append(os.Environ(), isolated+"=1"), os.Stdout, os.Stderr
	if err := again.Run(); err != nil {
		return fmt.Errorf("play the scenes in a network namespace: %w", err)
	}
	return nil
}

// saveMLS saves groups that the release's package mls has made.
func saveMLS(r compat.Release, file string) error {
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	program, err := filepath.Abs(mlsFile)
	if err != nil {
		return err
	}
	run := exec.Command("go", "run", program) // its imports are those of the module that it runs in
	if run.Dir, err = r.Source(); err != nil {
		return err
	}
	run.Env, run.Stderr = append(os.Environ(), "GOWORK=off"), os.Stderr
	out, err := run.Output()
	if err != nil {
		return fmt.Errorf("save the state of mls: %w", err)
	}
	return sample.WritePacked(file, out)
}

func playAll(r compat.Release, binary, dir string) error {
	for _, one := range scenes {
		file := filepath.Join(dir, one.name+sample.Suffix)
		isPlayed := r.Format >= one.since && (one.only == 0 || one.only == r.Format)
		if _, err := os.Stat(file); err == nil || !isPlayed {
			continue
		}
		fmt.Println("playing", file)
		played, err := play(r, binary, one.play)
		if err == nil {
			err = played.Write(file)
		}
		if err != nil {
			return fmt.Errorf("scene %s: %w", one.name, err)
		}
	}
	return nil
}
