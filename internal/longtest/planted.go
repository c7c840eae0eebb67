package longtest

import (
	"flag"
	"os/exec"
	"strings"
	"testing"
)

// RerunWithPlantedBugs runs the test of the same name in a build that contains the planted bugs. It is a long test.
func RerunWithPlantedBugs(t *testing.T) {
	t.Helper()
	Only(t)
	// The time limit is that of this run, which may wait long for the processor.
	timeout := "-timeout=" + flag.Lookup("test.timeout").Value.String()
	out, err := exec.CommandContext(t.Context(), "go", "test", "-v", "-count=1", "-vet=off", timeout, "-tags=planted", "-run", "^"+t.Name()+"$", ".").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("%v\n%s", err, out)
	}
}
