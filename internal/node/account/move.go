package account

import (
	"context"
	"net/url"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

var errServerCannotMove = demes.Problem(demes.CodeNotAllowed, "A server cannot move this way", "Stop it, and copy its data folder to the new computer.")

// BeginMove returns a device link whose device, once the user has confirmed it, also gets the 24 words and this
// device's only votes. If there is a browser app, the link is an address of that.
func (l *DeviceList) BeginMove(ctx context.Context) (link string, expires time.Time, err error) {
	if l.cfg.IsKeeper {
		return "", time.Time{}, errServerCannotMove
	}
	link, expires, err = l.cfg.Linker.NewMoveLink(ctx)
	if err != nil {
		return "", time.Time{}, err
	}
	made, err := wire.GetDeviceLink(link)
	if err == nil {
		err = l.cfg.Mover.Begin(demes.Sum(made.GetSecret()))
	}
	if app := l.webAppForMove(); app != "" && l.cfg.Linker.CanMail() { // a browser asks only by mail
		link = app + "#move=" + url.QueryEscape(link)
	}
	return link, expires, err
}

// webAppForMove returns this device's address of the browser app, or else that of a home chat. Whoever controls it gets
// the words, so the address of any other chat does not count.
func (l *DeviceList) webAppForMove() string {
	if own := l.cfg.WebApp(); own != "" {
		return own
	}
	home := l.cfg.ServerRequests.Home()
	isAgreed := home != nil && home.Use != nil && *home.Use
	if isAgreed && home.ServesApp {
		return home.Origin + "/"
	}
	return ""
}

// FinishSwitch has the new device revoke this one. It returns before that is done.
func (l *DeviceList) FinishMove() error {
	defer l.cfg.Rounds.Request()
	return l.cfg.Mover.Finish()
}

// CancelSwitch ends a move. A device that waits for the confirmation is declined. One that was added stays, with what it
// has got.
func (l *DeviceList) CancelMove() error {
	if err := l.cfg.Linker.EndMoveLink(); err != nil {
		return err
	}
	return l.cfg.Mover.Cancel()
}
