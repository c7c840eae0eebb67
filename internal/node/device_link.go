package node

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// deviceLinkFor is how long a device link works: the user sits at both devices.
	deviceLinkFor = 10 * time.Minute
	// maxSentMarks bounds what a new device is told of verified people: the account's chats
	// have to fit into the same answer.
	maxSentMarks = 1 << 20
)

// deviceLinks adds devices to this account (docs/protocol.md#devices). This is the side of
// the device that makes the link; the new device's is Enrol.
type deviceLinks struct {
	*chats

	mu      sync.Mutex
	current *deviceLink // the last one that was made; nil: none
}

// deviceLink is a link and the device that uses it: the first that proves to have it.
type deviceLink struct {
	link      *wire.DeviceLink
	asker     demes.DeviceID // zero: nobody yet
	label     string
	address   string
	confirmed chan struct{} // closed when the user confirms the asker
}

// AddDevice makes a link with which one new device can join this account.
func (l *deviceLinks) AddDevice(ctx context.Context) (link string, expires time.Time, err error) {
	if l.isRevoked() {
		return "", time.Time{}, session.RevokedProblem()
	}
	if !l.me.HasWords() {
		return "", time.Time{}, demes.Problem(demes.CodeNoWords, "This device cannot add another",
			"Another device added it to the account. Use the one that has the account's words.")
	}
	l.transport.Expect(ctx, nil)
	secret := make([]byte, 16)
	_, _ = rand.Read(secret) // never fails
	expires = time.UnixMilli(l.now().Wall).Add(deviceLinkFor)
	made := &wire.DeviceLink{
		Account: l.me.Account[:], Secret: secret, NotAfterMs: expires.UnixMilli(),
		Contacts: []*wire.Contact{{Device: l.me.Device[:], Addresses: fewAddresses(l.addresses())}},
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current = &deviceLink{link: made, confirmed: make(chan struct{})}
	return wire.PutDeviceLink(made), expires.UTC(), nil
}

// valid returns the link that works now; nil if there is none. l.mu is held.
func (l *deviceLinks) valid() *deviceLink {
	if l.current != nil && (l.now().Wall > l.current.link.GetNotAfterMs() || l.isRevoked()) {
		l.current = nil
	}
	return l.current
}

// pending returns the device that waits for the user; nil if there is none.
func (l *deviceLinks) pending() *demes.PendingDevice {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.valid(); d != nil && !d.asker.IsZero() && !d.isConfirmed() {
		return d.view()
	}
	return nil
}

func (d *deviceLink) isConfirmed() bool {
	select {
	case <-d.confirmed:
		return true
	default:
		return false
	}
}

func (d *deviceLink) view() *demes.PendingDevice {
	return &demes.PendingDevice{Device: d.asker.String(), Label: d.label, Address: d.address, Code: wire.DeviceCode(d.link, d.asker)}
}

// ConfirmDevice adds the waiting device to the account: the user has seen the same code on
// both.
func (l *deviceLinks) ConfirmDevice(context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.valid()
	if d == nil || d.asker.IsZero() {
		return demes.Problem(demes.CodeUnknownDevice, "No device waits to be confirmed", "Make a link with demes device add, and use it on the new device.")
	}
	if !d.isConfirmed() {
		close(d.confirmed)
	}
	return nil
}

// answer answers a device that wants to join the account. A device that does not prove to
// have the link, or comes second, learns nothing. hold says that there is room to wait for
// the user.
func (l *deviceLinks) answer(ctx context.Context, hold bool, from demes.DeviceID, address string, question *wire.DeviceAsk) []byte {
	l.mu.Lock()
	d := l.valid()
	if d == nil || !d.asker.IsZero() && d.asker != from || !wire.IsProof(d.link, from, question.GetProof()) {
		l.mu.Unlock()
		return refused(demes.CodeRefused)
	}
	first := d.asker.IsZero()
	if first {
		d.asker, d.address, d.label = from, address, "a device"
		if wire.ValidName(question.GetLabel()) {
			d.label = question.GetLabel()
		}
	}
	view := d.view()
	l.mu.Unlock()
	if first {
		l.hub.Publish(demes.LiveEvent{Type: "device", Detail: view})
	}
	if hold && !first { // the first answer is immediate: then the asker shows the code
		patience := time.NewTimer(holdFor)
		defer patience.Stop()
		select {
		case <-d.confirmed:
		case <-patience.C:
		case <-ctx.Done():
		}
	}
	if d.isConfirmed() {
		return l.welcome(ctx, from, question.GetLabel())
	}
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
}

// welcome certifies a device, keeps its name, and tells it the account's chats.
func (l *deviceLinks) welcome(ctx context.Context, device demes.DeviceID, label string) []byte {
	added := &wire.DeviceAdded{Cert: l.me.Certify(device, l.now()), Name: l.me.Name(), Verified: l.verified.Encode(maxSentMarks), Consent: l.consent.Encode()}
	if wire.ValidName(label) {
		if err := l.deviceNames.Set(added.GetCert(), label, l.now()); err != nil {
			l.log.Warn("a new device has no name", "err", err)
		}
	}
	for _, r := range l.runners() {
		if one, err := r.forOwnDevice(ctx, maxLinkContacts); err == nil && one != nil {
			added.Chats = append(added.Chats, one)
		}
	}
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Added: added})
}
