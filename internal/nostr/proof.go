package nostr

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"io"
	"net/http"

	"github.com/demes-chat/demes"
)

var errOtherServer = errors.New("another server answers there")

// A ProofVerifier reports whether a proof is by the keeper of a server (spec/server.md#the-proof).
type ProofVerifier func(host, nonce string, proof []byte) bool

// verifierKey is the context key of the ProofVerifier that admits a request to a private address.
type verifierKey struct{}

// Prove returns an error unless an origin answers with a proof that verify accepts.
func (c *Client) Prove(ctx context.Context, origin string, verify ProofVerifier) error {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, verifierKey{}, verify), dialTimeout)
	defer cancel()
	return prove(ctx, origin, verify, c.http.Do)
}

// prove is Prove with a function that sends the request.
func prove(ctx context.Context, origin string, verify ProofVerifier, send func(*http.Request) (*http.Response, error)) error {
	nonce := rand.Text()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, origin+demes.ServerProofPath+nonce, nil)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", userAgent)
	response, err := send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	proof, err := io.ReadAll(io.LimitReader(response.Body, ed25519.SignatureSize+1))
	if err != nil {
		return err
	}
	if !verify(request.URL.Hostname(), nonce, proof) {
		return errOtherServer
	}
	return nil
}
