//go:build !js

package nostr

import (
	"context"
	"net/http"

	"github.com/coder/websocket"
)

// errTooBig is returned for a message above maxMessage.
var errTooBig = websocket.ErrMessageTooBig

// socket is a WebSocket for text messages.
type socket struct{ conn *websocket.Conn }

// dialSocket opens a WebSocket. It returns the response to the handshake if there was one, also with an error.
func dialSocket(ctx context.Context, url string, client *http.Client) (*socket, *http.Response, error) {
	options := &websocket.DialOptions{HTTPClient: client, HTTPHeader: http.Header{"User-Agent": {userAgent}}}
	conn, response, err := websocket.Dial(ctx, url, options)
	if err != nil {
		return nil, response, err
	}
	conn.SetReadLimit(maxMessage)
	return &socket{conn}, response, nil
}

func (s *socket) read(ctx context.Context) ([]byte, error) {
	_, data, err := s.conn.Read(ctx)
	return data, err
}

func (s *socket) write(ctx context.Context, data []byte) error {
	return s.conn.Write(ctx, websocket.MessageText, data)
}

func (s *socket) ping(ctx context.Context) error { return s.conn.Ping(ctx) }

func (s *socket) close() { _ = s.conn.CloseNow() } // it may be closed already
