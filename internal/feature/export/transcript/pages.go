package transcript

import (
	"fmt"
	"sort"
)

// An archive of formatPages has an index, pages by month, and the proof as JSON Lines. Verify renders the pages again
// and compares their bytes. So whatever changes their markup needs a new format, and this one must stay.

const (
	// ProofName is the name of the JSON Lines in an archive with pages.
	ProofName   = "chat.jsonl"
	pagesFolder = "pages/"

	// A page ends when it has reached one of these, which bound a browser's memory.
	pageItems, pageBytes, pageFiles = 1000, 400 << 10, 100
	// maxMonthBreaks bounds the index if the times of a chat jump back and forth. Later pages end only when they are full.
	maxMonthBreaks = 5000
)

// page is a run of items in one month.
type page struct {
	name         string // in pagesFolder
	month        month
	part         int // from 1, within the month
	firstDay     int
	lastDay      int
	messages     int
	lastPosition uint64 // on this page or an earlier one
}

// pageWriter divides a transcript into pages. It holds one at a time.
type pageWriter struct {
	*Locale
	of    *Transcript
	emit  func(name string, content []byte) error
	pages []*page
	pageBody
}

// pageBody is the state of the page that is being written.
type pageBody struct {
	htmlBuffer
	items, files int
	day          day    // of the last heading
	run          Kind   // of the open section of unproven messages
	author       string // of the last message, if the next may continue it
}

// renderPages calls emit for each page and then for the index, until that fails.
func (m *Transcript) renderPages(emit func(name string, content []byte) error) error {
	w := &pageWriter{Locale: m.Locale, of: m, emit: emit}
	if err := m.eachItem(w.add); err != nil {
		return err
	}
	if err := w.endPage(nil); err != nil {
		return err
	}
	return emit(PageName, w.index())
}

func (w *pageWriter) current() *page { return w.pages[len(w.pages)-1] }

func (w *pageWriter) add(it *item) error {
	today, clock := w.localTime(it.time())
	if w.needsPage(today.month) {
		if err := w.beginPage(today); err != nil {
			return err
		}
	}
	if it.kind != w.run {
		w.endRun()
	}
	if today != w.day {
		w.dayHeading(today)
	}
	if it.kind != w.run {
		w.beginRun(it.kind)
	}
	w.items++
	if it.change != nil {
		w.changeLine(it.change, clock)
		return nil
	}
	w.message(it, clock)
	p := w.current()
	p.messages++
	p.lastPosition = max(p.lastPosition, it.Position)
	return nil
}

func (w *pageWriter) needsPage(in month) bool {
	if len(w.pages) == 0 {
		return true
	}
	isFull := w.items >= pageItems || w.Len() >= pageBytes || w.files >= pageFiles
	isOtherMonth := in != w.current().month && len(w.pages) < maxMonthBreaks
	return isFull || isOtherMonth
}

func (w *pageWriter) beginPage(first day) error {
	next := &page{month: first.month, part: 1, firstDay: first.number}
	next.name = fmt.Sprintf("%04d-%04d-%02d.html", len(w.pages)+1, first.year, first.month.number)
	if len(w.pages) > 0 {
		next.lastPosition = w.current().lastPosition
		if w.current().month == next.month {
			next.part = w.current().part + 1
		}
	}
	err := w.endPage(next)
	w.pages = append(w.pages, next)
	w.pageBody = pageBody{}
	return err
}

// endPage emits the current page, if there is one. next is nil after the last.
func (w *pageWriter) endPage(next *page) error {
	if len(w.pages) == 0 {
		return nil
	}
	w.endRun()
	w.current().lastDay = w.day.number
	var previous *page
	if len(w.pages) > 1 {
		previous = w.pages[len(w.pages)-2]
	}
	return w.emit(pagesFolder+w.current().name, w.framed(previous, next))
}

// addressOf returns the link to a message that has been written, or "" for a later one.
func (w *pageWriter) addressOf(position uint64) string {
	at := sort.Search(len(w.pages), func(i int) bool { return w.pages[i].lastPosition >= position })
	if at == len(w.pages) {
		return ""
	}
	return fmt.Sprintf("%s#m%d", w.pages[at].name, position)
}
