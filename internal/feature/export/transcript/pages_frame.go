package transcript

import (
	"cmp"
	_ "embed" // for the style sheet
	"fmt"
	"strings"
)

//go:embed pages.css
var pagesStyle string

// beginDocument writes the head of a page or of the index. They run nothing, and load only the files of their archive.
func (w *pageWriter) beginDocument(b *htmlBuffer, title string) {
	direction := "ltr"
	if w.isRightToLeft() {
		direction = "rtl"
	}
	b.write(`<!doctype html>
<html lang="%s" dir="%s">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src 'self' file:; media-src 'self' file:">
<meta http-equiv="x-dns-prefetch-control" content="off">
<meta name="referrer" content="no-referrer">
<meta name="viewport" content="width=device-width">
<title>%s</title>
<style>
`, w.Language, direction, title)
	b.WriteString(strings.ReplaceAll(pagesStyle, "\r", "")) // a checkout may have changed the line ends
	b.write("</style>\n")
}

func (w *pageWriter) pageTitle(p *page) string {
	if p.part == 1 {
		return w.monthTitle(p.month)
	}
	return w.say("{1}, part {2}", w.monthTitle(p.month), w.digits(p.part))
}

// framed returns the current page, with links to its neighbours.
func (w *pageWriter) framed(previous, next *page) []byte {
	var b htmlBuffer
	title := w.pageTitle(w.current())
	w.beginDocument(&b, w.of.Title+" · "+title)
	b.write("<header>\n<h1><bdi>%s</bdi> <small>%s</small></h1>\n", w.of.Title, title)
	w.neighbours(&b, previous, next)
	if w.files > 0 {
		b.write("<p class=\"note\">%s</p>\n", w.say("Not proven: what photos, recordings and files contain"))
	}
	b.write("</header>\n<main>\n")
	b.Write(w.Bytes())
	b.write("</main>\n<footer>\n")
	w.neighbours(&b, previous, next)
	b.write("</footer>\n")
	return b.Bytes()
}

func (w *pageWriter) neighbours(b *htmlBuffer, previous, next *page) {
	b.write(`<div class="neighbours">`)
	if previous != nil {
		b.write(`<a rel="prev" href="%s" title="%s">‹ %s</a>`, previous.name, w.pageTitle(previous), w.say("Earlier"))
	}
	b.write(`<a rel="index" href="../%s">%s</a>`, PageName, w.say("All months"))
	if next != nil {
		b.write(`<a rel="next" href="%s" title="%s">%s ›</a>`, next.name, w.pageTitle(next), w.say("Later"))
	}
	b.write("</div>\n")
}

// index returns the page that lists all others. Its data block makes earlier releases ask for an update.
func (w *pageWriter) index() []byte {
	var b htmlBuffer
	w.beginDocument(&b, w.of.Title)
	b.write("<main>\n<h1><bdi>%s</bdi></h1>\n", w.of.Title)
	w.gaps(&b)
	for rest := w.pages; len(rest) > 0; {
		end := 1
		for end < len(rest) && rest[end].month.year == rest[0].month.year {
			end++
		}
		w.year(&b, rest[:end])
		rest = rest[end:]
	}
	w.proofNotes(&b)
	b.write("</main>\n"+dataBegin+"{\"demes_minutes\":%s}\n"+dataEnd, fmt.Sprint(w.of.Format))
	return b.Bytes()
}

// year lists the pages of a year. Those of a month that is split have their days.
func (w *pageWriter) year(b *htmlBuffer, pages []*page) {
	b.write("<h2>%s</h2>\n<ul class=\"months\">\n", w.digits(pages[0].month.year))
	for i, p := range pages {
		name := w.monthName(p.month)
		isSplit := p.part > 1 || i+1 < len(pages) && pages[i+1].part > 1
		if isSplit {
			name = w.daysTitle(p.month, p.firstDay, p.lastDay)
		}
		b.write("<li><a href=\"%s\">%s <small>%s</small></a></li>\n", pagesFolder+p.name, name, w.sayCount("Messages: {1}", int64(p.messages)))
	}
	b.write("</ul>\n")
}

// gaps writes what the file says that it lacks.
func (w *pageWriter) gaps(b *htmlBuffer) {
	add := func(key string, n int) {
		if n != 0 {
			b.write("<p class=\"gap\">%s</p>\n", w.sayCount(key, int64(n)))
		}
	}
	count := w.of.NotProven()
	add("Missing messages: {1}", w.of.Unsettled.Messages)
	add("Missing files: {1}", count.MissingFiles)
	add("Photos saved as a smaller copy: {1}", count.ReducedFiles)
	add("Imported chats that are missing or partial: {1}", count.MissingImports)
	add("Later edits, votes and reactions that are missing: {1}", w.of.Beyond)
	add("Edits, votes and reactions that were still waiting: {1}", w.of.Unsettled.Changes)
}

// proofNotes writes who has signed, and what no signature covers.
func (w *pageWriter) proofNotes(b *htmlBuffer) {
	b.write("<footer class=\"proof\">\n")
	if len(w.of.Signers) > 0 {
		b.write("<p>%s</p>\n<ul>\n", w.say("The numbered messages are signed as complete and unchanged:"))
		for _, s := range w.of.Signers {
			d, clock := w.localTime(s.At)
			b.write("<li><b><bdi>%s</bdi></b> · %s · %s <bdi>%s</bdi><br><code>%s</code></li>\n", s.Name, w.dayTitle(d), clock, offsetName(d.minutes), cmp.Or(s.Account, "?"))
		}
		b.write("</ul>\n")
	}
	for _, who := range w.of.Unsigned {
		b.write("<p>")
		b.sentence(w.say("{1} did not sign."), who.Name)
		b.write("</p>\n")
	}
	if w.of.HasStatements() {
		b.write("<p>%s</p>\n", w.say("Anybody can have written what stands beside a dashed line."))
	}
	b.write("<p>%s</p>\n", w.say("Names and the title are not proven."))
	b.write("<p>%s <code>demes chat verify FILE</code></p>\n</footer>\n", w.say("To see whether this chat was changed, check its ZIP with:"))
}
