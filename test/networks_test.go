package test

import (
	"testing"

	"github.com/demes-chat/demes/bench/networks"
)

// TestNetworks plays the short scenes of "go run ./bench networks": real nodes behind
// routers, in network namespaces of this machine.
func TestNetworks(t *testing.T) {
	long(t)
	if err := networks.Ready(); err != nil {
		t.Skip("networks: ", err)
	}
	for _, name := range networks.Names(true) {
		t.Run(name, func(t *testing.T) {
			steps, err := networks.Run(name, binary, t.TempDir())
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
		})
	}
}
