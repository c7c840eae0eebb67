package p2p_test

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	asleep = demes.Power{Mode: demes.PowerAsleep}
	awake  = demes.Power{Mode: demes.PowerAwake}
)

// newDevices returns devices that cannot be reached from outside, by their ids.
func newDevices(t *testing.T, count int) (all []*device) {
	for range count {
		all = append(all, newDevice(t, false))
	}
	slices.SortFunc(all, func(a, b *device) int { return a.id.Compare(b.id) })
	return all
}

// enter tells a device of its one chat, and where those with larger ids are. So a pair gets one
// connection: a second one could take the place of the first, and end the circuits in it.
func (d *device) enter(keeper *device, all ...*device) {
	peers, roster := map[demes.DeviceID][]string{}, wire.Roster{}
	for _, other := range all {
		if other != d {
			peers[other.id], roster[other.id] = nil, other == keeper
		}
		if d.id.Compare(other.id) < 0 {
			peers[other.id] = other.Addresses()[:1]
		}
	}
	d.SetRosters([]wire.Roster{roster})
	d.SetPeers(peers)
}

// gather connects the devices of one chat. keeper may be nil.
func gather(t *testing.T, keeper *device, all ...*device) {
	t.Helper()
	for _, d := range all {
		d.enter(keeper, all...)
	}
	for _, d := range all {
		for _, other := range all {
			if other != d {
				d.Await(t, other.id, "connected", connected)
			}
		}
	}
}

// awaitMinded waits until a sleeper has one minder, through which both ends see its other links go.
func awaitMinded(t *testing.T, sleeper, minder *device, others ...*device) {
	t.Helper()
	await(t, "the sleeper has its minder", func() bool {
		return slices.Equal(sleeper.Network(t.Context()).Minders, []string{minder.id.String()})
	})
	for _, other := range others {
		await(t, "a link goes through the minder", func() bool {
			there, _ := sleeper.Path(other.id)
			back, _ := other.Path(sleeper.id)
			return there == minder.id && back == minder.id
		})
	}
}

func awaitDirect(t *testing.T, a, b *device) {
	t.Helper()
	await(t, "the link is direct", func() bool {
		_, there := a.Path(b.id)
		_, back := b.Path(a.id)
		return !there && !back && a.Of(b.id).Connected && b.Of(a.id).Connected
	})
}

// talk has two devices send each other a frame, and waits for both.
func talk(t *testing.T, a, b *device) {
	t.Helper()
	for _, way := range [][2]*device{{a, b}, {b, a}} {
		from, to := way[0], way[1]
		had := len(to.Of(from.id).Frames)
		if !from.Send(to.id, []byte("hello")) {
			t.Fatal("a frame was not taken")
		}
		to.Await(t, from.id, "the frame", func(h transporttest.Observed) bool { return len(h.Frames) > had })
	}
}

func TestLinksMoveThroughTheMinderAndBackWithoutLosingAFrame(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	all := newDevices(t, 3)
	sleeper, member, keeper := all[1], all[0], all[2]
	gather(t, keeper, all...)
	var sent uint32
	sendUntil := func(what string, relayed bool) {
		await(t, what, func() bool {
			frame := binary.BigEndian.AppendUint32(nil, sent)
			sent++
			if !sleeper.Send(member.id, frame) || !member.Send(sleeper.id, frame) {
				t.Fatalf("frame %d was not taken", sent)
			}
			_, there := sleeper.Path(member.id)
			_, back := member.Path(sleeper.id)
			return there == relayed && back == relayed
		})
	}
	sleeper.SetPower(asleep)
	sendUntil("the link is relayed", true)
	awaitMinded(t, sleeper, keeper, member)
	sleeper.SetPower(awake)
	sendUntil("the link is direct again", false)
	for _, way := range [][2]*device{{sleeper, member}, {member, sleeper}} {
		heard := way[0].Await(t, way[1].id, "all frames", func(h transporttest.Observed) bool { return len(h.Frames) == int(sent) })
		for i, frame := range heard.Frames {
			if got := binary.BigEndian.Uint32(frame); got != uint32(i) {
				t.Fatalf("frame %d arrived at place %d", got, i)
			}
		}
		if heard.Connects != 1 {
			t.Errorf("connected %d times, want the same connection to go on", heard.Connects)
		}
	}
	if minders := sleeper.Network(t.Context()).Minders; len(minders) > 0 {
		t.Errorf("a node that is awake is minded by %v", minders)
	}
}

func TestWhoComesLaterReachesASleeperThroughItsMinder(t *testing.T) {
	t.Parallel()
	all := newDevices(t, 3)
	sleeper, minder, late := all[0], all[1], all[2]
	sleeper.enter(nil, all...)
	minder.enter(nil, all...)
	sleeper.SetPower(asleep)
	awaitMinded(t, sleeper, minder)
	await(t, "the sleeper leaves the absent member to its minder", sleeper.IsResting)

	late.SetRosters([]wire.Roster{{sleeper.id: false, minder.id: false}})
	late.SetPeers(map[demes.DeviceID][]string{minder.id: minder.Addresses(), sleeper.id: nil})
	awaitMinded(t, sleeper, minder, late)
	talk(t, late, sleeper)
}

func TestASleeperTakesAnotherMinder(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	for name, lose := range map[string]func(keeper *device, others []*device){
		"closes": func(keeper *device, _ []*device) { _ = keeper.Close() },
		"sleeps": func(keeper *device, _ []*device) { keeper.SetPower(asleep) },
		"is removed": func(_ *device, others []*device) {
			for _, d := range others {
				d.enter(nil, others...)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := newDevices(t, 4)
			keeper, sleeper, next, member := all[0], all[1], all[2], all[3]
			member.SetPower(demes.Power{Mode: demes.PowerAwake, Phone: true})
			gather(t, keeper, all...)
			sleeper.SetPower(asleep)
			awaitMinded(t, sleeper, keeper, next, member)
			lose(keeper, all[1:])
			awaitMinded(t, sleeper, next, member)
			talk(t, member, sleeper)
		})
	}
}

func TestWhereAllSleepOneMindsTheOthers(t *testing.T) {
	t.Parallel()
	all := newDevices(t, 4)
	gather(t, nil, all...)
	for _, d := range all {
		d.SetPower(asleep)
	}
	awaitMinded(t, all[1], all[0], all[2], all[3])
	awaitMinded(t, all[2], all[0], all[3])
	for _, d := range all[1:] {
		awaitDirect(t, all[0], d)
	}
	talk(t, all[1], all[3])
}

func TestASleeperLooksForWhomItsMinderCannotRelay(t *testing.T) {
	t.Parallel()
	all := newDevices(t, 5)
	// The last sleeps in a chat with three. Its minder reaches one of them through a node of another chat.
	relay, minder, apart, absent, sleeper := all[0], all[1], all[2], all[3], all[4]
	gather(t, relay, relay, minder, apart)
	apart.SetPower(asleep)
	awaitMinded(t, apart, relay, minder)
	minder.SetRosters([]wire.Roster{{relay.id: true, apart.id: false}, {apart.id: false, absent.id: false, sleeper.id: false}})
	minder.SetPeers(map[demes.DeviceID][]string{relay.id: nil, apart.id: nil, absent.id: nil, sleeper.id: sleeper.Addresses()[:1]})
	sleeper.SetPower(asleep)
	sleeper.enter(nil, all[1:]...)
	awaitMinded(t, sleeper, minder)
	await(t, "it dials only who cannot come through the minder", func() bool { return !sleeper.RestsFor(apart.id) && sleeper.RestsFor(absent.id) })
}

func TestASleeperDialsAtAnAlarmAndKeepsItsBackoff(t *testing.T) {
	all := newDevices(t, 2)
	sleeper, other := all[0], all[1]
	sleeper.SetPower(asleep)
	sleeper.SetRosters([]wire.Roster{{other.id: false}})
	sleeper.SetPeers(map[demes.DeviceID][]string{other.id: nil})
	await(t, "the sleeper naps between its dials", func() bool {
		sleeper.Redial() // each dial doubles the back-off; by the timer, this takes minutes
		return sleeper.Naps(other.id)
	})
	other.enter(nil, all...)
	sleeper.Know(other.id, other.Addresses()[:1])
	sleeper.Redial()
	sleeper.Await(t, other.id, "connected", connected)
}

func TestAnOlderReleaseKeepsItsDirectLinkAndMindsNobody(t *testing.T) {
	t.Parallel()
	all := newDevices(t, 3)
	old, sleeper, member := all[0], all[1], all[2]
	old.ForgetSleep()
	gather(t, old, all...)
	sleeper.SetPower(asleep)
	awaitMinded(t, sleeper, member)
	awaitDirect(t, sleeper, old)
	talk(t, old, sleeper)
	if connects := old.Of(sleeper.id).Connects; connects != 1 {
		t.Errorf("connected %d times, want the same connection to go on", connects)
	}
}

func TestAMinderRelaysOnlyToSleepersAndWithinTheirChats(t *testing.T) {
	t.Parallel()
	all := newDevices(t, 3)
	sleeper, outsider, minder := all[0], all[1], all[2]
	plain := newPlainHost(t)
	minder.SetRosters([]wire.Roster{{sleeper.id: false}, {outsider.id: false, plain.id: false}})
	minder.SetPeers(map[demes.DeviceID][]string{sleeper.id: nil, outsider.id: nil, plain.id: nil})
	sleeper.enter(nil, minder)
	outsider.enter(nil, minder)
	sleeper.SetPower(asleep)
	awaitMinded(t, sleeper, minder)
	outsider.Await(t, minder.id, "connected", connected)

	through := minder.Addresses()[0] + "/p2p/" + minder.PeerID() + "/p2p-circuit"
	if _, _, err := outsider.Join(t.Context(), target(through, sleeper.id), []byte("ask")); err == nil {
		t.Error("a member of another chat was relayed to the sleeper")
	}
	if err := plain.Connect(short(t), infoOf(t, minder)); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Reserve(short(t), plain, infoOf(t, minder)); err == nil {
		t.Error("a member that is awake got a place at a node that relays only for sleepers")
	}
}

func TestBadNotesEndTheLink(t *testing.T) {
	for name, notice := range map[string][]byte{
		"garbage":        {0xff},
		"too long":       make([]byte, 17<<10),
		"too many wards": wire.Marshal(&wire.Sleep{Seq: 1, Wards: make([]uint32, 1025)}),
	} {
		t.Run(name, func(t *testing.T) {
			d, member := newDevice(t, false), newAttacker(t, nil)
			d.SetPeers(map[demes.DeviceID][]string{member.id: nil})
			member.SetStreamHandler(frames, func(network.Stream) {})
			member.link(t, d, 1, 1, 0)
			d.Await(t, member.id, "connected", connected)
			s, err := member.NewStream(short(t), infoOf(t, d).ID, "/demes/sleep/1")
			if err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			_, _ = s.Write(prefixed(notice)) // the link may end before all is written
			d.Await(t, member.id, "the end of the link", func(h transporttest.Observed) bool { return !h.Connected })
			if took := time.Since(began); took > 8*time.Second {
				t.Errorf("the link ended after %s, as it would without beats", took)
			}
		})
	}
}
