package call

import (
	"bytes"
	"container/heap"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// world is a seeded simulator of one call: devices with lines, and browsers that talk and show.
type world struct {
	now     int64
	dice    *rand.Rand
	bugs    planted.Bugs
	agenda  agenda
	order   int
	devices []*device
	cut     map[[2]*device]bool
	pair    bool
	epoch   uint64
	notes   []note
	// tap sees each packet that is sent.
	tap func(from, to *device, packet []byte)
}

type note struct {
	by      *device
	message demes.EventID
	step    *wire.CallStep
}

// wayLine is one direction of a device's line. Its buffer holds 200 ms.
type wayLine struct {
	delay int64
	rate  int // 0: no limit
	loss  float64
	free  float64
	// stall is the longest time for which it stands still now and then, as Wi-Fi and a busy processor do.
	stall, stallsUntil, stallsAgain int64
}

type device struct {
	w        *world
	id       demes.DeviceID
	account  demes.AccountID
	keeper   bool
	browser  bool
	removed  bool
	dead     bool
	epoch    uint64
	call     *Call
	timer    int64
	up, down wayLine
	messages uint64

	level      uint8
	numbers    [2]uint16
	allowed    int
	wantsKey   bool
	keyFrames  int
	heard      map[*device]*heard
	sentBytes  int
	fileRates  [2]int
	fileTo     *device
	fileBytes  [2]int64
	wantedPeer map[demes.DeviceID]bool
}

// heard is what a browser got of one other device.
type heard struct {
	delays         []int64
	voiceAt, gap   int64 // the longest time without a voice packet
	played         map[[2]int]bool
	twice          int
	pictureBytes   int
	frameAt, stall int64 // the longest time without a frame that can be decoded
	frames         map[uint16]Media
	next           uint16
	decoding       bool
}

type event struct {
	at    int64
	order int
	do    func()
}

type agenda []event

func (a agenda) Len() int      { return len(a) }
func (a agenda) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a agenda) Less(i, j int) bool {
	return a[i].at < a[j].at || a[i].at == a[j].at && a[i].order < a[j].order
}
func (a *agenda) Push(e any) { *a = append(*a, e.(event)) }
func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

// newWorld has devices of different people, 25 ms apart.
func newWorld(seed uint64, people int) *world {
	w := &world{now: 1_000, dice: rand.New(rand.NewPCG(seed, 36)), cut: map[[2]*device]bool{}, epoch: 1}
	for range people {
		w.add(false)
	}
	return w
}

func (w *world) add(keeper bool) *device {
	n := byte(len(w.devices) + 1)
	d := &device{w: w, id: demes.DeviceID{n}, account: demes.AccountID{n}, keeper: keeper, epoch: w.epoch, level: 30, up: wayLine{delay: 12}, down: wayLine{delay: 13}}
	w.devices = append(w.devices, d)
	d.restart()
	for i, part := range []func(){d.talk, d.show, d.sendFile} {
		var again func()
		again = func() {
			if !d.dead {
				part()
			}
			w.after([]int64{20, 40, 5}[i], again)
		}
		w.after(w.dice.Int64N(20), again)
	}
	return d
}

func (w *world) after(wait int64, do func()) {
	w.order++
	heap.Push(&w.agenda, event{w.now + wait, w.order, do})
}

func (w *world) run(span int64) {
	end := w.now + span
	for len(w.agenda) > 0 && w.agenda[0].at <= end {
		e := heap.Pop(&w.agenda).(event)
		w.now = e.at
		e.do()
	}
	w.now = end
}

// gather brings all people into the call, and waits until that has settled.
func (w *world) gather() *world {
	for _, d := range w.devices {
		d.restart()
	}
	for _, d := range w.devices {
		if !d.keeper {
			d.join()
			w.run(100)
		}
	}
	w.run(4_000)
	w.forget()
	return w
}

// forget begins all measurements anew.
func (w *world) forget() {
	for _, d := range w.devices {
		d.sentBytes, d.keyFrames = 0, 0
		for _, h := range d.heard {
			h.delays, h.gap, h.stall, h.pictureBytes, h.voiceAt, h.frameAt = nil, 0, 0, 0, w.now, w.now
		}
	}
}

func (w *world) sever(a, b *device, cut bool) {
	w.cut[[2]*device{a, b}], w.cut[[2]*device{b, a}] = cut, cut
}

func (w *world) device(id demes.DeviceID) *device { return w.devices[id[0]-1] }

// forwarder returns who forwards a device's packets.
func (d *device) forwarder() *device {
	if d.call.via == nil {
		return d
	}
	return d.w.device(d.call.via.device)
}

func (d *device) restart() {
	d.dead, d.heard, d.timer, d.wantedPeer = false, map[*device]*heard{}, 0, map[demes.DeviceID]bool{}
	d.call = New(Config{Chat: demes.ChatID{9}, Self: d.id, World: d, Rand: d.w.dice.Uint64, Browser: d.browser, Planted: d.w.bugs})
	d.learn()
}

// learn tells the call how the chat is now.
func (d *device) learn() {
	room := Room{Members: map[demes.DeviceID]Member{}, Pair: d.w.pair}
	for _, other := range d.w.devices {
		if !other.removed {
			room.Members[other.id] = Member{Account: other.account, Keeper: other.keeper, Connected: true}
		}
	}
	if !d.keeper {
		room.Epoch = Epoch{d.epoch, uint32(d.id[0]), baseOf(d.epoch)}
	}
	d.input(func() { d.call.SetRoom(d.w.now, room) })
}

func baseOf(epoch uint64) []byte { return bytes.Repeat([]byte{byte(epoch)}, KeySize) }

func (d *device) input(do func()) {
	if d.dead {
		return
	}
	do()
	if due := max(d.call.Deadline(), d.w.now); d.timer == 0 || due < d.timer {
		d.timer = due
		d.w.after(due-d.w.now, func() {
			if d.timer == due {
				d.timer = 0
				d.input(func() { d.call.Tick(d.w.now) })
			}
		})
	}
}

func (d *device) join() {
	d.input(func() {
		if d.call.IsOn() {
			d.call.Join(d.w.now)
		} else {
			d.messages++
			d.call.Start(d.w.now, demes.EventID{Device: d.id, Seq: d.messages})
		}
	})
	for _, other := range d.w.devices {
		delete(other.heard, d)
	}
	clear(d.heard)
}

func (d *device) leave() { d.input(func() { d.call.Leave(d.w.now, demes.CallLeft) }) }

func (d *device) shows(picture demes.CallPicture) {
	d.input(func() { d.call.Change(d.w.now, demes.CallChange{Picture: picture}) })
}

func (d *device) view() demes.CallView {
	v, _ := d.call.View(d.w.now)
	return v
}

func (d *device) send(m Media, size int) {
	kind := 0
	if m.Picture {
		kind = 1
	}
	d.numbers[kind]++
	m.Number, m.Time, m.Payload = d.numbers[kind], uint32(d.w.now), append(make([]byte, 0, size), "plain words"...)[:size]
	binary.BigEndian.PutUint16(m.Payload[size-2:], uint16(d.id[0]))
	d.input(func() { d.call.Send(d.w.now, m) })
}

func (d *device) talk() {
	if !d.browser {
		d.send(Media{Level: d.level}, 80)
	}
}

// show sends a frame at the allowed rate. A key frame is eight times as large.
func (d *device) show() {
	if d.call.own.shows == wire.CallPresence_NONE || d.browser {
		return
	}
	size, key := max(d.allowed, 60_000)/8/25, d.wantsKey
	d.wantsKey = false
	if key {
		size *= 8
		d.keyFrames++
	}
	for ; size > 0; size, key = size-1_150, false {
		d.send(Media{Picture: true, Key: key, Last: size <= 1_150}, min(max(size, 20), 1_150))
	}
}

// sendFile moves as much of an endless file as both ends allow.
func (d *device) sendFile() {
	if to := d.fileTo; to != nil {
		size := min(d.fileRates[0], to.fileRates[1]) / 8 / 200
		d.fileBytes[0] += int64(size)
		d.carry(to, size, true, func() { to.fileBytes[1] += int64(size) })
	}
}

// cross returns how long a packet takes over a line.
func (l *wayLine) cross(w *world, size int, mayLose bool) (wait int64, lost bool) {
	queue := max(l.free-float64(w.now), 0)
	if mayLose && (queue > 200 || w.dice.Float64() < l.loss) {
		return 0, true
	}
	if l.rate != 0 {
		queue += float64(size) * 8000 / float64(l.rate)
		l.free = float64(w.now) + queue
	}
	if l.stall != 0 && w.now >= l.stallsAgain {
		l.stallsUntil = w.now + w.dice.Int64N(l.stall)
		l.stallsAgain = l.stallsUntil + w.dice.Int64N(60)
	}
	return l.delay + int64(queue) + max(l.stallsUntil-w.now, 0), false
}

func (d *device) carry(to *device, size int, mayLose bool, arrive func()) {
	if wait, lost := d.up.cross(d.w, size, mayLose); !lost && !d.w.cut[[2]*device{d, to}] {
		d.w.after(wait, func() {
			if wait, lost := to.down.cross(d.w, size, mayLose); !lost {
				d.w.after(wait, func() { to.input(arrive) })
			}
		})
	}
}

func (d *device) SendPresence(to demes.DeviceID, said *wire.CallPresence) {
	other, said := d.w.device(to), proto.CloneOf(said)
	d.carry(other, 150, false, func() { other.call.HandlePresence(d.w.now, d.id, said) })
}

func (d *device) Send(to demes.DeviceID, packet []byte, _ bool) {
	other, packet := d.w.device(to), bytes.Clone(packet)
	d.sentBytes += len(packet) + wireBytes
	if d.w.tap != nil {
		d.w.tap(d, other, packet)
	}
	d.carry(other, len(packet)+wireBytes, true, func() { other.call.HandlePacket(d.w.now, d.id, packet) })
}

func (d *device) Want(other demes.DeviceID) { d.wantedPeer[other] = true }
func (d *device) WantKeyFrame()             { d.wantsKey = true }
func (d *device) SetVideoRate(rate int)     { d.allowed = rate }

func (d *device) LimitFiles(up, down int) (sent, got int64) {
	d.fileRates = [2]int{up, down}
	return d.fileBytes[0], d.fileBytes[1]
}

func (d *device) RecordStep(message demes.EventID, step *wire.CallStep) {
	d.w.notes = append(d.w.notes, note{d, message, step})
}

func (d *device) of(other *device) *heard {
	if d.heard[other] == nil {
		d.heard[other] = &heard{played: map[[2]int]bool{}, frames: map[uint16]Media{}, voiceAt: d.w.now, frameAt: d.w.now}
	}
	return d.heard[other]
}

func (d *device) Play(from Session, m Media) {
	author := d.w.devices[binary.BigEndian.Uint16(m.Payload[len(m.Payload)-2:])-1]
	h, now := d.of(author), d.w.now
	if !m.Picture {
		if h.played[[2]int{int(from), int(m.Time)}] {
			h.twice++
		}
		h.played[[2]int{int(from), int(m.Time)}] = true
		h.delays, h.gap, h.voiceAt = append(h.delays, now-int64(m.Time)), max(h.gap, now-h.voiceAt), now
		return
	}
	h.pictureBytes += len(m.Payload)
	h.frames[m.Number] = m
	if m.Key && (!h.decoding || int16(m.Number-h.next) > 0) {
		h.next, h.decoding = m.Number, true
	}
	if !h.decoding {
		d.call.peerIn(from).needsKey = true // as a decoder asks
	}
	for packet, here := h.frames[h.next]; here && h.decoding; packet, here = h.frames[h.next] {
		delete(h.frames, h.next)
		if packet.Last {
			h.stall, h.frameAt = max(h.stall, now-h.frameAt), now
		}
		h.next++
	}
}

// silence returns the longest time since forget in which a device did not hear another, and freeze the same for its picture.
func (d *device) silence(of *device) int64 { return max(d.of(of).gap, d.w.now-d.of(of).voiceAt) }
func (d *device) freeze(of *device) int64  { return max(d.of(of).stall, d.w.now-d.of(of).frameAt) }

func (d *device) delay(of *device, percent int) int64 {
	sorted := slices.Sorted(slices.Values(d.of(of).delays))
	if len(sorted) == 0 {
		return maxReportedDelay
	}
	return sorted[(len(sorted)-1)*percent/100]
}

// allHear checks that nobody was without another's voice for longer than a time.
func allHear(t testing.TB, within int64, devices ...*device) {
	t.Helper()
	for _, to := range devices {
		for _, from := range devices {
			if silence := to.silence(from); from != to && (silence > within || to.of(from).twice > 0) {
				t.Errorf("%d did not hear %d for %d ms, and got %d packets twice", to.id[0], from.id[0], silence, to.of(from).twice)
			}
		}
	}
}

func without(all []*device, gone ...*device) []*device {
	return slices.DeleteFunc(slices.Clone(all), func(d *device) bool { return slices.Contains(gone, d) })
}
