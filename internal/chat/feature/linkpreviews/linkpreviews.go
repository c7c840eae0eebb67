// Package advert puts the title and picture of a web page into the message that links to it, and shows them. The
// sender could forge them, so the reader is always shown the link's own domain (spec/contents.md#link-previews).
// Package linkpreview fetches them.
package linkpreviews

import (
	"net/url"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/files/geotag"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of a preview.
const (
	MaxTitle       = 150     // characters
	MaxDescription = 300     // characters
	MaxPicture     = 8 << 10 // bytes
)

// LinkPreviews shows the previews in a chat's messages.
type LinkPreviews struct{ feature.Base }

// ShowMessage adds the preview, as long as the text has its link.
func (LinkPreviews) ShowMessage(v *demes.MessageView, m feature.Message) {
	if p := m.Content.GetLinkPreview(); p != nil && hasLink(richtext.Parse(m.Text()), p.GetUrl()) {
		if view, valid := Clean(demes.LinkPreview{URL: p.GetUrl(), Title: p.GetTitle(), Description: p.GetDescription(), Picture: p.GetPicture()}); valid {
			v.LinkPreview = &view
		}
	}
}

// hasLink does not look into spoilers, which a preview would give away.
func hasLink(tree []demes.TextNode, address string) bool {
	return slices.ContainsFunc(tree, func(n demes.TextNode) bool { return n.Href != "" && n.Href == address || hasLink(n.Children, address) })
}

// FirstLink returns the first link of a text that can have a preview; empty: none.
func FirstLink(text string) string { return firstLink(richtext.Parse(text)) }

func firstLink(tree []demes.TextNode) string {
	for _, n := range tree {
		if _, valid := DomainOf(n.Href); valid {
			return n.Href
		} else if below := firstLink(n.Children); below != "" {
			return below
		}
	}
	return ""
}

// DomainOf returns the host of an https address in ASCII, in which no letter can pass for another.
func DomainOf(address string) (domain string, valid bool) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.User != nil {
		return "", false
	}
	if strings.Contains(address, `\`) { // browsers read that as a slash
		return "", false
	}
	domain, err = idna.Lookup.ToASCII(u.Hostname())
	return domain, err == nil && domain != ""
}

// Clean returns a preview within the limits, with its domain. It reports false if that cannot be shown.
func Clean(p demes.LinkPreview) (_ demes.LinkPreview, valid bool) {
	p.Domain, valid = DomainOf(p.URL)
	p.Title, p.Description = line(p.Title, MaxTitle), line(p.Description, MaxDescription)
	if len(p.Picture) > MaxPicture || !strings.HasPrefix(string(p.Picture), "\xff\xd8\xff") {
		p.Picture = nil
	}
	return p, valid && p.Title != ""
}

func line(text string, limit int) string {
	isGap := func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	}
	runes := []rune(strings.Join(strings.FieldsFunc(text, isGap), " "))
	if len(runes) > limit {
		return string(runes[:limit-1]) + "…"
	}
	return string(runes)
}

// With returns the option that attaches a preview to a message. If the text leaves no room, the picture is
// omitted, and then the rest. Errors are for the user.
func With(text string, p demes.LinkPreview) (func(*wire.MessageContent), error) {
	p, valid := Clean(p)
	if !valid || !hasLink(richtext.Parse(text), p.URL) {
		return nil, demes.Problem(demes.CodeBadInput, "This preview does not fit the message", "It needs a title, and an https address that the text has as a link.")
	}
	said := &wire.LinkPreview{Url: p.URL, Title: p.Title, Description: p.Description, Picture: geotag.CleanPicture(p.Picture)}
	if len(text)+proto.Size(said) > demes.MaxText {
		said.Picture = nil
	}
	if len(text)+proto.Size(said) > demes.MaxText {
		said = nil
	}
	return func(c *wire.MessageContent) { c.LinkPreview = said }, nil
}
