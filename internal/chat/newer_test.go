package chat

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/wire"
)

// withNewer adds a field of a release to come.
func withNewer[M proto.Message](m M) M {
	m.ProtoReflect().SetUnknown(protowire.AppendString(protowire.AppendTag(nil, 900, protowire.BytesType), "a sticker"))
	return m
}

// submits has a guest send any content, and returns its plaintext when everybody has settled it.
func (r *room) submits(by *guest, kind demes.Kind, content *wire.MessageContent) (demes.EventID, []byte) {
	r.t.Helper()
	plain, _ := wire.PutContent([16]byte{7}, content)
	id, err := by.chat.outbox.Submit(kind, plain, "")
	r.done(by, err)
	return id, plain
}

func TestAContentOfANewerKindIsKept(t *testing.T) {
	r := newRoom(t, 3)
	author, reader := r.guests[0], r.guests[1]
	for name, c := range map[string]struct {
		content *wire.MessageContent
		text    string
	}{
		"and nothing else":        {withNewer(&wire.MessageContent{}), ""},
		"beside a text":           {withNewer(&wire.MessageContent{Text: "look"}), "look"},
		"an activity":             {&wire.MessageContent{Activity: withNewer(&wire.Activity{})}, ""},
		"an activity with a text": {&wire.MessageContent{Text: "play", Activity: withNewer(&wire.Activity{})}, "play"},
	} {
		id, plain := r.submits(author, demes.KindMessage, c.content)
		v := reader.shows(id)
		if !bytes.Equal(reader.entry(id).Event.Plain, plain) || !v.Newer || v.Text != c.text {
			t.Errorf("%s: the disk has %x, and the reader is shown %+v", name, reader.entry(id).Event.Plain, v)
		}
		if asks := v.Problem != nil && v.Problem.Code == demes.CodeNeedsUpdate; asks != (c.text == "") {
			t.Errorf("%s: the problem is %v", name, v.Problem)
		}
	}
}

// TestANewerFieldSmugglesNothing: whatever is stored is trusted later, by the search for example.
func TestANewerFieldSmugglesNothing(t *testing.T) {
	r := newRoom(t, 3)
	for _, content := range []*wire.MessageContent{
		{Text: string(bytes.Repeat([]byte{'a'}, demes.MaxText+1))},
		{File: &wire.File{Name: "../evil"}},
		{Activity: &wire.Activity{Kind: &wire.Activity_Poll{Poll: &wire.Poll{}}}},
	} {
		id, _ := r.submits(r.guests[0], demes.KindMessage, withNewer(content))
		if plain := r.guests[1].entry(id).Event.Plain; !bytes.Equal(plain, contents.Unreadable) {
			t.Errorf("%.60s is stored", content)
		}
	}
}

func TestAnAmendOfANewerKindIsKeptAndGoesWithItsMessage(t *testing.T) {
	r := newRoom(t, 3)
	author, reader := r.guests[0], r.guests[1]
	message := r.says(author, "as it was")
	amend := &wire.MessageContent{Amend: withNewer(&wire.Amend{Target: wire.PutRef(message)})}
	before, plain := r.submits(r.guests[2], demes.KindAmend, amend)
	if v := reader.shows(message); !bytes.Equal(reader.entry(before).Event.Plain, plain) || !v.Newer || v.Text != "as it was" {
		t.Errorf("the disk has %x, and the reader is shown %+v", reader.entry(before).Event.Plain, v)
	}
	r.done(author, author.chat.At(r.clock()).outbox.Delete(message))
	after, _ := r.submits(r.guests[2], demes.KindAmend, amend)
	for _, id := range []demes.EventID{before, after} {
		if plain := reader.entry(id).Event.Plain; !contents.IsGone(plain) {
			t.Errorf("%x has outlived its message", plain)
		}
	}
}
