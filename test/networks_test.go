package test

import (
	"sync"
	"testing"

	"github.com/demes-chat/demes/bench/networks"
)

// TestNetworks plays the short scenes of "go run ./bench networks": real nodes behind
// routers, in network namespaces of this machine.
func TestNetworks(t *testing.T) {
	playAll(t, networks.Names(true))
}

// TestRouters has miniupnpd open ports, by each of its protocols.
func TestRouters(t *testing.T) {
	playAll(t, networks.Routers())
}

// playAll plays scenes side by side: they mostly wait.
func playAll(t *testing.T, scenes []string) {
	long(t)
	if err := networks.Ready(); err != nil {
		t.Skip("networks: ", err)
	}
	var all sync.WaitGroup // not t.Parallel, which runs only as many as there are processors
	for _, name := range scenes {
		all.Go(func() { t.Run(name, func(t *testing.T) { play(t, name) }) })
	}
	all.Wait()
}

func play(t *testing.T, scene string) {
	steps, err := networks.Run(scene, binary, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if len(steps) == 0 {
		t.Fatal("the scene played no step")
	}
	for _, step := range steps {
		if step.Skipped {
			t.Skip(step.Problem)
		}
		if step.Works {
			t.Logf("%s: %.1f s", step.Name, step.Took.Seconds())
		} else {
			t.Errorf("%s: %s", step.Name, step.Problem)
		}
	}
}
