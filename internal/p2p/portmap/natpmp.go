package portmap

import (
	"context"
	"encoding/binary"
	"net/netip"
	"time"

	"github.com/demes-chat/demes"
)

// The messages of NAT-PMP (RFC 6886, 3.2 and 3.3).
const (
	pmpAddress = 0
	pmpMapUDP  = 1
	pmpMapTCP  = 2

	// pmpAgain is the first wait for an answer (3.1).
	pmpAgain = 250 * time.Millisecond
)

// pmpProblems has the results that say more than "no" (3.5).
var pmpProblems = map[uint16]demes.RouterProblem{3: demes.RouterOffline, 4: demes.RouterFull}

// pmpGateway speaks NAT-PMP.
type pmpGateway struct {
	route
	port  uint16
	epoch epoch
}

func (g *pmpGateway) String() string { return "NAT-PMP at " + g.router.String() }

func (g *pmpGateway) search(ctx context.Context, found func(gateway)) {
	if _, err := g.address(ctx); !silent(err) {
		found(g)
	}
}

func (g *pmpGateway) open(ctx context.Context, want mapping) (mapping, error) {
	at, err := g.address(ctx)
	if err != nil {
		return want, err
	}
	answer, err := g.ask(ctx, pmpRequest(want, want.wish(), leaseSeconds), want.inside)
	if err != nil {
		return want, err
	}
	want.resets = g.epoch.count()
	return want.granted(at, answer.outside, answer.seconds)
}

func (g *pmpGateway) check(ctx context.Context, held mapping) error {
	at, err := g.address(ctx)
	if err == nil && (at != held.outside.Addr() || g.epoch.count() != held.resets) {
		return errChanged
	}
	return err
}

func (g *pmpGateway) shut(ctx context.Context, held mapping) {
	_, _ = g.ask(ctx, pmpRequest(held, 0, 0), held.inside)
}

func (g *pmpGateway) listen(heard func()) func() { return g.epoch.listen(g.route, heard) }

func (g *pmpGateway) address(ctx context.Context) (netip.Addr, error) {
	answer, err := g.ask(ctx, []byte{0, pmpAddress}, 0)
	if err != nil {
		return answer.address, err
	}
	return answer.address, checkOutside(answer.address)
}

func (g *pmpGateway) ask(ctx context.Context, request []byte, inside uint16) (answer pmpAnswer, err error) {
	err = g.exchange(ctx, g.port, request, pmpAgain, func(packet []byte) (ok bool) {
		answer, ok = readPMP(packet)
		return ok && answer.opcode == request[1] && (answer.result != 0 || answer.inside == inside)
	})
	if err != nil {
		return answer, err
	}
	if answer.result == 0 {
		g.epoch.see(answer.epoch, time.Now())
		return answer, nil
	}
	problem, known := pmpProblems[answer.result]
	if !known {
		problem = demes.RouterRefuses
	}
	return answer, refuse(problem, "result %d", answer.result)
}

func pmpRequest(m mapping, outside uint16, seconds uint32) []byte {
	packet := []byte{0, pmpMapUDP, 0, 0}
	if m.protocol == tcp {
		packet[1] = pmpMapTCP
	}
	packet = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(packet, m.inside), outside)
	return binary.BigEndian.AppendUint32(packet, seconds)
}

// pmpAnswer is a response to either kind of request.
type pmpAnswer struct {
	opcode byte
	result uint16
	epoch  uint32

	address netip.Addr

	inside, outside uint16
	seconds         uint32
}

// readPMP reads a response. An error may end after its result.
func readPMP(packet []byte) (a pmpAnswer, ok bool) {
	if len(packet) < 4 || packet[0] != 0 || packet[1]&answerBit == 0 {
		return a, false
	}
	a = pmpAnswer{opcode: packet[1] &^ answerBit, result: binary.BigEndian.Uint16(packet[2:])}
	switch {
	case a.result != 0:
		return a, true
	case a.opcode == pmpAddress && len(packet) >= 12:
		a.address = netip.AddrFrom4([4]byte(packet[8:]))
	case a.opcode != pmpAddress && len(packet) >= 16:
		a.inside, a.outside, a.seconds = binary.BigEndian.Uint16(packet[8:]), binary.BigEndian.Uint16(packet[10:]), binary.BigEndian.Uint32(packet[12:])
	default:
		return a, false
	}
	a.epoch = binary.BigEndian.Uint32(packet[4:])
	return a, true
}
