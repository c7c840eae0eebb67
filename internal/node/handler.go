package node

import (
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls"
	"github.com/demes-chat/demes/internal/node/accountsync"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

// handler receives the transport's callbacks. It routes connections, heartbeats and round trips to the link table,
// frames to the chats, and join requests to the joinServer.
type handler struct {
	*links.Table
	*joinServer
	calls         *calls.Calls
	drive         *replicate.Drive // may be nil
	deviceUpdates *devices.Syncer
	accountSync   *accountsync.Syncer
	mover         *move.Mover
	serverChecker *servers.Checker
	rounds        *rounds.Rounds
	log           *slog.Logger
}

func (n *Node) newHandler() handler {
	joins := &joinServer{
		chats: n.chats, linker: n.linker, service: n.Service, door: n.door, invitee: n.invitee, ownChats: n.ownChats, vacancies: n.vacancies,
		now: n.now, limiters: map[string]*rate.Limiter{},
	}
	return handler{
		Table: n.links, joinServer: joins, calls: n.calls, drive: n.drive, deviceUpdates: n.deviceUpdates, accountSync: n.document.Syncer(),
		mover: n.mover, serverChecker: n.serverChecker, rounds: n.rounds, log: n.log,
	}
}

// Packet passes a peer's packet to the component that runs voice and video calls.
func (h handler) Packet(from demes.DeviceID, packet []byte) { h.calls.Packet(from, packet) }

// Connected records a new connection to a device. It then wakes the file replicator, and the syncers of
// revocations and of the account.
func (h handler) Connected(device demes.DeviceID, addresses []string) {
	h.Table.Connected(device, addresses)
	h.deviceUpdates.Connected(device)
	h.accountSync.Connected(device)
	if h.drive != nil {
		h.drive.Connected(device)
	}
}

// Frame decodes a peer's frame and queues it for its chat. It drops the frame if it is malformed, the chat is
// unknown or the queue is full. A frame that concerns an account belongs to no chat. Revocations are
// applied immediately.
func (h handler) Frame(from demes.DeviceID, raw []byte) {
	f, at := &wire.Frame{}, time.Now()
	if err := wire.Unmarshal(raw, f); err != nil {
		h.log.Debug("a frame cannot be read", "from", from.Short(), "bytes", len(raw), "err", err)
		return
	}
	if news := f.GetNews(); move.IsForMover(news) {
		if h.mover.Step(from, news) {
			h.rounds.Request()
		}
		return
	}
	if news := f.GetNews(); news != nil {
		h.deviceUpdates.HandleUpdate(from, news)
		return
	}
	if f.GetRecheck() {
		h.serverChecker.Recheck(from)
		return
	}
	if sync := f.GetAccountSync(); sync != nil {
		h.accountSync.Receive(from, sync, len(raw))
		return
	}
	h.chats.Deliver(from, f, len(raw), at)
}

// Delay reports a measured round-trip time, or a lost probe, to the metrics and the connection manager.
func (h handler) Delay(to demes.DeviceID, rttMs float64, lost, relayed bool) {
	h.chats.RecordProbe(rttMs, lost)
	h.Table.Delay(to, rttMs, lost, relayed)
}

// Unreachable updates the member lists of the chats, which show whether a connection to a device has failed.
func (h handler) Unreachable(demes.DeviceID) { h.chats.PublishAllLater() }

// Files serves a file transfer stream that a peer has opened, and closes it.
func (h handler) Files(from demes.DeviceID, stream wire.Stream) {
	if h.drive == nil {
		_ = stream.Close()
		return
	}
	h.chats.AwaitAll() // a chat that does not run yet knows no peers
	h.drive.Serve(from, stream)
}
