package devices

import (
	"context"
	"encoding/json"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The maker of a device link also reads requests from the link's box (spec/mail.md#linking-by-mail).

// valueLink names the profile value that holds a lasting device link as JSON.
var valueLink = storekey.NewProfile("device link", storekey.OfDevice, storekey.KeptOnRestore)

// linkRecord is the persisted form of a lasting device link.
type linkRecord struct {
	Link      string         `json:"link"`
	Requester demes.DeviceID `json:"requester"`
	Label     string         `json:"label,omitempty"`
	Address   string         `json:"address,omitempty"`
	Code      string         `json:"code,omitempty"`
	Confirmed bool           `json:"confirmed,omitempty"`
	Welcomed  bool           `json:"welcomed,omitempty"`
}

func (l *Linker) relays() []string {
	if l.cfg.Relays == nil {
		return nil
	}
	return l.cfg.Relays()
}

// CanMail reports whether a new device can leave its request at relays.
func (l *Linker) CanMail() bool { return len(l.relays()) > 0 }

// LastingUntil returns the expiry of the lasting link that still waits for its device, or nil if there is none.
func (l *Linker) LastingUntil() *time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.activeLink()
	if d == nil || !d.lasting || d.welcomed {
		return nil
	}
	until := time.UnixMilli(d.link.GetNotAfterMs()).UTC()
	return &until
}

// Start resumes the persisted link, if there is one that is still valid. It deletes any other. isCopy means that the
// profile is an old copy, whose link the user may have replaced since.
func (l *Linker) Start(isCopy bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	raw, err := l.cfg.Values.Value(valueLink)
	if err != nil || len(raw) == 0 {
		return
	}
	if !isCopy {
		l.current = l.parseRecord(raw)
	}
	if d := l.activeLink(); d != nil {
		l.serveByMail(d)
	} else if err := l.cfg.Values.SetValue(valueLink, nil); err != nil {
		l.cfg.Log.Warn("a device link that has ended is still stored", "err", err)
	}
}

// parseRecord decodes a persisted link. It returns nil if the record is corrupt, or another device has made the link.
func (l *Linker) parseRecord(raw []byte) *deviceLink {
	var r linkRecord
	if json.Unmarshal(raw, &r) != nil {
		return nil
	}
	link, err := wire.GetDeviceLink(r.Link)
	if err != nil || wire.Device(link.GetContacts()[0].GetDevice()) != l.cfg.Me.Device {
		return nil
	}
	d := newDeviceLink(link, true)
	d.requester, d.label, d.address, d.code, d.welcomed = r.Requester, r.Label, r.Address, r.Code, r.Welcomed
	if r.Confirmed {
		close(d.confirmed)
	}
	return d
}

// Close stops reading requests from relays, and waits for that.
func (l *Linker) Close() {
	l.mu.Lock()
	l.closed = true
	l.current.stopMail()
	l.declined.stopMail()
	l.mu.Unlock()
	l.serving.Wait()
}

// stopMail stops answering the requests in the link's box. d may be nil.
func (d *deviceLink) stopMail() {
	if d != nil && d.stopServing != nil {
		d.stopServing()
	}
}

// serveByMail answers the requests in the box of d until it expires, or a relay has its device's decline. l.mu must be
// held.
func (l *Linker) serveByMail(d *deviceLink) {
	if l.closed || len(d.link.GetContacts()[0].GetRelays()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(d.link.GetNotAfterMs()-l.cfg.Now().Wall)*time.Millisecond)
	d.stopServing = cancel
	respond := func(from demes.DeviceID, ask *wire.JoinAsk) *wire.JoinAnswer {
		return l.respond(ctx, 0, from, "relay", ask.GetDevice())
	}
	onPosted := func(answer *wire.JoinAnswer) {
		l.recordSent(answer)
		if answer.GetCode() == codeDeclined {
			cancel()
		}
	}
	l.serving.Go(func() { l.cfg.Mail.Serve(ctx, wire.DeviceRoute(d.link), d.changed, respond, onPosted) })
}

// replaceStored persists a new link if it is lasting, and otherwise deletes a lasting one that it replaces. l.mu must
// be held.
func (l *Linker) replaceStored(d *deviceLink) error {
	if !d.lasting {
		return l.deleteStored()
	}
	return l.store(d, false)
}

// deleteStored deletes the record of the current link, if that is lasting. l.mu must be held.
func (l *Linker) deleteStored() error {
	if l.current == nil || !l.current.lasting {
		return nil
	}
	return storageProblem(l.cfg.Values.SetValue(valueLink, nil))
}

// store persists a link if it is lasting, with the given confirmation. l.mu must be held.
func (l *Linker) store(d *deviceLink, confirmed bool) error {
	if !d.lasting {
		return nil
	}
	raw, _ := json.Marshal(linkRecord{ // never fails
		Link: wire.PutDeviceLink(d.link), Requester: d.requester, Label: d.label, Address: d.address, Code: d.code, Confirmed: confirmed, Welcomed: d.welcomed,
	})
	return storageProblem(l.cfg.Values.SetValue(valueLink, raw))
}

// storeOrLog persists a link's progress. After a failure and a restart, that step is repeated. l.mu must be held.
func (l *Linker) storeOrLog(d *deviceLink) {
	if err := l.store(d, d.isConfirmed()); err != nil {
		l.cfg.Log.Warn("the progress of a device link is not stored", "err", err)
	}
}

// storageProblem converts an error of the store, which may be nil, to a user-facing one.
func storageProblem(err error) error {
	if err == nil {
		return nil
	}
	return &demes.Error{Code: demes.CodeStorage, Title: "The device link cannot be stored", Detail: "Check that the disk has room, and try again.", Cause: err}
}
