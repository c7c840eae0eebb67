package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestTheDoctorBeforeTheFirstStart has nothing to say about a disk and a key that are not there.
func TestTheDoctorBeforeTheFirstStart(t *testing.T) {
	out, _, code := newHome(t).said("node", "doctor", "--data", filepath.Join(t.TempDir(), "nothing"))
	if code != 1 || !strings.Contains(out, "No node is running") || strings.Contains(out, "disk") || strings.Contains(out, "key ") {
		t.Errorf("code %d:\n%s", code, out)
	}
}
