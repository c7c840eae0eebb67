package node

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/wire"
)

var errServerCannotMove = demes.Problem(demes.CodeNotAllowed, "A server cannot move this way", "Stop it, and copy its data folder to the new computer.")

func (n *Node) openMover() {
	n.mover = move.Open(move.Config{
		Values: n.store, Me: n.me, Node: movingNode{n}, Chats: movingChats{n}, Log: n.log, OnChanged: func() { n.hub.Publish(demes.LiveEvent{Type: eventAccount}) },
		OnActive: n.refreshAllChats,
	})
}

// BeginMove returns a device link whose device, once the user has confirmed it, also gets the 24 words and this
// device's only votes. If there is a browser app, the link is an address of that.
func (n *Node) BeginMove(ctx context.Context) (link string, expires time.Time, err error) {
	if n.keeper {
		return "", time.Time{}, errServerCannotMove
	}
	link, expires, err = n.linker.NewMoveLink(ctx)
	if err != nil {
		return "", time.Time{}, err
	}
	made, err := wire.GetDeviceLink(link)
	if err == nil {
		err = n.mover.Begin(demes.Sum(made.GetSecret()))
	}
	if app := n.webAppForMove(); app != "" && n.linker.CanMail() { // a browser asks only by mail
		link = app + "#move=" + url.QueryEscape(link)
	}
	return link, expires, err
}

// webAppForMove returns this device's address of the browser app, or else that of a home chat. Whoever controls it gets
// the words, so the address of any other chat does not count.
func (n *Node) webAppForMove() string {
	if own := n.WebApp(); own != "" {
		return own
	}
	home := n.serverRequests.Home()
	isAgreed := home != nil && home.Use != nil && *home.Use
	if isAgreed && home.ServesApp {
		return home.Origin + "/"
	}
	return ""
}

// FinishMove has the new device revoke this one. It returns before that is done.
func (n *Node) FinishMove() error {
	defer n.rounds.request()
	return n.mover.Finish()
}

// CancelMove ends a move. A device that waits for the confirmation is declined. One that was added stays, with what it
// has got.
func (n *Node) CancelMove() error {
	if err := n.linker.EndMoveLink(); err != nil {
		return err
	}
	return n.mover.Cancel()
}

// movingNode gives the mover access to the node. It implements move.Node.
type movingNode struct{ *Node }

func (n movingNode) IsRevoked(d demes.DeviceID) bool { return n.revocations.Has(n.me.Account, d) }
func (n movingNode) IsUp(d demes.DeviceID) bool      { return n.links.IsUp(d) }

func (n movingNode) LinkedOwnDevices() []demes.DeviceID {
	return slices.DeleteFunc(n.onlineDevicesOf(n.me.Account), n.IsRevoked)
}

func (n movingNode) Send(to demes.DeviceID, news *wire.AccountNews) {
	n.sendLossy(to, wire.Marshal(&wire.Frame{News: news}))
}
