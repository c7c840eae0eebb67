package transcript

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/richtext"
)

var (
	// placeStart matches the geo: address with which a shared place begins.
	placeStart = regexp.MustCompile(`^(?i:geo):(-?\d{1,2}(?:\.\d+)?),(-?\d{1,3}(?:\.\d+)?)(?:;u=[\d.]+)?(?:\s+|$)`)
	// spelledAddress matches the links that stay links. Whether a bare host is one depends on the public suffix list,
	// which changes.
	spelledAddress = regexp.MustCompile(`^(?i:https?://|www\.)`)
	webAddress     = regexp.MustCompile(`^(?i:https?://)`)
)

// marksOf pins how each format with pages reads a text.
var marksOf = map[int]richtext.Version{formatPages: richtext.Version1, formatMarks2: richtext.Version2, formatMarks3: richtext.Version3}

// choosePagesFormat gives a new file the oldest format that shows its texts as the chat does.
func (m *Transcript) choosePagesFormat() error {
	return m.eachItem(func(it *item) error {
		if it.Message == nil {
			return nil
		}
		for needed := richtext.VersionFor(it.Text); marksOf[m.Format] < needed; {
			m.Format++
		}
		if slices.ContainsFunc(it.files, func(f File) bool { return f.Spoiler }) {
			m.Format = max(m.Format, formatMarks3)
		}
		return nil
	})
}

// text writes the text of a message with its formatting.
func (w *pageWriter) text(text string) {
	if at := placeStart.FindStringSubmatch(text); at != nil {
		address := fmt.Sprintf("https://www.openstreetmap.org/?mlat=%[1]s&mlon=%[2]s#map=16/%[1]s/%[2]s", at[1], at[2])
		w.write(`<p class="file"><a href="%s">📍 %s</a> <small><bdi dir="ltr">%s, %s</bdi></small></p>`, address, w.say("Place"), at[1], at[2])
		text = text[len(at[0]):]
	}
	if text == "" {
		return
	}
	tree := marksOf[w.of.Format].Parse(text)
	if tree == nil {
		w.write(`<p dir="auto">%s</p>`, text)
	}
	w.nodes(tree)
}

// preview returns the beginning of a text without its marks and spoilers.
func (w *pageWriter) preview(text string) string { return excerpt(marksOf[w.of.Format].Plain(text)) }

// elements has the tags of the nodes that only enclose their content.
var elements = map[demes.TextKind][2]markup{
	demes.TextParagraph: {`<p dir="auto">`, "</p>"},
	demes.TextQuote:     {`<blockquote dir="auto">`, "</blockquote>"},
	demes.TextItem:      {"<li>", "</li>"},
	demes.TextCodeBlock: {`<pre dir="ltr"><code>`, "</code></pre>"},
	demes.TextCode:      {"<code>", "</code>"},
	demes.TextBold:      {"<strong>", "</strong>"},
	demes.TextItalic:    {"<em>", "</em>"},
	demes.TextStruck:    {"<s>", "</s>"},
}

func (b *htmlBuffer) nodes(tree []demes.TextNode) {
	for _, node := range tree {
		isLink := spelledAddress.MatchString(node.Text) && webAddress.MatchString(node.Href)
		switch {
		case node.Hidden != nil:
			b.write(`<span class="spoiler" tabindex="0"><span>`)
			b.nodes(node.Hidden)
			b.write("</span></span>")
		case isLink:
			b.write(`<a dir="ltr" href="%s">%s</a>`, node.Href, node.Text)
		case node.Kind == demes.TextList && node.Start == 0:
			b.write(`<ul dir="auto">`)
			b.nodes(node.Children)
			b.write("</ul>")
		case node.Kind == demes.TextList:
			b.write(`<ol dir="auto" start="%s">`, fmt.Sprint(node.Start))
			b.nodes(node.Children)
			b.write("</ol>")
		default:
			tags := elements[node.Kind]
			b.write(tags[0]+"%s", node.Text)
			b.nodes(node.Children)
			b.write(tags[1])
		}
	}
}

// sentence writes a translated text, with an isolated value in place of each of {1}, {2} and so on.
func (b *htmlBuffer) sentence(text string, values ...string) {
	var pairs []string
	for i, value := range values {
		pairs = append(pairs, fmt.Sprintf("{%d}", i+1), "<bdi>"+escaper.Replace(value)+"</bdi>")
	}
	b.WriteString(strings.NewReplacer(pairs...).Replace(escaper.Replace(text)))
}
