// Package containers runs the image of a release with Podman, in networks of its own.
package containers

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/demes-chat/demes/bench/networks"
)

// TestContainers plays its scenes side by side: they mostly wait.
func TestContainers(t *testing.T) {
	archive, inside := isolate(t)
	if !inside {
		return
	}
	d := load(t, archive)
	scenes := map[string]func(t *testing.T) ([]networks.Step, error){
		"TheChatGoesOnWhenTheHostIsKilled": func(t *testing.T) ([]networks.Step, error) { return d.ThreeContainers(shortDir(t)) },
		"OneCommandGivesAKeeper": func(t *testing.T) ([]networks.Step, error) {
			return d.RentedKeeper(shortDir(t), documented(t, "server.md", "--network host", "demes"))
		},
		"TheSameCommandWorksAtHome": func(t *testing.T) ([]networks.Step, error) {
			return d.KeeperAtHome(shortDir(t), documented(t, "server.md", "--network host", "home"))
		},
		"AKeeperWorksWithPublishedPorts": func(t *testing.T) ([]networks.Step, error) {
			return d.RentedKeeper(shortDir(t), documented(t, "reference.md", "-p 4001", "published"))
		},
	}
	var all sync.WaitGroup // not t.Parallel, which runs only as many as there are processors
	for name, scene := range scenes {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				steps, err := scene(t)
				report(t, steps, err)
			})
		})
	}
	all.Wait()
}

// load gives Podman the image, as docs/server.md says, and takes the program out of it.
func load(t *testing.T, archive string) networks.Deployment {
	const name = "ghcr.io/demes-chat/demes"
	version := strings.Split(filepath.Base(archive), "_")[1]
	run(t, "podman", "load", "-i", archive)
	run(t, "podman", "tag", name+":"+version, name)
	if said := run(t, "podman", "run", "--name", "first", "--network", "none", name, "version"); !strings.Contains(said, version) {
		t.Errorf("the image %s calls itself %q", version, said)
	}
	if user := run(t, "podman", "inspect", "--format", "{{.Config.User}}", "first"); user != "65532:65532" {
		t.Errorf("the container runs as %q", user)
	}
	binary := filepath.Join(t.TempDir(), "demes")
	run(t, "podman", "cp", "first:/demes", binary)
	return networks.Deployment{Image: name, Binary: binary}
}

// documented returns the words after "docker" of the command in a page of docs that starts a
// container with an option. The scenes share one Podman, so each has a name for its container and volume.
func documented(t *testing.T, page, option, name string) []string {
	manual, err := os.ReadFile(filepath.Join("../../../docs", page))
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(fmt.Sprintf(`(?m)^docker (run .*%s.*)$`, option)).FindSubmatch(manual)
	if found == nil {
		t.Fatalf("docs/%s has no docker run with %s", page, option)
	}
	ours := strings.NewReplacer(`"`, "", "203.0.113.7", "ADDRESS", "--name demes", "--name "+name, "-v demes:", "-v "+name+":")
	return strings.Fields(ours.Replace(string(found[1])))
}

// shortDir is a folder whose path leaves room for the names of sockets.
func shortDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/run", "")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func report(t *testing.T, steps []networks.Step, err error) {
	for _, step := range steps {
		switch {
		case step.Skipped:
			t.Skip(step.Problem)
		case step.Works:
			t.Logf("%s: %.1f s", step.Name, step.Took.Seconds())
		default:
			t.Errorf("%s: %s", step.Name, step.Problem)
		}
	}
	if err != nil || len(steps) == 0 {
		t.Errorf("the scene ended after %d steps: %v", len(steps), err)
	}
}
