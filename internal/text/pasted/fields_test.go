package pasted

import (
	"bytes"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/demes-chat/demes/internal/wire"
)

// filled sets every field that a message lacks.
func filled[M proto.Message](t *testing.T, message M) M {
	t.Helper()
	m := message.ProtoReflect()
	for i := range m.Descriptor().Fields().Len() {
		field := m.Descriptor().Fields().Get(i)
		if m.Has(field) {
			continue
		}
		value := map[protoreflect.Kind]any{
			protoreflect.BytesKind: bytes.Repeat([]byte{7}, 32), protoreflect.StringKind: wire.ServerTag(nil), protoreflect.BoolKind: true,
			protoreflect.Int64Kind: int64(1), protoreflect.Uint64Kind: uint64(1), protoreflect.Uint32Kind: uint32(1),
		}[field.Kind()]
		if value == nil || field.IsList() {
			t.Fatalf("give %s a value in this test", field.FullName())
		}
		m.Set(field, protoreflect.ValueOf(value))
	}
	return message
}

func fullLinks(t *testing.T) map[Kind]string {
	t.Helper()
	secret, contacts := make([]byte, 16), []*wire.Contact{{Device: make([]byte, 32)}}
	invite := filled(t, &wire.Link{Secret: secret, Contacts: contacts, Prekeys: [][]byte{{1}}})
	invite.Private, invite.Prekeys = false, nil // only an offer has them, which is never text
	return map[Kind]string{
		Invite: wire.PutLink(invite),
		Device: wire.PutDeviceLink(filled(t, &wire.DeviceLink{Secret: secret, Contacts: contacts})),
	}
}

func TestALinkKeepsEveryField(t *testing.T) {
	for kind, link := range fullLinks(t) {
		for _, forms := range []map[string]change{spellings, surroundings, transports, others} {
			for name, form := range forms {
				if got, err := Find(form(link)); got != (Found{kind, link}) || err != nil {
					t.Errorf("%s link %s: got %v, %v; want %s", kind, name, got, err, link)
				}
			}
		}
		if got, err := Find(link[:len(link)-5] + "… <" + link + ">"); got.Text != link {
			t.Errorf("%s link after a shortened copy: got %v, %v; want %s", kind, got, err, link)
		}
	}
}

// The vectors hold the page's parser and spec/reader to a new field.
func TestTheVectorsHaveALinkWithEveryField(t *testing.T) {
	raw, err := os.ReadFile("../../../spec/vectors/links.json")
	if link := fullLinks(t)[Invite]; err != nil || !strings.Contains(string(raw), `"every field": {"link": "`+link+`"`) {
		t.Errorf(`the link "every field" in spec/vectors/links.json must be %s (%v)`, link, err)
	}
}

// In base64, "Og" to "Ov" begin like Link.server_tag.
func TestWordsAfterALinkAreNoField(t *testing.T) {
	dice := rand.New(rand.NewPCG(7, 7))
	for range 12 {
		link := sample(dice, Invite)
		for _, word := range []string{"Oh", "Ok", "Open", "OK", "OgA", "OhZ", "6", "Oh Zoe", "Oh Zoe, Will", "6 Fine"} {
			if got, err := Find(link + " " + word + strings.Repeat(" and bring cake", 200)); got.Text != link {
				t.Errorf("before %q: got %v, %v; want %s", word, got, err, link)
			}
		}
	}
}

func TestALinkCutInsideItsServerTagIsRefused(t *testing.T) {
	link := fullLinks(t)[Invite]
	for missing := 1; missing <= 21; missing++ {
		for _, words := range []string{"", " thanks", " and bring cake for all of us on Saturday"} {
			if _, err := Find(link[:len(link)-missing] + words); err == nil || !strings.Contains(err.Error(), "cut short") {
				t.Errorf("without %d letters, before %q: got %v, want a link that is cut short", missing, words, err)
			}
		}
	}
}
