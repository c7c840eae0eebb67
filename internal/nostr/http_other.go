//go:build !js

package nostr

import (
	"net/http"

	"github.com/demes-chat/demes/internal/platform/publicnet"
)

// newHTTPClient returns a client that follows no redirect.
func newHTTPClient(cfg Config) *http.Client {
	transport := &http.Transport{
		DisableKeepAlives:      true,
		TLSHandshakeTimeout:    dialTimeout,
		MaxResponseHeaderBytes: maxInfo,
		Protocols:              new(http.Protocols),
	}
	transport.Protocols.SetHTTP1(true) // without that, a clone offers HTTP/2 and cannot speak it
	guarded := cfg.Proxy.Transport(transport, publicnet.Dialer{Private: cfg.Local, LoopbackOnly: cfg.LoopbackOnly})
	if cfg.VerifierFor != nil && !cfg.Local && !cfg.LoopbackOnly {
		guarded = &homeTransport{base: transport, public: guarded, proxy: cfg.Proxy, verifierFor: cfg.VerifierFor}
	}
	if cfg.Dial != nil {
		transport.DialContext, transport.DialTLSContext = cfg.Dial, cfg.Dial
		guarded = transport
	}
	return &http.Client{
		Transport:     guarded,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
