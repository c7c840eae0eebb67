package wire

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
)

// Links are copied by people, so they hold addresses in a short form: a byte of flags, the IP
// address unless it is the loopback one, and the port in two bytes.
const (
	packedQUIC     = 1 << iota // the device listens there for QUIC
	packedTCP                  // and for TCP
	packedIP6                  // the IP address has 16 bytes, not 4
	packedLoopback             // it is 127.0.0.1, or ::1
)

// packAddresses returns copies of the contacts with their addresses in the short binary form (places), as far as
// the order of the addresses allows.
func packAddresses(contacts []*Contact) []*Contact {
	out := make([]*Contact, 0, len(contacts))
	for _, c := range contacts {
		short := &Contact{Device: c.GetDevice(), Name: c.GetName(), Keeper: c.GetKeeper(), Relays: c.GetRelays(), Votes: c.GetVotes(), Addresses: c.GetAddresses()}
		short.WakesGuests, short.Account, short.Approval = c.GetWakesGuests(), c.GetAccount(), c.GetApproval()
		for len(short.Addresses) > 0 {
			packed, used := packAddress(short.Addresses)
			if used == 0 {
				break
			}
			short.PackedAddresses, short.Addresses = append(short.PackedAddresses, packed...), short.Addresses[used:]
		}
		out = append(out, short)
	}
	return out
}

// unpackAddresses expands the short binary addresses (places) of the contacts in place. It omits those that cannot
// be read.
func unpackAddresses(contacts []*Contact) {
	for _, c := range contacts {
		c.Addresses, c.PackedAddresses = append(parsePacked(c.GetPackedAddresses()), c.GetAddresses()...), nil
	}
}

// packAddress packs the first address, and the next one if that is the same place over TCP. used
// is how many that are; 0: the first has no short form.
func packAddress(addresses []string) (packed []byte, used int) {
	parts := strings.Split(addresses[0], "/")
	if len(parts) < 5 {
		return nil, 0
	}
	ip, err := netip.ParseAddr(parts[2])
	var port uint16
	if _, err2 := fmt.Sscan(parts[4], &port); err != nil || err2 != nil {
		return nil, 0
	}
	for _, flags := range []byte{packedQUIC | packedTCP, packedQUIC, packedTCP} {
		packed = putPacked(flags, ip, port)
		if same := parsePacked(packed); len(same) <= len(addresses) && strings.Join(same, " ") == strings.Join(addresses[:len(same)], " ") {
			return packed, len(same)
		}
	}
	return nil, 0
}

func putPacked(flags byte, ip netip.Addr, port uint16) []byte {
	if ip.Is6() {
		flags |= packedIP6
	}
	bytes := ip.AsSlice()
	if ip == loopback(ip.Is6()) {
		flags, bytes = flags|packedLoopback, nil
	}
	return binary.BigEndian.AppendUint16(append([]byte{flags}, bytes...), port)
}

func loopback(six bool) netip.Addr {
	if six {
		return netip.IPv6Loopback()
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// parsePacked returns the addresses of places, up to the first that cannot be read.
func parsePacked(raw []byte) (addresses []string) {
	for len(raw) > 0 {
		flags, family, size := raw[0], "ip4", 4
		if flags&packedIP6 != 0 {
			family, size = "ip6", 16
		}
		ip := loopback(flags&packedIP6 != 0)
		if flags&packedLoopback != 0 {
			size = 0
		}
		if len(raw) < 1+size+2 {
			return addresses
		}
		if size > 0 {
			ip, _ = netip.AddrFromSlice(raw[1 : 1+size]) // the size is right
		}
		port := binary.BigEndian.Uint16(raw[1+size:])
		if flags&packedQUIC != 0 {
			addresses = append(addresses, fmt.Sprintf("/%s/%s/udp/%d/quic-v1", family, ip, port))
		}
		if flags&packedTCP != 0 {
			addresses = append(addresses, fmt.Sprintf("/%s/%s/tcp/%d", family, ip, port))
		}
		raw = raw[1+size+2:]
	}
	return addresses
}
