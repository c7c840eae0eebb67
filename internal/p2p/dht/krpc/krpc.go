// Package krpc reads and writes the messages of the BitTorrent DHT: bencoding (BEP 3),
// nodes (BEP 5), ids that are bound to an address (BEP 42) and signed records (BEP 44).
package krpc

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha1" // the DHT's own addresses; signatures protect the records
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net/netip"
)

const (
	// IDBytes is the length of an id, and NodeBytes that of an id with its address.
	IDBytes   = 20
	NodeBytes = IDBytes + addressBytes
	// BoundBits is how many leading bits of an id follow from the address (BEP 42).
	BoundBits = 21

	addressBytes = 6
)

// ID names a node, or the place of a record.
type ID [IDBytes]byte

// Target is where a key's record is kept.
func Target(key ed25519.PublicKey) ID { return sha1.Sum(key) }

// Compare orders two ids by their distance from a target, the closer one first.
func (target ID) Compare(a, b ID) int {
	for i := range target {
		a[i] ^= target[i]
		b[i] ^= target[i]
	}
	return bytes.Compare(a[:], b[:])
}

// ID reads an id of a message.
func (d Dict) ID(name string) (id ID, ok bool) {
	text, _ := d[name].(string)
	copy(id[:], text)
	return id, len(text) == IDBytes
}

// Node is a computer of the DHT.
type Node struct {
	ID ID
	At netip.AddrPort
}

// IsLocal reports whether an address means something in one network only.
func IsLocal(ip netip.Addr) bool { return ip.IsPrivate() || ip.IsLoopback() || ip.IsLinkLocalUnicast() }

// Verified reports whether the id is one that the node's address may have, so that the node
// cannot have chosen it at will. Local addresses may have any (BEP 42).
func (n Node) Verified() bool {
	ip := n.At.Addr()
	return IsLocal(ip) || ip.Is4() && Prefix(ip.As4(), n.ID[IDBytes-1]) == binary.BigEndian.Uint32(n.ID[:])>>(32-BoundBits)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Prefix is the first BoundBits of the ids at an address that end with this byte.
func Prefix(ip [4]byte, last byte) uint32 {
	masked := []byte{ip[0]&0x03 | last<<5, ip[1] & 0x0f, ip[2] & 0x3f, ip[3]}
	return crc32.Checksum(masked, castagnoli) >> (32 - BoundBits)
}

// ReadNodes reads the first nodes of a list, and leaves out those that nobody can ask.
func ReadNodes(raw string, most int) (nodes []Node) {
	for ; len(raw) >= NodeBytes && len(nodes) < most; raw = raw[NodeBytes:] {
		if at, ok := ReadAddress(raw[IDBytes:NodeBytes]); ok {
			nodes = append(nodes, Node{ID([]byte(raw[:IDBytes])), at})
		}
	}
	return nodes
}

// PutNodes writes a list of nodes.
func PutNodes(nodes []Node) string {
	var out []byte
	for _, n := range nodes {
		out = append(append(out, n.ID[:]...), PutAddress(n.At)...)
	}
	return string(out)
}

// ReadAddress reads four bytes of IPv4 and two of port.
func ReadAddress(text string) (at netip.AddrPort, ok bool) {
	if len(text) != addressBytes {
		return at, false
	}
	raw := []byte(text)
	at = netip.AddrPortFrom(netip.AddrFrom4([4]byte(raw[:4])), binary.BigEndian.Uint16(raw[4:]))
	return at, at.Port() != 0 && (at.Addr().IsGlobalUnicast() || at.Addr().IsLoopback())
}

// PutAddress writes an address of IPv4.
func PutAddress(at netip.AddrPort) string {
	ip := at.Addr().As4()
	return string(binary.BigEndian.AppendUint16(ip[:], at.Port()))
}

// Record is a value that its key has signed. A higher Seq replaces a lower one.
type Record struct {
	Value []byte
	Seq   int64
}

// Signed is what the signature covers.
func (r Record) Signed() []byte {
	return Encode(fmt.Appendf(nil, "3:seqi%de1:v", r.Seq), string(r.Value))
}

// ReadRecord takes the record out of a message if its signature is good.
func ReadRecord(key ed25519.PublicKey, d Dict) (r Record, ok bool) {
	value, isText := d["v"].(string)
	seq, isNumber := d["seq"].(int64)
	signature, isSigned := d["sig"].(string)
	r = Record{[]byte(value), seq}
	return r, isText && isNumber && isSigned && ed25519.Verify(key, r.Signed(), []byte(signature))
}
