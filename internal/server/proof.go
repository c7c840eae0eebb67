package server

import (
	"crypto/ed25519"
	"net/http"

	"github.com/demes-chat/demes/internal/wire"
)

// maxNonce bounds what a stranger can have signed, in bytes.
const maxNonce = 64

// SetKey sets the keeper's device key. Call it before Listen or Serve.
func (s *Server) SetKey(key ed25519.PrivateKey) { s.key = key }

// serveProof signs a nonce with the configured name, never the request's, so that no other host can pass the proof on.
func (s *Server) serveProof(w http.ResponseWriter, r *http.Request) {
	nonce := r.PathValue("nonce")
	if s.key == nil || len(nonce) > maxNonce {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Access-Control-Allow-Origin", "*") // the browser app can be at another origin
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(wire.ServerProof(s.key, s.origin.Hostname(), nonce)) // the client has left
}
