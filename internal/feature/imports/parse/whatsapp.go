package parse

import (
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// whatsApp is the text of a chat, with what has been learned about it.
type whatsApp struct {
	text     text
	zone     *time.Location
	starts   []candidate // the lines with which records begin
	readings []demes.DateReading
	dialect  *dialect
	longer   map[string]bool // beginnings of names that have a colon
	title    string          // the first name of an iPhone's file, if it has a colon
}

// record is a line with a stamp, and the lines that continue it.
type record struct {
	line    int
	at      time.Time
	stamp   string // as it is written, with any direction mark before it
	rest    string // all behind the stamp
	isFirst bool
}

// readWhatsApp finds the records of a text, and learns how it words its own parts. has reports whether
// the export has a file.
func readWhatsApp(t text, how Reading, has func(file string) bool) (*whatsApp, error) {
	s, err := surveyText(t, how, has)
	if err != nil {
		return nil, err
	}
	w := &whatsApp{text: t, zone: how.Now.Location(), readings: s.readings}
	w.starts = slices.DeleteFunc(s.candidates, func(c candidate) bool { return c.isText })
	habits, names := newHabits(s.language, s.shapes[0].end != ' ', has), beginnings{}
	err = w.records(func(r record) error {
		if r.isFirst {
			w.title = titleWithColon(r, s.language)
		}
		if name, body, hasName := w.cutAuthor(r.rest); hasName && r.stamp != "" {
			habits.add(r, name, body)
			names.add(name, body)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	w.dialect = habits.dialect()
	w.longer, err = w.longerNames(names)
	return w, err
}

// records calls do for each record. A line before the first stamp is a record without one.
func (w *whatsApp) records(do func(record) error) error {
	var last record
	var rest strings.Builder
	end := func() error {
		last.rest = strings.TrimRight(rest.String(), " \t\n")
		rest.Reset()
		if last.line == 0 {
			return nil
		}
		return do(last)
	}
	starts := w.starts
	err := eachLine(w.text, func(number int, line string) error {
		switch {
		case len(starts) > 0 && int(starts[0].line) == number:
			err, c := end(), starts[0]
			last = record{line: number, at: time.Unix(c.at, 0).In(w.zone), stamp: line[:c.rest], isFirst: last.line == 0}
			starts = starts[1:]
			rest.WriteString(line[c.rest:])
			return err
		case rest.Len() > MaxMessage+1024:
			return errLongMessage
		case last.line != 0:
			rest.WriteString("\n" + line)
		case trim(line) != "":
			return do(record{line: number, rest: line})
		}
		return nil
	})
	if err != nil {
		return err
	}
	return end()
}

// nobody is the name of a doubtful line that has none.
const nobody = "?"

func (w *whatsApp) each(do func(entry) error) error {
	hasMessage := false
	return w.records(func(r record) error {
		e := entry{leftOut: demes.LeftOutNotice}
		name, body, hasName := w.cutAuthor(r.rest)
		switch {
		case r.stamp == "":
			e.leftOut = demes.LeftOutHeading
		case hasName:
			if w.longer[name] {
				more, after, _ := cutName(body)
				name, body = name+": "+more, after
			}
			e = w.dialect.readBody(r, name, body)
		case hasMessage && noticeIn(r.rest) == noNotice: // somebody may have pasted it, as from a log
			e = entry{}
			e.Name, e.Text, e.Doubtful = nobody, trim(r.rest), true
		}
		e = w.withNamedFile(e, r)
		hasMessage = hasMessage || e.leftOut == ""
		e.SentAt, e.number, e.original = r.at, r.line, r.stamp+r.rest
		return do(e)
	})
}
