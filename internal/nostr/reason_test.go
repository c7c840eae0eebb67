package nostr

import (
	"errors"
	"net"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/publicnet"
)

func TestAFaultWithItsOwnAdviceHasAReason(t *testing.T) {
	stateAfter := func(err error) RelayState { return (&relay{fault: classifyError(err)}).state() }
	for _, c := range []struct {
		state RelayState
		want  demes.RelayReason
	}{
		{stateAfter(publicnet.ErrProxySpelling), demes.RelayProxyAddress},
		{stateAfter(&net.OpError{Op: "proxyconnect", Err: errors.New("refused")}), demes.RelayProxy},
		{stateAfter(errors.New("refused")), ""},
		{badAddress("ws://a", errLocalServer), demes.RelayLocalServer},
		{badAddress("ws://a", errNoTLS), ""},
	} {
		if c.state.Reason != c.want {
			t.Errorf("%q has the reason %q, want %q", c.state.Detail, c.state.Reason, c.want)
		}
	}
}
