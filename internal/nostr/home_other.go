//go:build !js

package nostr

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/platform/publicnet"
)

// homeDialTimeout is short, because the name may also have a public address.
const homeDialTimeout = 3 * time.Second

var errNoProof = outage("The server has a private address, and has not proved that it is this chat's. It may need an update.")

// homeTransport reaches a chat's own server in this machine's network (spec/server.md#at-home). All other requests go
// to the public transport.
type homeTransport struct {
	base        *http.Transport
	public      http.RoundTripper
	proxy       publicnet.Proxy
	verifierFor func(relay string) ProofVerifier
	roots       *x509.CertPool // nil: the system's
}

// RoundTrip implements http.RoundTripper for requests without a body. It tries the addresses at home first, because
// many routers drop connections from inside to their public address.
func (t *homeTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	verify, isProof := r.Context().Value(verifierKey{}).(ProofVerifier)
	if !isProof {
		verify = t.verifierFor("ws" + strings.TrimPrefix(r.URL.String(), "http"))
	}
	if verify == nil || r.URL.Scheme != "https" || !t.proxy.IsDirect(r.URL) {
		return t.public.RoundTrip(r)
	}
	home := t.base.Clone()
	home.DialTLSContext = func(_ context.Context, _, address string) (net.Conn, error) { return t.dial(r, address, verify) }
	response, homeErr := home.RoundTrip(r)
	if homeErr == nil {
		return response, nil
	}
	response, err := t.public.RoundTrip(r)
	if errors.Is(err, publicnet.ErrNotAllowed) {
		return nil, homeErr
	}
	return response, err
}

// dial returns a connection on which the server has shown a valid certificate and a proof.
func (t *homeTransport) dial(r *http.Request, address string, verify ProofVerifier) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(r.Context(), homeDialTimeout)
	defer cancel()
	plain, err := publicnet.Dialer{HomeOnly: true}.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = plain.Close() }) // also after an error
	conn := tls.Client(plain, &tls.Config{ServerName: r.URL.Hostname(), RootCAs: t.roots})
	if err := conn.Handshake(); err != nil {
		return nil, err
	}
	err = prove(ctx, "https://"+r.URL.Host, verify, func(request *http.Request) (*http.Response, error) { return exchange(conn, request) })
	if errors.Is(err, errOtherServer) {
		return nil, errNoProof
	}
	if err != nil {
		return nil, err
	}
	stop()
	return conn, nil
}

// exchange sends a request, and leaves conn open for the next.
func exchange(conn net.Conn, request *http.Request) (*http.Response, error) {
	if err := request.Write(conn); err != nil {
		return nil, err
	}
	return http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxInfo)), request)
}
