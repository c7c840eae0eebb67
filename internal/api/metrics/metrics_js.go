package metrics

import (
	"net/http"

	"github.com/demes-chat/demes/internal/node"
)

// Handle registers nothing: no collector can reach a node in a browser, and the libraries are large.
func Handle(*http.ServeMux, func() *node.Node) {}
