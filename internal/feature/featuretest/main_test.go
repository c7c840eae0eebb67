// Package featuretest tests the features that need whole nodes. They share one test program, because each
// program that contains a node takes seconds to link. A file's name begins with its feature.
package featuretest

import (
	"context"
	"runtime/debug"
	"testing"

	"github.com/demes-chat/demes/internal/identity"
)

var ctx = context.Background()

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // these tests make much garbage, and keep little
	identity.SealCheaply()
	m.Run()
}
