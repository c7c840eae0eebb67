//go:build !linux

package keystore

import "testing"

func startSession(t *testing.T) { t.Setenv("DBUS_SESSION_BUS_ADDRESS", "unix:path=/nowhere") }
