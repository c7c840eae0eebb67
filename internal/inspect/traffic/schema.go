package traffic

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Type says what a stream carries at some point: a message of demes.proto, or a part of a file.
type Type string

// The types. Each is also a kind, except Frame, whose kinds are the names of its fields.
const (
	Frame      Type = "frame"
	Beat       Type = "beat"
	Sleep      Type = "sleep"
	Ways       Type = "ways"
	JoinAsk    Type = "join_ask"
	JoinAnswer Type = "join_answer"

	fileAsk       Type = "file_ask"
	fileAnswer    Type = "file_answer"
	confirmation  Type = "confirmation"
	journeyAsk    Type = "journey_ask"
	journeyAnswer Type = "journey_answer"
	chunkAsk      Type = "chunk_ask"
	chunk         Type = "chunk"
)

// unknownKind is that of a frame from a newer release.
const unknownKind = "unknown"

// form says how a field is shown.
type form string

const (
	formUint    form = "uint"
	formInt     form = "int"
	formZigzag  form = "zigzag"
	formBool    form = "bool"
	formEnum    form = "enum"
	formID      form = "id"   // as the local API writes it
	formHash    form = "hash" // in hex
	formText    form = "text"
	formMessage form = "message"
	formSize    form = "size" // only its size
)

// message and field are demes.proto as both demes node frames and the dissector show it.
type message struct {
	name   string
	fields []*field // by number
}

type field struct {
	number   protowire.Number
	name     string
	form     form
	encoding protowire.Type // of one value
	repeated bool
	inner    *message          // of formMessage
	names    map[uint64]string // of formEnum
}

func (m *message) field(number protowire.Number) *field {
	i, found := slices.BinarySearchFunc(m.fields, number, func(f *field, n protowire.Number) int { return cmp.Compare(f.number, n) })
	if !found {
		return nil
	}
	return m.fields[i]
}

// isKind reports whether a field of Frame names its kind.
func (f *field) isKind() bool { return f != nil && f.form == formMessage }

// messages are those that travel, by name.
type messages map[string]*message

var schema = sync.OnceValue(func() messages {
	all, declared := messages{}, wire.File_demes_proto.Messages()
	for i := range declared.Len() {
		if slices.Contains(types(), Type(nameOf(declared.Get(i)))) {
			all.add(declared.Get(i))
		}
	}
	return all
})

func types() []Type {
	return []Type{Frame, Beat, Sleep, Ways, JoinAsk, JoinAnswer, fileAsk, fileAnswer, confirmation, journeyAsk, journeyAnswer, chunkAsk, chunk}
}

// Kinds lists the kinds of frames, sorted.
func Kinds() []string {
	kinds := map[string]bool{unknownKind: true}
	for _, t := range types() {
		kinds[string(t)] = true
	}
	delete(kinds, string(Frame))
	for _, f := range schema()[string(Frame)].fields {
		if f.isKind() {
			kinds[f.name] = true
		}
	}
	return slices.Sorted(maps.Keys(kinds))
}

// add adds a message and all that it holds.
func (all messages) add(declared protoreflect.MessageDescriptor) *message {
	name := nameOf(declared)
	if known := all[name]; known != nil {
		return known
	}
	m := &message{name: name}
	all[name] = m
	for i := range declared.Fields().Len() {
		d := declared.Fields().Get(i)
		f := &field{number: d.Number(), name: snake(d.Name()), repeated: d.IsList(), names: valueNames(d)}
		f.form, f.encoding = formOf(d)
		if f.names != nil {
			f.form = formEnum
		}
		if inner := innerOf(d); inner != nil {
			f.form, f.inner = formMessage, all.add(inner)
		}
		m.fields = append(m.fields, f)
	}
	slices.SortFunc(m.fields, func(a, b *field) int { return cmp.Compare(a.number, b.number) })
	return m
}

func formOf(d protoreflect.FieldDescriptor) (form, protowire.Type) {
	switch d.Kind() {
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.EnumKind:
		return formUint, protowire.VarintType
	case protoreflect.Int32Kind, protoreflect.Int64Kind:
		return formInt, protowire.VarintType
	case protoreflect.Sint32Kind, protoreflect.Sint64Kind:
		return formZigzag, protowire.VarintType
	case protoreflect.BoolKind:
		return formBool, protowire.VarintType
	case protoreflect.Fixed32Kind:
		return formUint, protowire.Fixed32Type
	case protoreflect.Fixed64Kind:
		return formUint, protowire.Fixed64Type
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return formOfBytes(d.Name()), protowire.BytesType
	}
	panic("traffic: no form for the field " + d.FullName())
}

// formOfBytes names the bytes and strings that may be shown. All others could be a secret or
// something that a person wrote, and so could those that demes.proto gets later.
func formOfBytes(name protoreflect.Name) form {
	switch name {
	case "chat", "account", "device", "author", "founder", "host", "council", "online", "asleep",
		"by", "first", "from", "to", "peer", "out", "remove", "replaces", "suspect":
		return formID
	case "hash", "prev", "last_hash", "payload_hash", "remembered_hash", "event", "lines", "file", "files", "id", "no_room":
		return formHash
	case "address", "addresses", "seen", "code":
		return formText
	}
	return formSize
}

// innerOf returns the message that a field holds, also as bytes; nil if it holds none.
func innerOf(d protoreflect.FieldDescriptor) protoreflect.MessageDescriptor {
	declared := wire.File_demes_proto.Messages()
	switch d.FullName() {
	case "demes.v1.Raft.message":
		return (&raftpb.Message{}).ProtoReflect().Descriptor()
	case "raftpb.Entry.Data":
		return declared.ByName("Entry")
	case "demes.v1.Lines.continuations":
		return declared.ByName("Continuation")
	case "demes.v1.SignedHead.body":
		return declared.ByName("HeadBody")
	case "demes.v1.RemovalProof.body":
		return declared.ByName("RemovalBody")
	case "demes.v1.JoinRequest.body":
		return declared.ByName("JoinBody")
	}
	if d.Name() == "body" {
		return declared.ByName(d.Parent().Name() + "Body")
	}
	return d.Message()
}

// valueNames returns the names of a field's values; nil if they are plain numbers.
func valueNames(d protoreflect.FieldDescriptor) map[uint64]string {
	names := map[uint64]string{}
	switch {
	case d.Enum() != nil:
		for i := range d.Enum().Values().Len() {
			value := d.Enum().Values().Get(i)
			names[uint64(value.Number())] = string(value.Name())
		}
	case d.FullName() == "demes.v1.EventBody.kind":
		for kind := range demes.Kind(256) {
			if name := kind.String(); name != demes.Kind(0).String() {
				names[uint64(kind)] = name
			}
		}
	default:
		return nil
	}
	return names
}

func nameOf(d protoreflect.MessageDescriptor) string {
	if d.ParentFile().Package() == "raftpb" {
		return "raft_" + snake(d.Name())
	}
	return snake(d.Name())
}

// snake writes JoinAsk as join_ask.
func snake(name protoreflect.Name) string {
	var out strings.Builder
	for i, r := range name {
		if unicode.IsUpper(r) && i > 0 {
			out.WriteByte('_')
		}
		out.WriteRune(unicode.ToLower(r))
	}
	return out.String()
}
