// Package porttest reserves loopback ports for programs that a test starts later, or starts again.
package porttest

import (
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// The ports lie below every system's ephemeral range, from which any new socket may take one, and below those of the
// browser tests. They come in pairs: a test gets the even one, and a listener on the odd one is its lock.
const (
	firstPort = 10_000
	pairs     = 1_300
)

// Reserve returns a port that is free for TCP and UDP. No other test, in any process, gets it until this one has ended.
func Reserve(t testing.TB) int {
	t.Helper()
	for _, pair := range rand.Perm(pairs) {
		port := firstPort + 2*pair
		lock, err := net.Listen("tcp4", address(port+1))
		if err != nil {
			continue
		}
		if isFree(port) {
			t.Cleanup(func() { _ = lock.Close() })
			return port
		}
		_ = lock.Close()
	}
	t.Fatalf("no free port from %d to %d", firstPort, firstPort+2*pairs)
	return 0
}

// Address reserves a port, and returns it as 127.0.0.1:PORT.
func Address(t testing.TB) string {
	t.Helper()
	return address(Reserve(t))
}

func address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

func isFree(port int) bool {
	tcp, err := net.Listen("tcp4", address(port))
	if err != nil {
		return false
	}
	_ = tcp.Close()
	udp, err := net.ListenPacket("udp4", address(port))
	if err != nil {
		return false
	}
	_ = udp.Close()
	return true
}
