package node_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/transporttest"
)

func TestSimulatedNetworkKeepsTheContract(t *testing.T) {
	network := transporttest.NewNetwork()
	transporttest.TestTransport(t, true, func(_ testing.TB, key ed25519.PrivateKey, handler node.Handler) node.Transport {
		return network.Open(key, handler)
	})
}
