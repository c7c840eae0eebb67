package longtest

import (
	"os/exec"
	"strings"
	"testing"
)

// RerunWithPlantedBugs runs the test of the same name in a build that contains the planted bugs. It is a long test.
func RerunWithPlantedBugs(t *testing.T) {
	t.Helper()
	Only(t)
	out, err := exec.CommandContext(t.Context(), "go", "test", "-v", "-count=1", "-vet=off", "-tags=planted", "-run", "^"+t.Name()+"$", ".").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("%v\n%s", err, out)
	}
}
