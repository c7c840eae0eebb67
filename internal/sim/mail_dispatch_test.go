package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/wire"
)

// dispatch has a running device mail a frame to another one, which is useful for a day.
func (n *Node) dispatch(to *Node) {
	frame := &wire.Frame{Kind: &wire.Frame_AccountSync{AccountSync: &wire.AccountSync{}}}
	n.input(func() {
		n.chat.At(n.clock()).Mailbox().Dispatches().Send(dispatch.Dispatch{To: to.ID, Topic: "test", Version: demes.Hash{1}, Frame: frame, TTL: day})
	})
}

// received lets a device visit, and returns how many frames it finds.
func (p *parted) received(n *Node) (frames int) {
	p.visit(n, func() { n.input(func() { frames = len(n.chat.Mailbox().Dispatches().DrainReceived()) }) })
	return frames
}

func TestADispatchReachesOnlyItsDeviceAndOnlyInTime(t *testing.T) {
	for delay, want := range map[int64]int{0: 1, day: 0} {
		p := partedChat(t, 1, 3, lan.Planted)
		ann, bo, cy := p.Nodes[0], p.Nodes[1], p.Nodes[2]
		p.visit(ann, func() { ann.dispatch(bo) })
		p.skip(delay)
		if forCy, forBo := p.received(cy), p.received(bo); forCy != 0 || forBo != want {
			t.Errorf("after %d ms, Cy has %d frames and Bo has %d, want 0 and %d", delay, forCy, forBo, want)
		}
	}
}

func TestNoDispatchReachesOrComesFromSomebodyWhoIsBeingRemoved(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	ann, bo, out := p.Nodes[0], p.Nodes[1], p.Nodes[2]
	p.visit(ann, func() {
		removes(t, ann, out)
		p.Run(100)
		ann.dispatch(out)
	})
	p.visit(out, func() {
		if got := out.chat.Mailbox().Dispatches().DrainReceived(); len(got) > 0 {
			t.Errorf("the removed device has got %v", got)
		}
		out.dispatch(bo)
	})
	if last := p.relay.letters[len(p.relay.letters)-1]; last.from != out {
		t.Fatal("the removed device has posted nothing")
	}
	if frames := p.received(bo); frames != 0 {
		t.Errorf("Bo has %d frames from the removed device", frames)
	}
}
