package accountsync

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/wire"
)

// device has a document of one part, in which the greatest text wins.
type device struct {
	*Syncer
	id      demes.DeviceID
	peer    *device
	text    string
	isOwn   bool  // it takes its peer for a device of the same person
	isDeaf  bool  // it cannot agree
	failure error // of a merge
	frames  int   // that it has sent
	mailed  int
}

func (d *device) Others() []demes.DeviceID {
	return slices.DeleteFunc([]demes.DeviceID{d.peer.id}, func(demes.DeviceID) bool { return !d.isOwn })
}

func (d *device) Parts(demes.DeviceID) []Part {
	encode := func(context.Context) ([]byte, []string) { return []byte(d.text), nil }
	return []Part{{Name: "text", Version: demes.Sum([]byte(d.text)), IsEmpty: d.text == "", Encode: encode, Mailbox: d}}
}

func (d *device) Merge(_ context.Context, _ demes.DeviceID, document []byte) error {
	if d.failure == nil && !d.isDeaf {
		d.text = max(d.text, string(document))
	}
	return d.failure
}

func (d *device) IsLinked(demes.DeviceID) bool      { return true }
func (d *device) Sleeps(demes.DeviceID) func() bool { return func() bool { return false } }

func (d *device) Send(_ demes.DeviceID, raw []byte) bool {
	frame := &wire.Frame{}
	d.frames++
	if wire.Unmarshal(raw, frame) != nil {
		return false
	}
	d.peer.Receive(d.id, frame.GetAccountSync(), len(raw))
	return true
}

func (d *device) Update(context.Context, func(*dispatch.Queue)) error {
	d.mailed++
	return nil
}

func pair(first, second string) (a, b *device) {
	a, b = &device{id: demes.DeviceID{1}, text: first}, &device{id: demes.DeviceID{2}, text: second}
	a.peer, b.peer = b, a
	for _, d := range []*device{a, b} {
		d.isOwn = true
		d.Syncer = New(Config{Node: d, Now: func() demes.Now { return demes.Now{} }, Log: slog.New(slog.DiscardHandler)})
	}
	return a, b
}

// exchange fails unless both devices fall silent.
func exchange(t *testing.T, a, b *device) {
	t.Helper()
	for range 10 {
		before := a.frames + b.frames + a.mailed + b.mailed
		a.Sync(t.Context())
		b.Sync(t.Context())
		if a.frames+b.frames+a.mailed+b.mailed == before {
			return
		}
	}
	t.Fatal("the devices do not fall silent")
}

func TestADeviceThatLearnsLateOfAnotherAgreesWithIt(t *testing.T) {
	a, b := pair("quack", "")
	b.isOwn = false
	exchange(t, a, b)
	if b.frames > 0 || b.text != "" {
		t.Fatalf("a stranger has got %d frames, and written %q", b.frames, b.text)
	}
	b.isOwn = true
	exchange(t, a, b)
	if b.text != "quack" {
		t.Errorf("it has %q", b.text)
	}
}

func TestAFormerDeviceChangesNothingAlthoughItHasTheKey(t *testing.T) {
	a, b := pair("", "")
	exchange(t, a, b)
	a.text, b.isOwn = "forged", false
	exchange(t, a, b)
	if b.text != "" {
		t.Errorf("it has %q", b.text)
	}
	part := &wire.AccountSync_Part{Name: "text", Document: []byte("forged")}
	if err := b.HandleMailed(t.Context(), a.id, &wire.AccountSync{Parts: []*wire.AccountSync_Part{part}}); err != nil || b.text != "" {
		t.Errorf("by mail it has %q, %v", b.text, err)
	}
}

func TestAPartIsMergedOnceTheDiskHasRoom(t *testing.T) {
	a, b := pair("quack", "")
	b.failure = demes.Problem(demes.CodeStorageFull, "The disk is full", "Free some space.")
	exchange(t, a, b)
	b.failure = nil
	exchange(t, a, b)
	if b.text != "quack" {
		t.Errorf("it has %q", b.text)
	}
}

func TestDevicesThatCannotAgreeFallSilent(t *testing.T) {
	a, b := pair("quack", "honk")
	a.isDeaf, b.isDeaf = true, true
	exchange(t, a, b)
}
