package transcript

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// Data stands between these lines in a page. No browser runs it.
const (
	dataBegin = "<script type=\"application/jsonl\">\n"
	dataEnd   = "</script>\n"
)

// WriteHTML writes the transcript as one page, which runs nothing, and loads only the files of its archive.
func (m *Transcript) WriteHTML(to io.Writer) error {
	_, err := io.Copy(to, newShown(m))
	if err == nil {
		err = m.WriteJSON(to)
	}
	if err == nil {
		_, err = io.WriteString(to, dataEnd)
	}
	return err
}

// HTML returns what WriteHTML writes.
func (m *Transcript) HTML() []byte { return written(m.WriteHTML) }

// shown is a reader of the visible HTML of a transcript, up to its data block. It renders one entry at a time.
type shown struct {
	of       *Transcript
	past     *json.Decoder    // the imported messages that are still to be rendered
	rows     []row            // likewise
	anchored []*StatedMessage // likewise, by position
	position uint64           // of the last message that was rendered
	made     htmlBuffer
	err      error // io.EOF after the foot
}

func newShown(m *Transcript) *shown {
	s := &shown{of: m, past: json.NewDecoder(m.stated.past.open()), rows: m.rows, position: m.Position}
	s.anchored = slices.SortedStableFunc(slices.Values(m.stated.anchored), func(a, b *StatedMessage) int { return cmp.Compare(a.After, b.After) })
	s.made.head(m)
	return s
}

// Read implements io.Reader.
func (s *shown) Read(p []byte) (int, error) {
	for s.made.Len() < len(p) && s.err == nil {
		s.err = s.renderNext()
	}
	if s.made.Len() == 0 {
		return 0, s.err
	}
	return s.made.Read(p)
}

func (s *shown) renderNext() error {
	switch m := s.of; {
	case s.past.More():
		var l statementLine
		if err := s.past.Decode(&l); err != nil {
			return err
		}
		s.made.stated(m, l.Statement.Message)
	case len(s.anchored) > 0 && (len(s.rows) == 0 || s.anchored[0].After <= s.position):
		s.made.stated(m, s.anchored[0])
		s.anchored = s.anchored[1:]
	case len(s.rows) > 0:
		if v := s.rows[0].message; v != nil {
			s.position = max(s.position, v.Position)
		}
		s.made.entry(m.article(s.rows[0]))
		s.rows = s.rows[1:]
	default:
		for _, v := range m.stated.unsettled {
			s.made.stated(m, v)
		}
		s.made.foot(m)
		s.made.write(dataBegin)
		return io.EOF
	}
	return nil
}

// article is an entry as the page has it.
type article struct {
	*Message
	Choices   []choice
	Reactions []reaction
	Answered  string
	Quote     *Quote // in place of Answered, if the target is not proven
	Saved     []File
	Changes   []demes.ChangeView
}

func (m *Transcript) article(r row) *article {
	one := &article{Message: r.message, Changes: r.changes}
	if r.message != nil {
		one.Choices, one.Reactions = m.choices(r.message), m.reactions(r.message)
		m.setReply(one)
		if len(one.Files) > 0 {
			one.Saved = m.stated.files[one.ID.String()]
		}
	}
	return one
}

// setReply fills in what an article replies to. A stated quote never replaces a proven one.
func (m *Transcript) setReply(a *article) {
	position, words := m.replyTarget(a.Message)
	a.Answered = words
	if position == 0 && words != "" {
		a.Quote = m.stated.quotes[a.replyTo]
	}
}

// markup is HTML from this file. Only a constant converts to it implicitly, so a user's text cannot become one.
type markup string

// htmlBuffer holds a part of the page. It does without html/template, which makes the linker keep every exported
// method of the program.
type htmlBuffer struct{ bytes.Buffer }

// escaper makes a text safe inside an element.
var escaper = strings.NewReplacer("\x00", "\uFFFD", `"`, "&#34;", "&", "&amp;", "'", "&#39;", "+", "&#43;", "<", "&lt;", ">", "&gt;")

// write appends markup, with an escaped text in place of each %s.
func (b *htmlBuffer) write(format markup, texts ...string) {
	escaped := make([]any, len(texts))
	for i, text := range texts {
		escaped[i] = escaper.Replace(text)
	}
	fmt.Fprintf(b, string(format), escaped...)
}

const pageHead = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width">
<title>%s</title>
<style>
body { max-width: 46rem; margin: 2rem auto; padding: 0 1rem; font: 1rem/1.5 system-ui, sans-serif; color: #1d2a24; background: #fff; }
article { padding: 0.625rem 0; border-top: 1px solid #dde5df; overflow-wrap: anywhere; }
header { color: #55645c; font-size: 0.875rem; }
b { color: #1d2a24; }
p { margin: 0; white-space: pre-wrap; }
.hidden { color: #55645c; background: repeating-linear-gradient(-45deg, #eef2ef 0 6px, #fff 6px 12px); }
footer { margin-top: 2rem; color: #55645c; }
</style>
<main>
<h1 dir="auto">%s</h1>
`

func (b *htmlBuffer) head(m *Transcript) {
	head := markup(pageHead)
	if m.Format >= formatStated {
		head = statedHead
	}
	b.write(head, m.Title, m.Title)
	for _, gap := range m.Gaps() {
		b.write("<p><b>%s</b></p>\n", gap)
	}
}

func (b *htmlBuffer) entry(a *article) {
	if a.Message != nil {
		b.write("<article>\n")
		b.messageHeader(a)
		b.messageBody(a)
		b.statedFiles(a.Saved)
		b.write("</article>\n")
	}
	for _, change := range a.Changes {
		b.write("<article><header>%s UTC · <bdi>%s</bdi></header></article>\n", formatMinute(change.At.UTC()), change.Sentence())
	}
}

func (b *htmlBuffer) messageHeader(a *article) {
	b.write("<header>")
	if a.Position != 0 {
		b.write("%s · ", fmt.Sprint(a.Position))
	}
	b.write("<b><bdi>%s</bdi></b> · %s UTC", a.Author, formatMinute(a.SentAt))
	if a.Edited {
		b.write(" · edited")
	}
	if a.SharesImport {
		b.write(" · shared an imported chat")
	}
	if a.Void != "" {
		b.write(" · had no effect")
	}
	b.write("</header>\n")
	if a.Quote != nil {
		b.write("<header class=\"unproven\">In reply to a message that is not proven, <bdi>%s: %s</bdi></header>\n", a.Quote.Author, a.Quote.Text)
	} else if a.Answered != "" {
		b.write("<header>In reply to <bdi>%s</bdi></header>\n", a.Answered)
	}
}

func (b *htmlBuffer) messageBody(a *article) {
	switch {
	case a.Hidden:
		b.write(`<p class="hidden">This message is not shown.</p>`)
	case a.Text != "":
		b.write(`<p dir="auto">%s</p>`, a.Text)
	}
	b.write("\n")
	for _, name := range a.Files {
		b.write("<p>File: <bdi>%s</bdi></p>\n", name)
	}
	for _, c := range a.Choices {
		b.write(`<p dir="auto">• %s: %s`, c.Option, strings.Join(c.By, ", "))
		if len(c.Late) > 0 {
			b.write(" (next in line: %s)", strings.Join(c.Late, ", "))
		}
		b.write("</p>\n")
	}
	if a.ClosedBy != "" {
		b.write("<p dir=\"auto\">Closed by %s</p>\n", a.ClosedBy)
	}
	for _, r := range a.Reactions {
		b.write("<header><bdi>%s</bdi> <bdi>%s</bdi></header>\n", r.Emoji, strings.Join(r.By, ", "))
	}
	if a.Unproven {
		b.write("<header>After the edit, only the text is proven: not its files, or what it replies to.</header>\n")
	}
}

func (b *htmlBuffer) foot(m *Transcript) {
	b.write("<footer>\n")
	if m.HasStatements() {
		b.write("<p>No signature covers the parts in dashed frames. Anybody can have written or changed them.</p>\n")
	}
	if len(m.Signers) > 0 {
		b.write("<p>Signed as complete and unchanged:</p>\n<ul>\n")
		for _, s := range m.Signers {
			b.write("<li><b><bdi>%s</bdi></b>, %s UTC, account %s</li>\n", s.Name, formatMinute(s.At), cmp.Or(s.Account, "unknown"))
		}
		b.write("</ul>\n")
	}
	b.write("<p>This page cannot check itself. To see whether it was changed, and who has signed it, run: demes verify FILE</p>\n")
	b.write("</footer>\n</main>\n")
}

func formatMinute(t time.Time) string { return t.Format("2006-01-02 15:04") }
