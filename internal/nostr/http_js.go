package nostr

import "github.com/demes-chat/demes/internal/platform/webclient"

// newHTTPClient returns a client that uses the browser's fetch.
func newHTTPClient(Config) *webclient.Client { return &webclient.Client{} }
