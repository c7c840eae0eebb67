package nodetest

import (
	"log/slog"
	"os"
	"testing"
)

// ForTest makes a world with files that ends with the test, and fails it when a step cannot
// be done. With DEMES_TEST_LOG set, the nodes write their logs into the test's.
func ForTest(t testing.TB) *World {
	cfg := Config{Fatal: t.Fatal, Dir: t.TempDir()}
	if os.Getenv("DEMES_TEST_LOG") != "" {
		cfg.Log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	w := New(cfg)
	t.Cleanup(w.Close)
	return w
}
