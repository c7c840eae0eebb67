package p2p

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/wire"
)

// retiredJoinProtocol is served only to tell a guest that it has to update.
const retiredJoinProtocol protocol.ID = "/demes/join/1"

// refuseOutdatedGuest returns the response to a request of retiredJoinProtocol, or nil for none. Only a guest is
// refused. Any other sender would take a refusal as final, whereas it retries a request that got no response.
func refuseOutdatedGuest(raw []byte) []byte {
	ask := &wire.JoinAsk{}
	if wire.Unmarshal(raw, ask) != nil {
		return nil
	}
	isMember := ask.GetReturns() || ask.GetAdvert() != nil
	if ask.GetRequest() == nil || isMember {
		return nil
	}
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeNeedsUpdate)})
}

// watchProtocols starts a goroutine that reports members with an incompatible protocol version to the Handler. No
// link to such a member can be set up. The versions come from libp2p's identify, which runs on every connection.
func (t *Transport) watchProtocols() error {
	identified, err := t.host.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted))
	if err != nil {
		return fmt.Errorf("watch protocols: %w", err)
	}
	t.spawn(func() {
		defer func() { _ = identified.Close() }()
		for {
			select {
			case <-t.ctx.Done():
				return
			case e := <-identified.Out():
				if done, ok := e.(event.EvtPeerIdentificationCompleted); ok {
					t.reportIncompatible(done)
				}
			}
		}
	})
	return nil
}

// reportIncompatible notifies the Handler if an identified peer supports only older or newer versions of the frame
// protocol.
func (t *Transport) reportIncompatible(done event.EvtPeerIdentificationCompleted) {
	device, err := libhost.DeviceOf(done.Peer)
	if release := incompatibleRelease(done.Protocols); release != "" && err == nil {
		t.handler.Foreign(device, release)
	}
}

// incompatibleRelease classifies a device as too old or too new to connect to, by the protocols that it supports.
// It returns "" if the device is neither.
func incompatibleRelease(spoken []protocol.ID) (release demes.Release) {
	own := framesVersion(framesProtocol)
	for _, id := range spoken {
		switch version := framesVersion(id); {
		case version == own:
			return ""
		case version > own:
			release = demes.ReleaseNewer
		case version > 0 && release == "":
			release = demes.ReleaseOlder
		}
	}
	return release
}

// framesVersion returns the version number in a frame protocol id, or 0 for any other protocol.
func framesVersion(id protocol.ID) int {
	number, is := strings.CutPrefix(string(id), "/demes/frames/")
	version, err := strconv.Atoi(number)
	if !is || err != nil {
		return 0
	}
	return version
}
