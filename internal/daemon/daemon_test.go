package daemon

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/platform/keystore"
)

func TestMain(m *testing.M) {
	identity.SealCheaply()
	os.Exit(m.Run())
}

func TestAFullDiskAtTheStartDoesNotPromiseToGoOn(t *testing.T) {
	err := run(t.Context(), Config{Dir: t.TempDir()}, func(Config, keystore.KeySource) (*openedNode, error) {
		return nil, demes.Problem(demes.CodeStorageFull, "The disk is full", "DeMes goes on by itself.")
	})
	var problem *demes.Error
	if !errors.As(err, &problem) || strings.Contains(problem.Detail, "by itself") || !strings.Contains(problem.Detail, "start DeMes again") {
		t.Errorf("got %+v", err)
	}
}
