package devices

import (
	"context"
	"crypto/rand"
	"log/slog"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// deviceLinkTTL is how long a device link is valid. It is short because the user is at both devices.
	deviceLinkTTL = 10 * time.Minute
	// mailLinkTTL replaces it if the user says that the devices are not online together.
	mailLinkTTL = 24 * time.Hour
	// codeDeclined is the code of the refusal for a device whose link has ended while it waited for the confirmation.
	codeDeclined = "declined"
)

// LinkerConfig holds the dependencies of a Linker.
type LinkerConfig struct {
	Account
	IsBrowser bool
	// Addresses returns where a new device can dial this one. It may take some seconds.
	Addresses func(context.Context) []string
	// Chats returns what a new device needs to join the user's chats.
	Chats func(context.Context) []profile.Return
	// Relays returns the relays at which a new device can leave its request; none if this device uses no mailbox.
	Relays  func() []string
	Mail    Mail
	Values  profile.Values
	Publish func(demes.LiveEvent)
	Now     func() demes.Now
	Log     *slog.Logger
}

// Linker adds new devices to this account (spec/members.md#devices). It runs on the existing device, which creates
// the device link (a single-use pairing link); the new device uses Request.
type Linker struct {
	cfg     LinkerConfig
	serving sync.WaitGroup

	mu       sync.Mutex
	current  *deviceLink // the most recent link; nil if there is none
	declined *deviceLink // the last link that ended while its device waited; nil if there is none
	closed   bool
}

// deviceLink is an issued device link and the device that claimed it: the first to prove possession.
type deviceLink struct {
	link      *wire.DeviceLink
	requester demes.DeviceID // zero until the link is claimed
	label     string
	code      string        // which the user compares on both devices
	lasting   bool          // it is valid for mailLinkTTL, and is persisted
	changed   chan struct{} // holds a token when the response to a request by mail may have changed
	address   string
	confirmed chan struct{} // closed when the user confirms the requester
	welcomed  bool          // the requester has been sent its certificate, or a relay has that

	stopServing context.CancelFunc // stops reading the link's box; nil if that has not begun
}

// NewLinker returns a Linker, which adds new devices to this account. It has not issued a pairing link yet.
func NewLinker(cfg LinkerConfig) *Linker { return &Linker{cfg: cfg} }

// NewLink creates a single-use pairing link (a URL) that lets a new device join this account. It replaces any
// earlier link.
func (l *Linker) NewLink(ctx context.Context) (link string, expires time.Time, err error) {
	return l.newLink(ctx, linkOptions{})
}

// NewLastingLink is like NewLink, for two devices that are not online together. The link is valid for mailLinkTTL,
// and outlasts a restart.
func (l *Linker) NewLastingLink(ctx context.Context) (link string, expires time.Time, err error) {
	return l.newLink(ctx, linkOptions{lasting: true})
}

// NewMoveLink returns a link that says that it begins a move. It is a lasting one if this device uses a mailbox.
func (l *Linker) NewMoveLink(ctx context.Context) (link string, expires time.Time, err error) {
	return l.newLink(ctx, linkOptions{lasting: l.CanMail(), move: true})
}

type linkOptions struct{ lasting, move bool }

func (l *Linker) newLink(ctx context.Context, options linkOptions) (link string, expires time.Time, err error) {
	if l.cfg.isRevoked(l.cfg.Me.Device) {
		return "", time.Time{}, session.RevokedProblem()
	}
	if !l.cfg.Me.HasWords() {
		return "", time.Time{}, demes.Problem(demes.CodeNoWords, "This device cannot add another",
			"Another device added it to the account. Use the one that has the account's words.")
	}
	ttl, relays := deviceLinkTTL, l.relays()
	if options.lasting && len(relays) == 0 {
		return "", time.Time{}, demes.Problem(demes.CodeWrongPhase, "This device uses no mailbox", "Turn on the mailbox of a chat first, or use a link while both devices are online.")
	}
	if options.lasting {
		ttl = mailLinkTTL
	}
	addresses := l.cfg.Addresses(ctx)
	if l.cfg.IsBrowser && len(addresses)+len(relays) == 0 { // an installed device can still be found in its network
		return "", time.Time{}, demes.Problem(demes.CodeWrongPhase, "None of your chats has a server", "Save a backup file instead.")
	}
	secret := make([]byte, 16)
	_, _ = rand.Read(secret) // never fails
	expires = time.UnixMilli(l.cfg.Now().Wall).Add(ttl)
	made := &wire.DeviceLink{
		Account: l.cfg.Me.Account[:], Secret: secret, NotAfterMs: expires.UnixMilli(), Move: options.move,
		Contacts: []*wire.Contact{{Device: l.cfg.Me.Device[:], Addresses: addresses, Relays: relays}},
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	d := newDeviceLink(made, options.lasting)
	if err := l.replaceStored(d); err != nil {
		return "", time.Time{}, err
	}
	l.endCurrent()
	l.current = d
	l.serveByMail(d)
	return wire.PutDeviceLink(made), expires.UTC(), nil
}

// EndMoveLink ends the link of a move, unless the user has confirmed its device.
func (l *Linker) EndMoveLink() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.activeLink()
	if d == nil || !d.link.GetMove() || d.isConfirmed() {
		return nil
	}
	if err := l.deleteStored(); err != nil {
		return err
	}
	l.endCurrent()
	return nil
}

// endCurrent ends the current link. If a device waits on it, its box is read on until that device has been told. l.mu
// must be held.
func (l *Linker) endCurrent() {
	d := l.current
	l.current = nil
	if !d.awaitsConfirmation() {
		d.stopMail()
		return
	}
	l.declined.stopMail()
	l.declined = d
	d.changed <- struct{}{} // Confirm has not sent, so there is room
}

// refusal returns the response to a device that the current link does not serve. l.mu must be held.
func (l *Linker) refusal(from demes.DeviceID, request *wire.DeviceAsk) *wire.JoinAnswer {
	d := l.declined
	if d != nil && d.requester == from && wire.IsProof(d.link, from, request.GetProof()) {
		return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: codeDeclined}
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused)}
}

func newDeviceLink(link *wire.DeviceLink, lasting bool) *deviceLink {
	return &deviceLink{link: link, lasting: lasting, confirmed: make(chan struct{}), changed: make(chan struct{}, 1)}
}

// activeLink returns the pairing link that a new device can currently use to join this account. It returns nil if
// there is none, it has expired, or this device is revoked. l.mu must be held.
func (l *Linker) activeLink() *deviceLink {
	if l.current != nil && (l.cfg.Now().Wall > l.current.link.GetNotAfterMs() || l.cfg.isRevoked(l.cfg.Me.Device)) {
		l.current.stopMail()
		l.current = nil
	}
	return l.current
}

// Pending returns the new device that is waiting for the user's confirmation, or nil if there is none.
func (l *Linker) Pending() *demes.PendingDevice {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.activeLink(); d.awaitsConfirmation() {
		return d.view()
	}
	return nil
}

// AwaitsConfirmedDevice reports whether a device pairing is half done: the user has approved the new device, but
// the device has not fetched its certificate yet. It may have gone offline.
func (l *Linker) AwaitsConfirmedDevice() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.activeLink()
	return d != nil && d.isConfirmed() && !d.welcomed
}

// Confirmed returns the hash of the active link's secret and its device, if the user has confirmed one.
func (l *Linker) Confirmed() (link demes.Hash, device demes.DeviceID, isConfirmed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.activeLink()
	if d == nil || !d.isConfirmed() {
		return link, device, false
	}
	return demes.Sum(d.link.GetSecret()), d.requester, true
}

// ConfirmedCode returns the code of the device that the user has confirmed for the active link, or "".
func (l *Linker) ConfirmedCode() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.activeLink(); d != nil && d.isConfirmed() {
		return d.code
	}
	return ""
}

func (d *deviceLink) isConfirmed() bool {
	select {
	case <-d.confirmed:
		return true
	default:
		return false
	}
}

// awaitsConfirmation reports whether a device has claimed the link, and the user has not confirmed it. d may be nil.
func (d *deviceLink) awaitsConfirmation() bool {
	return d != nil && !d.requester.IsZero() && !d.isConfirmed()
}

func (d *deviceLink) view() *demes.PendingDevice {
	return &demes.PendingDevice{Device: d.requester.String(), Label: d.label, Address: d.address, Code: d.code, Move: d.link.GetMove()}
}

// Confirm approves the new device that is waiting to join this account, if it shows the given pairing code.
// The new device receives its certificate at its next request.
func (l *Linker) Confirm(code string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.activeLink()
	if d == nil || d.requester.IsZero() {
		return demes.Problem(demes.CodeUnknownDevice, "No device waits to be confirmed", "Make a link, and use it on the new device.")
	}
	if code != d.code {
		return demes.Problem(demes.CodeRefused, "No new device shows this code", "Make a link, and use it on the new device.")
	}
	if d.isConfirmed() {
		return nil
	}
	if err := l.store(d, true); err != nil {
		return err
	}
	close(d.confirmed)
	d.changed <- struct{}{} // the only send while the link is current, so there is room
	return nil
}

// HandleRequest responds to a new device's request to join this account. The response is WAITING until the user
// confirms the device, then WELCOME. The call may block for up to maxWait for that confirmation.
func (l *Linker) HandleRequest(ctx context.Context, maxWait time.Duration, from demes.DeviceID, address string, request *wire.DeviceAsk) *wire.JoinAnswer {
	answer := l.respond(ctx, maxWait, from, address, request)
	l.recordSent(answer)
	return answer
}

// recordSent records that a response has left this device. Only a welcome of the current requester counts.
func (l *Linker) recordSent(answer *wire.JoinAnswer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d, to := l.current, answer.GetAdded().GetCert().GetDevice()
	if d != nil && to != nil && d.requester == wire.Device(to) {
		d.welcomed = true
		l.storeOrLog(d)
	}
}

// claim reserves the link for a device that has proved to have it. It reports false if no code can be made for that
// device's key. l.mu must be held.
func (l *Linker) claim(d *deviceLink, from demes.DeviceID, address string, request *wire.DeviceAsk) bool {
	code := wire.DeviceCode(d.link, from)
	if request.GetPrivateCode() {
		var err error
		code, err = wire.PrivateDeviceCode(d.link, from, l.cfg.Me.Key, from)
		if err != nil {
			return false
		}
	}
	d.requester, d.address, d.label, d.code = from, address, "a device", code
	if wire.ValidName(request.GetLabel()) {
		d.label = request.GetLabel()
	}
	l.storeOrLog(d)
	return true
}

// respond returns the response to a new device's request, as HandleRequest describes it.
func (l *Linker) respond(ctx context.Context, maxWait time.Duration, from demes.DeviceID, address string, request *wire.DeviceAsk) *wire.JoinAnswer {
	l.mu.Lock()
	d := l.activeLink()
	// Serve only the first device to prove that it has the pairing link. Others are refused and learn nothing.
	hasProof := d != nil && wire.IsProof(d.link, from, request.GetProof())
	first := hasProof && d.requester.IsZero() && l.claim(d, from, address, request)
	if !hasProof || d.requester != from {
		defer l.mu.Unlock()
		return l.refusal(from, request)
	}
	if d.isConfirmed() { // only a new request proves that the device is still online
		l.mu.Unlock()
		return l.welcome(ctx, from, request.GetLabel())
	}
	view := d.view()
	l.mu.Unlock()
	if first {
		l.cfg.Publish(demes.LiveEvent{Type: "device", Detail: view})
	}
	if maxWait > 0 && !first { // the first response is immediate, so that the requester can show the code
		timeout := time.NewTimer(maxWait)
		defer timeout.Stop()
		select {
		case <-d.confirmed:
		case <-timeout.C:
		case <-ctx.Done():
		}
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
}

// welcome admits a new device to this account: it signs the device's certificate and stores label as the device's
// name. It returns the WELCOME response, which carries the certificate and the account's document.
func (l *Linker) welcome(ctx context.Context, device demes.DeviceID, label string) *wire.JoinAnswer {
	added := &wire.DeviceAdded{Cert: l.cfg.Me.Certify(device, l.cfg.Now())}
	if wire.ValidName(label) {
		if err := l.cfg.Names.Set(added.GetCert(), label, l.cfg.Now()); err != nil {
			l.cfg.Log.Warn("a new device has no name", "err", err)
		}
	}
	var err error
	if added.Account, err = l.cfg.Me.ExportForDevice(l.cfg.Chats(ctx)); err != nil {
		l.cfg.Log.Warn("a new device waits, because the account cannot be read", "err", err)
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Added: added}
}
