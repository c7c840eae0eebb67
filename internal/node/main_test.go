package node_test

import (
	"runtime/debug"
	"testing"

	"github.com/demes-chat/demes/internal/identity"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // these tests make much garbage, and keep little
	identity.SealCheaply()
	m.Run()
}
