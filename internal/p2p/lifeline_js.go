package p2p

import "context"

// prepareLifeline does nothing: only QUIC links have lifelines.
func (*link) prepareLifeline(context.Context) (dial func(bool)) { return func(bool) {} }
