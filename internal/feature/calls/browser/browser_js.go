package browser

import (
	"context"
	"errors"
	"fmt"

	"github.com/demes-chat/demes/internal/feature/calls/call"
)

// A node that runs in a browser has no UDP port, so its page takes part in calls only by pairs. Its Gateway refuses
// every connection, and the other types exist only so that package calls compiles without pion.

var errNoCalls = fmt.Errorf("calls in the browser app: %w", errors.ErrUnsupported)

// Config is ignored.
type Config struct {
	Port  int
	Hosts []string
}

// Gateway refuses every connection.
type Gateway struct{ Config }

// Source returns an error.
func (*Gateway) Source(context.Context, string, func(*Source, call.Media)) (*Source, error) {
	return nil, errNoCalls
}

// Feed returns an error.
func (*Gateway) Feed(context.Context, string, func()) (*Feed, error) { return nil, errNoCalls }

type (
	// Source is never created.
	Source struct{ connection }
	// Feed is never created.
	Feed struct{ connection }

	connection struct{ Answer string }
)

func (*connection) IsLost() bool            { return true }
func (*connection) Close()                  {}
func (*connection) Closed() <-chan struct{} { return nil }
func (*connection) WantKeyFrame()           {}
func (*connection) SetVideoRate(int)        {}
func (*connection) Play(call.Media)         {}
