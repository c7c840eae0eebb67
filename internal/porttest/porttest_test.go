package porttest

import (
	"net"
	"testing"
)

// Among 150 ports that were drawn without a lock, two would almost always be the same.
func TestAPortIsFreeAndGivenOnce(t *testing.T) {
	const firstEphemeral = 32_768
	given := map[int]bool{}
	for range 150 {
		port := Reserve(t)
		if given[port] || port >= firstEphemeral {
			t.Fatalf("port %d is given twice, or is ephemeral", port)
		}
		given[port] = true
		listener, err := net.Listen("tcp4", address(port))
		if err != nil {
			t.Fatal(err)
		}
		_ = listener.Close()
	}
}
