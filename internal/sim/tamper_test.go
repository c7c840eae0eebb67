package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// liar is a member of a seed's world whose frames are altered at random on their
// way out. Its program is honest, and is held to the promises like all others.
type liar struct {
	node *Node
	rand *rand.Rand // of its own, so that other worlds stay as they are
	odds float64    // per frame
	sent []*wire.Frame
	path []string // to what was altered last, for the trace
	seen func(what string)
}

// maxReplay is how many frames a liar keeps to send them again.
const maxReplay = 64

// drawLiar has somebody lie in one of four worlds, but for those of two: there,
// whoever lies can stop the chat.
func (w *World) drawLiar(seen func(string)) {
	l := &liar{rand: rand.New(rand.NewPCG(w.Seed, 3)), seen: seen}
	if l.rand.IntN(4) != 0 || len(w.Nodes) < 3 {
		return
	}
	l.odds = 0.2 * l.rand.Float64()
	l.node = w.Nodes[l.rand.IntN(len(w.Nodes))]
	w.tamper = l.tamper
}

// tamper alters a frame, or sends another in its place or to somebody else.
func (l *liar) tamper(from *Node, f session.Outgoing) bool {
	if from != l.node {
		return false
	}
	if len(l.sent) < maxReplay {
		l.sent = append(l.sent, nil)
	}
	honest := proto.Clone(f.Frame).(*wire.Frame)
	defer func() { l.sent[l.rand.IntN(len(l.sent))] = honest }()
	if l.rand.Float64() >= l.odds {
		return false
	}
	l.seen("a frame of a liar")
	switch l.rand.IntN(6) {
	case 0:
		if again := l.sent[l.rand.IntN(len(l.sent))]; again != nil {
			proto.Reset(f.Frame)
			proto.Merge(f.Frame, again)
		}
	case 1:
		l.misdirect(f)
	default:
		if f.Frame.GetRaft() != nil {
			return false // a host that puts other entries into the council's log splits it: scripts try that
		}
		l.alter(f.Frame.ProtoReflect())
	}
	if w := l.node.world; f.Frame.GetSettled() != nil && l.node.chat.IsHost() {
		w.check.misled[w.node(f.To)] = true
	}
	l.node.world.trace(l.node, "lies", fmt.Sprintf("to %s: %T %v", l.node.world.node(f.To).Name, f.Frame.GetKind(), l.path))
	l.path = nil
	return true
}

// misdirect shows a frame to a member that it was not meant for, too.
func (l *liar) misdirect(f session.Outgoing) {
	w := l.node.world
	to := w.Nodes[l.rand.IntN(len(w.Nodes))]
	link := l.node.links[to.ID]
	if to == l.node || to.ID == f.To || !link.connected {
		return
	}
	raw, during := wire.Marshal(f.Frame), link.epoch
	w.At(link.delay, func() {
		if !link.cut && link.epoch == during && to.up {
			to.input(func() { to.receive(l.node, raw) })
		}
	})
}

// alter changes one field of a message, or of a message in it.
func (l *liar) alter(m protoreflect.Message) {
	var fields []protoreflect.FieldDescriptor
	m.Range(func(f protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		fields = append(fields, f)
		return true
	})
	if len(fields) == 0 {
		return
	}
	slices.SortFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return int(a.Number()) - int(b.Number()) })
	f := fields[l.rand.IntN(len(fields))]
	l.path = append(l.path, string(f.Name()))
	if f.IsList() {
		l.alterList(m.Mutable(f).List(), f)
		return
	}
	if f.Message() != nil {
		if l.rand.IntN(8) == 0 {
			m.Clear(f)
			return
		}
		l.alter(m.Mutable(f).Message())
		return
	}
	m.Set(f, l.another(f, m.Get(f)))
}

// alterList drops, repeats, swaps or alters elements of a list.
func (l *liar) alterList(list protoreflect.List, f protoreflect.FieldDescriptor) {
	a, b := l.rand.IntN(list.Len()), l.rand.IntN(list.Len())
	switch l.rand.IntN(5) {
	case 0:
		list.Truncate(a)
	case 1:
		list.Append(list.Get(a))
	case 2:
		x, y := list.Get(a), list.Get(b)
		list.Set(a, y)
		list.Set(b, x)
	default:
		if f.Message() != nil {
			l.alter(list.Get(a).Message())
			return
		}
		list.Set(a, l.another(f, list.Get(a)))
	}
}

// another is a value near a field's, or far from it.
func (l *liar) another(f protoreflect.FieldDescriptor, v protoreflect.Value) protoreflect.Value {
	number := func(n uint64) uint64 {
		return []uint64{0, 1, n - 1, n + 1, n + 100, n << 20, l.rand.Uint64()}[l.rand.IntN(7)]
	}
	switch f.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(!v.Bool())
	case protoreflect.Uint64Kind:
		return protoreflect.ValueOfUint64(number(v.Uint()))
	case protoreflect.Int64Kind:
		return protoreflect.ValueOfInt64(int64(number(uint64(v.Int()))))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(number(v.Uint())))
	case protoreflect.BytesKind:
		return protoreflect.ValueOfBytes(l.bytes(v.Bytes()))
	}
	return v
}

// bytes cuts bytes off, flips a bit, or names another device.
func (l *liar) bytes(b []byte) []byte {
	out := append([]byte(nil), b...)
	if len(out) == 0 {
		return out
	}
	at := l.rand.IntN(len(out))
	switch {
	case len(out) == len(demes.DeviceID{}) && l.rand.IntN(2) == 0:
		id := l.node.world.Nodes[l.rand.IntN(len(l.node.world.Nodes))].ID
		return id[:]
	case l.rand.IntN(2) == 0:
		return out[:at]
	}
	out[at] ^= 1 << l.rand.IntN(8)
	return out
}
