package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// Backup reads a backup while the node makes it. passphrases is the request. The caller closes it, and posts
// to /backup/saved once it has saved the backup.
func (c *Client) Backup(ctx context.Context, passphrases map[string]string) (io.ReadCloser, error) {
	body, err := json.Marshal(passphrases)
	if err != nil {
		return nil, fmt.Errorf("write a request: %w", err)
	}
	response, err := c.stream(ctx, http.MethodPost, "/backup?unconfirmed=true", http.Header{"Content-Type": {"application/json"}}, bytes.NewReader(body), int64(len(body)))
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}
