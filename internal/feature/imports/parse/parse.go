// Package parse reads the chats that WhatsApp, Telegram Desktop and DeMes export, and stores them in one format
// (spec/formats.md#imported-chats).
//
// Its one idea: an import is a file, not a part of the log. So it can never pass for something that its people have
// signed, and sharing it is sending a file: deletion, expiry, blocking and who may post need no rules of their own.
//
//	parse.go     reads the user's file, and summarises it; archive.go finds the chat in a ZIP or folder
//	member.go    lists the files of those; files.go chooses the ones that fit, and computes their sums
//	upload.go    keeps the files that can never fit off the disk
//	survey.go    where WhatsApp's records begin; stamp.go has their times, and dates.go the order of day and month
//	whatsapp.go  its records; names.go has their authors, and body.go their texts
//	named_file.go  a file's line in any language; unused.go lists the files that no message names
//	dialect.go   how a file words WhatsApp's own parts; language.go has the phrases, and notices.go an iPhone's notices
//	telegram.go  Telegram's JSON; telegram_message.go has one message of it
//	saved.go     the chats that DeMes has saved
//	later.go     how a later export relates to earlier ones
//	bundle.go    writes and reads the file
//
// Where a reader is unsure, it keeps the text, and it lists all that it leaves out. An export is read as a stream,
// several times over, so it needs only some bytes of memory for each message.
package parse

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"compress/flate"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/files/filetype"
	"github.com/demes-chat/demes/internal/text/plaintext"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// Limits of an export.
const (
	MaxExport   = 200_000_000_000 // bytes of the file or folder
	MaxListed   = 300_000         // files in it
	MaxSize     = 2_000_000_000   // bytes of the import that is made of it
	MaxText     = 500_000_000     // bytes of the chat's text or JSON
	MaxEntries  = 100_000         // files in the import
	MaxMessages = 1_000_000
	MaxPeople   = 10_000
	MaxMessage  = 256 << 10 // bytes of one message's text: WhatsApp allows 65,536 characters
)

// maxName is how many characters of a name are kept.
const maxName = demes.MaxPastName

// entry is a message, or a line of the other messenger.
type entry struct {
	demes.ImportedMessage
	attached string // the path of its file, from the folder of the chat's text
	document string // the name to show if that file is missing
	// leftOut says why it is not imported; empty: it is a message.
	leftOut  demes.LeftOutReason
	number   int    // of its line or message in the export
	original string // what the user is shown if it is left out
}

// source is the chat in one messenger's format.
type source interface {
	// each calls do for all entries, until that fails.
	each(do func(entry) error) error
}

// Export is a chat as another messenger has saved it.
type Export struct {
	// Summary has no id, and does not say who imports it.
	Summary demes.ImportView
	// Digest is the same for all files that have the same messages and attachments.
	Digest string

	source   source
	files    map[string]*member // by fileKey
	used     map[*member]bool   // those that messages name
	textSize int64              // about the bytes of its pages, before compression

	// These are set by After.
	whole      *Export
	isIncluded []bool // for each message of whole
	was        []Ref
	origins    []Origin
}

// Reading is how an export is read.
type Reading struct {
	Dates demes.DateOrder // empty: as the file shows
	From  string          // the title of one chat, if the file has several
	Now   time.Time       // times without a zone are in this one's
	Spool Spool
	Sums  Sums // of an earlier Read; may be nil
	// Into is the chat that gets the import, and Has reports whether this device has one of its messages. If Has is
	// nil, a saved chat is read in full.
	Into demes.ChatID
	Has  func(demes.EventID) (bool, error)

	maxSize int64 // in place of MaxSize, for tests
}

func refuse(detail string, args ...any) error {
	return demes.ProblemOf(demes.CodeBadInput, "This file cannot be imported", demes.Wordsf(detail, args...))
}

func tooLarge(detail string, args ...any) error {
	return demes.Problem(demes.CodeFileTooLarge, "This export is too large", fmt.Sprintf(detail, args...))
}

// ErrTooLarge is for a file beyond MaxExport.
var ErrTooLarge = tooLarge("An export can have up to 200 GB. Export the chat without media.")

var errManyMessages = tooLarge("A chat can have up to 1,000,000 messages.")

// Read finds out what an export has. If its dates can be read in several ways, Summary.Dates lists them, and
// the first counts for the rest. If it has several chats and none is chosen, Summary has only Chats. Errors are for the
// user.
func Read(file io.ReaderAt, size int64, how Reading) (*Export, error) {
	if list := listerFor(file); list != nil {
		all, err := list(file, size)
		if err != nil {
			return nil, err
		}
		e, err := readArchive(all, how)
		if err != nil {
			return nil, err
		}
		e.Summary.Unused = e.unusedFiles()
		return e, e.chooseFiles(how)
	}
	if kind, _, _ := strings.Cut(filetype.Of(file, size, ""), "/"); kind == "image" || kind == "video" {
		return nil, errNoExport
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(io.NewSectionReader(file, 0, size)), nil }
	return readText(text{open}, size, nil, how)
}

// readText reads the text or JSON of a chat. files are those beside it.
func readText(t text, size int64, files map[string]*member, how Reading) (*Export, error) {
	if size > transcript.MaxFile {
		return nil, errLongText
	}
	e := &Export{files: files}
	if err := e.recognise(t, size, how); err != nil {
		return nil, explain(err)
	}
	if len(e.Summary.Chats) > 0 {
		return e, nil
	}
	if err := e.count(); err != nil {
		return nil, explain(err)
	}
	if e.Summary.Source == "demes" && e.textSize > MaxText { // its proofs do not count
		return nil, errLongText
	}
	isPresent := func(l demes.LeftOut) bool { return l.Reason == demes.LeftOutPresent }
	if e.Summary.Messages == 0 && slices.ContainsFunc(e.Summary.LeftOut, isPresent) {
		return nil, refuse("This chat already has all messages of the file.")
	}
	if len(e.Summary.People) == 0 {
		return nil, errNoMessages
	}
	return e, nil
}

var errLongText = tooLarge("The text of a chat can have up to 500 MB.")

var errNoMessages = refuse("It has no messages.")

// maxListedChats is how many titles a problem names.
const maxListedChats = 20

// Several returns the problem of a file with several chats, of which the user has chosen none that it has.
func Several(chats []demes.ExportedChat) error {
	var titles []string
	for _, c := range chats[:min(len(chats), maxListedChats)] {
		titles = append(titles, strconv.Quote(c.Title))
	}
	if len(chats) > maxListedChats {
		titles = append(titles, "…")
	}
	return demes.ProblemOf(demes.CodeChatAmbiguous, "Choose one of the chats in this file", demes.Wordsf("Its chats are: %s.", strings.Join(titles, ", ")))
}

// chooseChat returns the index of the chat with a title. Without a title it returns -1, unless there is only one chat.
func chooseChat(chats []demes.ExportedChat, title string) (int, error) {
	if title == "" && len(chats) == 1 {
		return 0, nil
	}
	if title == "" {
		return -1, nil
	}
	at := slices.IndexFunc(chats, func(c demes.ExportedChat) bool { return c.Title == title })
	if at < 0 {
		at = slices.IndexFunc(chats, func(c demes.ExportedChat) bool { return fileKey(c.Title) == fileKey(cleanName(title)) })
	}
	if at < 0 {
		return at, Several(chats)
	}
	return at, nil
}

// explain converts a read error into an error for the user.
func explain(err error) error {
	var known *demes.Error
	_, isCorrupt := errors.AsType[flate.CorruptInputError](err)
	badZip := errors.Is(err, zip.ErrFormat) || errors.Is(err, zip.ErrChecksum)
	badArchive := badZip || errors.Is(err, tar.ErrHeader) || isCorrupt
	truncated := errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, plaintext.ErrCutShort)
	switch {
	case err == nil || errors.As(err, &known):
		return err
	case errors.Is(err, plaintext.ErrEncoding):
		return refuse("It is cut short, or is not text in UTF-8 or UTF-16. If you have saved it in an editor, use the file as the messenger made it.")
	case errors.Is(err, plaintext.ErrWide):
		return refuse("It looks like UTF-32, or like UTF-16 without a byte order mark. If you have saved it in an editor, use the file as the messenger made it.")
	case errors.Is(err, bufio.ErrTooLong):
		return errLongMessage
	case errors.Is(err, zip.ErrAlgorithm):
		return refuse("The archive is packed in a way that DeMes does not know. Use the file as the messenger made it.")
	case badArchive || truncated:
		return errDamagedExport
	}
	return err
}

var errDamagedExport = refuse("It is damaged or cut short. Export the chat again.")

var errLongMessage = refuse("One of its messages has more than 256 KiB of text.")

// text opens the chat's text, as often as needed.
type text struct{ open func() (io.ReadCloser, error) }

// read passes it on as UTF-8, with clean line ends.
func (t text) read(do func(*bufio.Reader) error) error {
	raw, err := t.open()
	if err != nil {
		return err
	}
	defer func() { _ = raw.Close() }()
	return do(bufio.NewReaderSize(plaintext.NewReader(bufio.NewReaderSize(raw, 64<<10)), 64<<10))
}

// recognise chooses the messenger by the content: names get changed.
func (e *Export) recognise(t text, size int64, how Reading) error {
	var head []byte
	if err := t.read(func(r *bufio.Reader) error {
		peeked, _ := r.Peek(512)
		head = bytes.TrimSpace(peeked)
		return nil
	}); err != nil {
		return err
	}
	switch {
	case mayBeSaved(head):
		return e.readSaved(t, head, how)
	case size > MaxText:
		return errLongText
	case bytes.HasPrefix(head, []byte("{")):
		return e.readTelegram(t, how)
	}
	w, err := readWhatsApp(t, how, func(name string) bool { return len(e.files) > 0 && e.files[fileKey(name)] != nil })
	if err != nil {
		return err
	}
	e.Summary.Source, e.source = "whatsapp", w
	if len(w.readings) > 1 {
		e.Summary.Dates = w.readings
	}
	return nil
}

var errHTML = refuse("It is a web page. In Telegram Desktop, export the chat again, and choose the format JSON.")

// messages calls do for each new message, with its file if the export has that. It passes all other entries to skip.
func (e *Export) messages(do func(demes.ImportedMessage, *member) error, skip func(entry)) error {
	number, place := 0, 0
	return e.source.each(func(one entry) error {
		m, file := one.ImportedMessage, e.files[fileKey(one.attached)]
		if file != nil && file.isOverLimit {
			one.document, file = file.shownName(), nil
		}
		m.Name, m.Missing = cleanName(m.Name), m.Missing || one.attached != "" && file == nil
		if m.Missing && one.document != "" {
			m.Text = withDocument(one.document, m.Text)
		}
		isEmpty := m.Text == "" && file == nil && !m.Missing
		if isEmpty && one.leftOut == "" {
			one.leftOut = demes.LeftOutEmpty
		}
		if one.leftOut == "" {
			place++
		}
		switch {
		case one.leftOut != "" || e.whole != nil && !e.isIncluded[place-1]:
			skip(one)
			return nil
		case number == MaxMessages:
			return errManyMessages
		case len(m.Text) > MaxMessage:
			return errLongMessage
		}
		number++
		m.Number = number
		return do(m, file)
	})
}

// withDocument returns a text that begins with the name of a missing document. WhatsApp's caption may do so already.
func withDocument(name, text string) string {
	if strings.HasPrefix(text, name) {
		return text
	}
	return richtext.Simplify(strings.TrimRight(richtext.Escape(trim(name))+"\n"+text, " \n"))
}

const (
	// maxLeftOutLines is how many lines a summary shows for each reason.
	maxLeftOutLines = 1000
	// maxLeftOutText is how many characters it shows of each.
	maxLeftOutText = 300
)

// countSkipped adds an entry that is not imported to the summary.
func (e *Export) countSkipped(one entry) {
	s := &e.Summary
	if one.leftOut == "" {
		s.Known++
		return
	}
	s.Skipped++
	at := slices.IndexFunc(s.LeftOut, func(l demes.LeftOut) bool { return l.Reason == one.leftOut })
	if at < 0 {
		at, s.LeftOut = len(s.LeftOut), append(s.LeftOut, demes.LeftOut{Reason: one.leftOut})
	}
	l := &s.LeftOut[at]
	l.Count++
	if len(l.Lines) < maxLeftOutLines {
		l.Lines = append(l.Lines, demes.LeftOutLine{Number: one.number, Text: fmt.Sprintf("%.*s", maxLeftOutText, withoutMarks(one.original))})
	}
}

// count fills in the summary anew.
func (e *Export) count() error {
	e.Summary, e.used = demes.ImportView{Source: e.Summary.Source, Dates: e.Summary.Dates, OverLimit: e.Summary.OverLimit, Unused: e.Summary.Unused}, map[*member]bool{}
	e.textSize = 0
	s, written, digest := &e.Summary, map[string]int{}, sha256.New()
	err := e.messages(func(m demes.ImportedMessage, file *member) error {
		if !m.Doubtful { // it may have no author
			written[m.Name]++
		}
		if len(written) > MaxPeople {
			return tooLarge("A chat can have up to 10,000 people.")
		}
		s.Messages++
		e.textSize += int64(len(m.Name) + len(m.Text) + messageOverhead)
		if s.First.IsZero() || m.SentAt.Before(s.First) {
			s.First = m.SentAt.UTC()
		}
		if m.SentAt.After(s.Last) {
			s.Last = m.SentAt.UTC()
		}
		if file != nil {
			s.Files++
			e.used[file] = true
			e.textSize += int64(len(file.name))
			_, _ = fmt.Fprintf(digest, "%x ", file.sum)
		} else if m.Missing {
			s.Missing++
		}
		_, _ = fmt.Fprintf(digest, "%q %s %q %t\n", m.Name, m.SentAt.Format(time.DateTime), m.Text, file != nil)
		return nil
	}, e.countSkipped)
	s.People = slices.SortedFunc(maps.Keys(written), func(a, b string) int { return cmp.Or(cmp.Compare(written[b], written[a]), cmp.Compare(a, b)) })
	s.People, s.Authors = append([]string{}, s.People...), []demes.ImportAuthor{} // a later export may add only doubtful lines
	for _, name := range s.People {
		s.Authors = append(s.Authors, demes.ImportAuthor{Name: name, Messages: written[name]})
	}
	e.Digest = hex.EncodeToString(digest.Sum(nil))
	return err
}

// Overlap reports whether an export may have messages of an earlier import. They share a person, and either a time or
// their number of messages, as when the dates are read in another order.
func Overlap(export, earlier demes.ImportView) bool {
	together := !export.First.After(earlier.Last) && !earlier.First.After(export.Last)
	people := map[string]bool{}
	for _, name := range earlier.People {
		people[name] = true
	}
	return (together || export.Messages == earlier.Messages) && slices.ContainsFunc(export.People, func(name string) bool { return people[name] })
}

// Match assigns member accounts to the export's authors, by name. It fails if the export has no such name.
func (e *Export) Match(members map[string]demes.AccountID) error {
	for _, name := range slices.Sorted(maps.Keys(members)) {
		at := slices.Index(e.Summary.People, cleanName(name))
		if at < 0 {
			return demes.ProblemOf(demes.CodeBadInput, "The export has no such name", demes.Wordsf("Nobody in it is called %.100q.", name))
		}
		e.Summary.Authors[at].Account = members[name].String()
	}
	return nil
}
