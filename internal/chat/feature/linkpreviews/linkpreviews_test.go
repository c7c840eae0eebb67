package linkpreviews

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/jpeg"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

func shown(c *wire.MessageContent, changes ...feature.Change) *demes.LinkPreview {
	v := &demes.MessageView{}
	LinkPreviews{}.ShowMessage(v, feature.Message{Content: c, Changes: changes})
	return v.LinkPreview
}

func TestAPreviewShowsTheDomainOfItsLink(t *testing.T) {
	for _, c := range []struct{ text, url, domain string }{
		{"see **https://Example.org/a**", "https://Example.org/a", "example.org"},
		{"https://bаnk.example/", "https://bаnk.example/", "xn--bnk-6cd.example"},
		{"https://evil.example/", "https://bank.example/", ""},
		{"https://bank.example.evil.example/", "https://bank.example", ""},
		{"https://bank.example@evil.example/", "https://bank.example@evil.example/", ""},
		{"http://example.org/", "http://example.org/", ""},
		{"||https://example.org/||", "https://example.org/", ""},
		{"`https://example.org/`", "https://example.org/", ""},
	} {
		got := shown(&wire.MessageContent{Text: c.text, LinkPreview: &wire.LinkPreview{Url: c.url, Title: "bank.example"}})
		if (got == nil) != (c.domain == "") || got != nil && got.Domain != c.domain {
			t.Errorf("%s with a preview of %s: %+v", c.text, c.url, got)
		}
	}
	edit := feature.Change{Says: &wire.Amend{Kind: &wire.Amend_Edit{Edit: "never mind"}}}
	if got := shown(&wire.MessageContent{Text: "https://example.org/", LinkPreview: &wire.LinkPreview{Url: "https://example.org/", Title: "A"}}, edit); got != nil {
		t.Errorf("the link was edited away: %+v", got)
	}
}

func TestAPreviewAtTheEdgeOfItsLimits(t *testing.T) {
	const link = "https://example.org/"
	jpeg := func(size int) []byte { return withComment(t, strings.Repeat("a", size-len(withComment(t, "")))) }
	for _, c := range []struct {
		text             int
		picture          []byte
		has, withPicture bool
	}{
		{1, jpeg(MaxPicture), true, true}, {1, jpeg(MaxPicture + 1), true, false}, {1, []byte("<svg>"), true, false},
		{demes.MaxText - MaxPicture, jpeg(MaxPicture), true, false}, {demes.MaxText - len(link), nil, false, false},
	} {
		content := &wire.MessageContent{Text: link + strings.Repeat(" ", c.text)}
		add, err := With(content.Text, demes.LinkPreview{URL: link, Title: "\u202e\n" + strings.Repeat("ä", MaxTitle+1), Description: strings.Repeat("ä", MaxDescription), Picture: c.picture})
		if err != nil {
			t.Fatal(err)
		}
		add(content)
		got := shown(content)
		if (got != nil) != c.has || c.has && ((got.Picture != nil) != c.withPicture || got.Title != strings.Repeat("ä", MaxTitle-1)+"…" || got.Description != strings.Repeat("ä", MaxDescription)) {
			t.Errorf("with %d more bytes of text and %d of a picture: %+v", c.text, len(c.picture), got)
		}
	}
}

// withComment returns a JPEG of one pixel with a comment.
func withComment(t *testing.T, comment string) []byte {
	var pixel bytes.Buffer
	if err := jpeg.Encode(&pixel, image.NewGray(image.Rect(0, 0, 1, 1)), nil); err != nil {
		t.Fatal(err)
	}
	head := binary.BigEndian.AppendUint16([]byte("\xff\xd8\xff\xfe"), uint16(2+len(comment)))
	return append(append(head, comment...), pixel.Bytes()[2:]...)
}

func TestThePictureOfAPreviewLosesItsPlace(t *testing.T) {
	content := &wire.MessageContent{Text: "https://example.org/"}
	add, err := With(content.Text, demes.LinkPreview{URL: content.Text, Title: "Lake", Picture: withComment(t, "Berlin")})
	if err != nil {
		t.Fatal(err)
	}
	add(content)
	if sent := content.GetLinkPreview().GetPicture(); len(sent) == 0 || bytes.Contains(sent, []byte("Berlin")) {
		t.Errorf("the picture begins with %.20q", sent)
	}
}
