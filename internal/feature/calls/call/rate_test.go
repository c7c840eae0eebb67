package call

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

func TestVoiceSurvivesLoss(t *testing.T) {
	w := newWorld(1, 3).gather()
	ends := without(w.devices, agreed(t, w.devices))
	for _, d := range ends {
		d.up.loss, d.down.loss = 0.05, 0.05
	}
	w.run(5_000)
	w.forget()
	w.run(40_000)
	if got := len(ends[1].of(ends[0]).delays); got < 2_000*995/1000 {
		t.Errorf("%d of 2000 packets were played", got)
	}
}

func TestAPictureIsRepaired(t *testing.T) {
	w := newWorld(2, 3).gather()
	ends := without(w.devices, agreed(t, w.devices))
	ends[0].shows(demes.PictureCamera)
	w.run(3_000)
	ends[0].up.loss, ends[1].down.loss = 0.02, 0.02
	w.forget()
	w.run(15_000)
	if freeze := ends[1].freeze(ends[0]); freeze > 900 || ends[0].keyFrames > 1 {
		t.Errorf("the picture stood for %d ms, and needed %d key frames", freeze, ends[0].keyFrames)
	}
}

func narrowLine(t testing.TB, people int, bugs planted.Bugs) {
	w := newWorld(3, people)
	w.bugs = bugs
	w.gather()
	ends := w.devices
	if people > 2 {
		ends = without(ends, agreed(t, ends))
	}
	w.run(1_000)
	clean := ends[1].delay(ends[0], 50)
	ends[0].up.rate = 1_000_000
	ends[0].shows(demes.PictureScreen)
	for range 6 {
		ends[0].wantsKey = true
		w.run(5_000)
	}
	rate, median, slow := ends[1].of(ends[0]).pictureBytes*8/30, ends[1].delay(ends[0], 50)-clean, ends[1].delay(ends[0], 95)-clean
	if median > 20 || slow > 50 || rate < 450_000 {
		t.Errorf("the voice is %d ms later, and %d ms in 5 %%; %d bit/s of the picture arrive", median, slow, rate)
	}
	allHear(t, 150, ends...)
}

func TestVoiceComesBeforePictures(t *testing.T) {
	narrowLine(t, 2, planted.Bugs{})
	narrowLine(t, 3, planted.Bugs{})
}

func TestOneSlowMemberDoesNotSlowTheOthers(t *testing.T) {
	longtest.Only(t)
	w := newWorld(4, 4).gather()
	rest := without(w.devices, agreed(t, w.devices))
	source, fast, slow := rest[0], rest[1], rest[2]
	slow.down.rate = 550_000
	source.shows(demes.PictureCamera)
	w.run(15_000)
	w.forget()
	w.run(30_000)
	if rate := fast.of(source).pictureBytes * 8 / 30; rate < maxCameraRate*9/10 {
		t.Errorf("the fast one gets %d bit/s", rate)
	}
	paused := func() bool {
		for _, p := range slow.view().People {
			if p.Device == source.id.String() {
				return p.Paused
			}
		}
		return false
	}
	if late := slow.delay(source, 90) - fast.delay(source, 90); late > 50 || !paused() {
		t.Errorf("the slow one hears %d ms later, and sees %+v", late, slow.view())
	}
	allHear(t, 150, w.devices...)
	slow.down.rate = 0
	w.run(25_000)
	w.forget()
	w.run(2_000)
	if paused() || slow.freeze(source) > 300 {
		t.Error("the picture has not come back with the line")
	}
}

func TestALineTooNarrowForAnyPictureKeepsTheVoice(t *testing.T) {
	w := newWorld(5, 2).gather()
	a, b := w.devices[0], w.devices[1]
	a.up.rate = 160_000
	a.shows(demes.PictureCamera)
	w.run(10_000)
	w.forget()
	w.run(30_000)
	if b.delay(a, 50) > 75 || len(b.of(a).delays) < 1_470 {
		t.Errorf("%d of 1500 packets came, after %d ms", len(b.of(a).delays), b.delay(a, 50))
	}
}

func TestFilesGetWhatTheCallLeaves(t *testing.T) {
	longtest.Only(t)
	for _, narrow := range []string{"up", "down"} {
		w := newWorld(6, 2).gather()
		a, b := w.devices[0], w.devices[1]
		map[string]*wayLine{"up": &a.up, "down": &b.down}[narrow].rate = 4_000_000
		a.fileTo = b
		w.run(30_000)
		if rate := b.fileBytes[1] * 8 / 30; b.delay(a, 95) > 25+50 || rate < 2_000_000 {
			t.Errorf("%s: the voice takes %d ms, and the file has %d bit/s", narrow, b.delay(a, 95), rate)
		}
		a.shows(demes.PictureScreen)
		w.run(20_000)
		w.forget()
		w.run(10_000)
		if b.of(a).pictureBytes*8/10 < 1_000_000 {
			t.Errorf("%s: beside a file the screen has %d bit/s", narrow, b.of(a).pictureBytes*8/10)
		}
	}
}

func TestJitterIsNoQueue(t *testing.T) {
	w := newWorld(8, 2)
	a, b := w.devices[0], w.devices[1]
	a.up.stall, b.down.stall = 120, 60
	w.gather()
	a.shows(demes.PictureCamera)
	a.fileTo = b
	w.run(5_000)
	w.forget()
	w.run(20_000)
	if picture, file := b.of(a).pictureBytes*8/20, b.fileBytes[1]*8/25; picture < maxCameraRate*8/10 || file < 1_000_000 || a.call.uploadUntil != 0 {
		t.Errorf("on lines without a limit, the picture has %d bit/s, a file %d, and the upload counts as %d", picture, file, a.call.upload)
	}
}

func TestAPoorConnectionIsShown(t *testing.T) {
	w := newWorld(7, 3).gather()
	poor := func() (devices []string) {
		for _, p := range w.devices[0].view().People {
			if p.Poor {
				devices = append(devices, p.Device)
			}
		}
		return devices
	}
	w.run(2_000)
	if len(poor()) > 0 {
		t.Errorf("poor on clean lines: %v", poor())
	}
	bad := without(w.devices[1:], agreed(t, w.devices))[0]
	bad.up.loss = 0.25
	w.run(6_000)
	if len(poor()) != 1 || poor()[0] != bad.id.String() {
		t.Errorf("poor: %v, want only %s", poor(), bad.id)
	}
}
