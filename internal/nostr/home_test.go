//go:build !js

package nostr

import (
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/demes-chat/demes"
)

func TestAServerAtHomeNeedsACertificateAndAProof(t *testing.T) {
	for name, one := range map[string]struct {
		keeper           string
		isTrusted        bool
		proofs, requests int32
	}{
		"the chat's server": {"kim", true, 1, 1},
		"another keeper":    {"eve", true, 1, 0},
		"no certificate":    {"kim", false, 0, 0},
		"another relay":     {"", true, 0, 0},
	} {
		var proofs, requests atomic.Int32
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.URL.Path, demes.ServerProofPath) {
				requests.Add(1)
				return
			}
			proofs.Add(1)
			_, _ = io.WriteString(w, "kim"+path.Base(r.URL.Path))
		}))
		client := newHTTPClient(Config{VerifierFor: func(string) ProofVerifier {
			if one.keeper == "" {
				return nil
			}
			return func(_, nonce string, proof []byte) bool { return string(proof) == one.keeper+nonce }
		}})
		roots := x509.NewCertPool()
		if one.isTrusted {
			roots.AddCert(server.Certificate())
		}
		client.Transport.(*homeTransport).roots = roots
		response, err := client.Get(server.URL + demes.ServerMailPath + "tag")
		if err == nil {
			_ = response.Body.Close()
		}
		server.Close()
		if proofs.Load() != one.proofs || requests.Load() != one.requests {
			t.Errorf("%s: got %d proofs and %d requests (%v), want %+v", name, proofs.Load(), requests.Load(), err, one)
		}
	}
}
