package floor

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"

	"github.com/quic-go/quic-go"
)

// connect gives each pair of nodes one stream. The later node dials.
func (n *node) connect() error {
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{SerialNumber: big.NewInt(1)}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		return err
	}
	config := &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		NextProtos:   []string{"floor"}, InsecureSkipVerify: true, // all three are on this machine, and say nothing
	}
	peers, err := quic.ListenAddr("127.0.0.1:0", config, nil)
	if err != nil {
		return err
	}
	calls, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	go func() { n.failed <- http.Serve(calls, n) }()
	fmt.Println(peers.Addr(), calls.Addr())
	var addresses [Nodes]string
	if _, err := fmt.Scanln(&addresses[Host], &addresses[Author], &addresses[Other]); err != nil {
		return err
	}
	for role, address := range addresses {
		switch {
		case role < n.role:
			err = n.dial(role, address, config)
		case role > n.role:
			err = n.accept(peers)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (n *node) dial(role int, address string, config *tls.Config) error {
	conn, err := quic.DialAddr(context.Background(), address, config, nil)
	if err != nil {
		return err
	}
	stream, err := conn.OpenStream()
	if err != nil {
		return err
	}
	n.use(role, stream)
	_, err = stream.Write([]byte{byte(n.role)})
	return err
}

func (n *node) accept(peers *quic.Listener) error {
	conn, err := peers.Accept(context.Background())
	if err != nil {
		return err
	}
	stream, err := conn.AcceptStream(context.Background())
	if err != nil {
		return err
	}
	var role [1]byte
	if _, err = io.ReadFull(stream, role[:]); err == nil {
		n.use(int(role[0]), stream)
	}
	return err
}

func (n *node) use(role int, stream *quic.Stream) {
	n.streams[role] = stream
	go func() { n.failed <- n.read(stream) }()
}

// send writes a frame after its length. The first byte says its kind.
func (n *node) send(kind byte, data []byte, to ...int) {
	frame := append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...)
	frame[2] = kind
	for _, role := range to {
		_, _ = n.streams[role].Write(frame) // the reader of this stream reports what is wrong
	}
}

func (n *node) read(stream io.Reader) error {
	in := bufio.NewReader(stream)
	for {
		var size [2]byte
		if _, err := io.ReadFull(in, size[:]); err != nil {
			return err
		}
		frame := make([]byte, binary.BigEndian.Uint16(size[:]))
		if _, err := io.ReadFull(in, frame); err != nil {
			return err
		}
		n.inputs <- input{data: frame}
	}
}
