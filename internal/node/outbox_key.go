package node

import (
	"crypto/hkdf"
	"crypto/sha256"
)

// OutboxKey returns the AES-256 key under which a page stores the messages that it has yet to hand to this node. It
// is derived from the device's key, so what a browser retains is protected like the profile.
func (n *Node) OutboxKey() ([]byte, error) {
	return hkdf.Key(sha256.New, n.me.Key.Seed(), nil, "DeMes 1 page outbox", 32)
}
