package turn

import (
	"errors"
	"net"
	"time"

	"github.com/pion/stun/v4"
)

const (
	probeTimeout = 700 * time.Millisecond
	// probeTries allows for lost datagrams.
	probeTries = 3
)

var errForeign = errors.New("another program answers")

// Probe returns nil if a relay of this package answers on a UDP or TCP connection.
func Probe(conn net.Conn) (err error) {
	for range probeTries {
		err = probeOnce(conn)
		if timeout, is := errors.AsType[net.Error](err); !is || !timeout.Timeout() {
			break
		}
	}
	return err
}

// probeOnce requests an allocation without credentials. The refusal names the realm.
func probeOnce(conn net.Conn) error {
	request, err := stun.Build(stun.TransactionID, stun.NewType(stun.MethodAllocate, stun.ClassRequest))
	if err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(probeTimeout)) // the write fails too
	if _, err := conn.Write(request.Raw); err != nil {
		return err
	}
	raw := make([]byte, 1500)
	n, err := conn.Read(raw)
	if err != nil {
		return err
	}
	var response stun.Message
	var named stun.Realm
	if stun.Decode(raw[:n], &response) != nil || named.GetFrom(&response) != nil || named.String() != realm {
		return errForeign
	}
	return nil
}
