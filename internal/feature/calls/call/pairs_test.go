package call

import (
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// withBrowsers gathers a call whose last devices are browsers. The others take pairs.
func withBrowsers(installed, browsers int) *world {
	w := newWorld(1, installed+browsers)
	for _, d := range w.devices[installed:] {
		d.browser = true
	}
	w.gather()
	for _, d := range w.devices[:installed] {
		d.call.SetTakesPairs(true)
	}
	w.run(2_000)
	w.forget()
	return w
}

func (d *device) callerView(of *device) demes.CallerView {
	people := d.view().People
	return people[slices.IndexFunc(people, func(p demes.CallerView) bool { return p.Device == of.id.String() })]
}

func (d *device) signal(to *device, sdp string) (isSent bool) {
	d.input(func() { isSent = d.call.SendSignal(d.w.now, to.call.Session(), demes.CallSignal{Round: "1", SDP: sdp}) })
	return isSent
}

func (d *device) signalOf(from *device) string {
	signal, _ := d.call.Signal(from.call.Session())
	return signal.SDP
}

func TestBrowsersArePairedAndGetNoPackets(t *testing.T) {
	w := withBrowsers(2, 2)
	ann, bo, phone, tablet := w.devices[0], w.devices[1], w.devices[2], w.devices[3]
	ann.shows(demes.PictureCamera)
	w.tap = func(from, to *device, _ []byte) {
		if from.browser || to.browser {
			t.Fatalf("a packet goes from %d to %d", from.id[0], to.id[0])
		}
	}
	w.run(20_000)
	for _, pair := range [][2]*device{{ann, phone}, {phone, ann}, {phone, tablet}} {
		if v := pair[0].callerView(pair[1]); !v.Paired || v.Poor || v.MissesBrowsers {
			t.Errorf("%d sees %+v", pair[0].id[0], v)
		}
	}
	if ann.callerView(bo).Paired || ann.signal(bo, "offer") || len(bo.heard[ann].delays) < 900 {
		t.Error("the installed members do not keep their packets")
	}
	if v := ann.view(); v.Forwarder != nil || v.People[0].Poor {
		t.Errorf("two installed members need no forwarder, and are not cut off: %+v", v)
	}
	if max(ann.fileRates[0], phone.fileRates[0]) > pairFileRate || phone.fileRates[0] == 0 {
		t.Errorf("files flow at %v and %v", ann.fileRates, phone.fileRates)
	}
}

func TestWhoTakesNoPairsIsNamed(t *testing.T) {
	w := withBrowsers(2, 1)
	ann, shell, phone := w.devices[0], w.devices[1], w.devices[2]
	shell.call.SetTakesPairs(false)
	w.run(2_000)
	for _, d := range w.devices {
		if !d.callerView(shell).MissesBrowsers || d.callerView(ann).MissesBrowsers || !d.callerView(phone).Browser {
			t.Errorf("%d sees %+v", d.id[0], d.view().People)
		}
	}
	if phone.callerView(shell).Paired {
		t.Error("the browser waits for a page that does not exist")
	}
}

func TestTheLatestSignalArrivesAfterALostLink(t *testing.T) {
	w := withBrowsers(1, 1)
	ann, phone := w.devices[0], w.devices[1]
	w.sever(ann, phone, true)
	ann.signal(phone, "first")
	ann.signal(phone, "second")
	w.run(3_000)
	w.sever(ann, phone, false)
	w.run(2_000)
	if got := phone.signalOf(ann); got != "second" {
		t.Fatalf("the browser has %q", got)
	}
	said := &wire.CallPresence{}
	ann.call.peerOf(phone.id).addSignals(said)
	if said.GetSignal() != nil {
		t.Error("a signal is repeated after it has arrived")
	}
	phone.join()
	w.run(2_000)
	if got := phone.signalOf(ann); got != "" {
		t.Errorf("a new session gets the signal %q of the one before", got)
	}
}

func TestOnlyTheOtherDeviceItselfCanSignal(t *testing.T) {
	w := withBrowsers(2, 1)
	ann, bo, phone := w.devices[0], w.devices[1], w.devices[2]
	server := w.add(true)
	for _, d := range w.devices {
		d.learn()
	}
	w.run(5_000)
	w.sever(ann, phone, true) // so that a relayed presence would count
	w.run(3_000)
	for _, pair := range [][2]*device{{ann, phone}, {phone, ann}} {
		victim, claimed := pair[0], pair[1]
		for _, forger := range []*device{server, bo} {
			for _, inNameOf := range [][]byte{claimed.id[:], nil} {
				said := claimed.call.presence(participantPresenceInterval, true)
				said.Device, said.Signal = inNameOf, &wire.CallSignal{Id: 7, To: uint64(victim.call.Session()), Round: "1", Sdp: "forged"}
				victim.call.HandlePresence(w.now, forger.id, said)
			}
		}
		if got := victim.signalOf(claimed); got != "" {
			t.Errorf("%d takes %q for the signal of %d", victim.id[0], got, claimed.id[0])
		}
	}
}

func TestARemovedBrowserIsNoLongerPaired(t *testing.T) {
	w := withBrowsers(1, 2)
	ann, phone, removed := w.devices[0], w.devices[1], w.devices[2]
	removed.removed = true
	ann.learn()
	phone.learn()
	w.run(2_000) // it goes on sending presences
	if len(ann.view().People) != 2 || len(phone.view().People) != 2 || phone.signal(removed, "offer") {
		t.Errorf("they see %+v and %+v", ann.view().People, phone.view().People)
	}
}

func TestABrowserLimitsDevicesAndPictures(t *testing.T) {
	longtest.Only(t)
	w := withBrowsers(demes.MaxInCallWithBrowser, 1)
	phone, last := w.devices[demes.MaxInCallWithBrowser], w.devices[demes.MaxInCallWithBrowser-1]
	phone.leave()
	for _, d := range w.devices[:demes.MaxPicturesWithBrowser+1] {
		w.run(500)
		d.shows(demes.PictureCamera)
	}
	w.run(5_000)
	if !phone.call.IsFull() || !phone.call.HasTooManyPictures() {
		t.Fatal("a browser may join eight devices, or five cameras")
	}
	last.leave()
	w.devices[0].shows(demes.PictureNone)
	w.run(5_000)
	if phone.call.IsFull() || phone.call.HasTooManyPictures() {
		t.Fatal("a browser may not join seven devices with four cameras")
	}
	phone.join()
	w.run(2_000)
	w.devices[0].shows(demes.PictureCamera)
	if !last.call.IsFull() || w.devices[0].callerView(w.devices[0]).Picture != "" || !w.devices[1].call.MayShow() {
		t.Error("with a browser in it, the call takes a ninth device or a fifth camera, or ends one of the four")
	}
}

func TestASignalPastItsLimitsIsIgnored(t *testing.T) {
	w := withBrowsers(1, 1)
	ann, phone := w.devices[0], w.devices[1]
	largest := demes.CallSignal{Round: strings.Repeat("r", demes.MaxSignalRound), SDP: strings.Repeat("s", demes.MaxSignalSDP)}
	for _, signal := range []demes.CallSignal{largest, {Round: largest.Round + "r"}, {SDP: largest.SDP + "s"}} {
		ann.call.SendSignal(w.now, phone.call.Session(), signal)
		w.run(2_000)
		if got, _ := phone.call.Signal(ann.call.Session()); got != largest {
			t.Errorf("the browser has a round of %d bytes, and a description of %d", len(got.Round), len(got.SDP))
		}
	}
}
