package parse

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"sort"
	"strconv"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/filetype"
	"github.com/demes-chat/demes/internal/text/filename"
)

const (
	format       = 1
	manifestName = "import.json"

	// A page ends after so many messages, or bytes of text.
	pageMessages = 500
	pageBytes    = 128 << 10
	// maxPartSize bounds a page or the manifest as JSON, in which a byte can become six.
	maxPartSize = 4 << 20
	// maxPages is what MaxText can fill, and as many again that are full by their count.
	maxPages = MaxText/pageBytes + MaxMessages/pageMessages + 1
	// sniffed is how much of a file is looked at for its type.
	sniffed = 64 << 10
)

// Manifest says what a bundle has.
type Manifest struct {
	Format  int              `json:"format"`
	Digest  string           `json:"digest"`
	Summary demes.ImportView `json:"summary"`
	Pages   []int            `json:"pages"` // the number of the last message of each
}

// stored is a message in a page.
type stored struct {
	demes.ImportedMessage
	Entry int `json:"entry,omitempty"` // its file is files/ENTRY
}

// Write writes the export as a bundle, which is a ZIP archive.
func (e *Export) Write(to io.Writer) error {
	w := &writer{Writer: zip.NewWriter(to), files: map[*zip.File]stored{}}
	summary := e.Summary
	summary.LeftOut, summary.Known = nil, 0 // they are for the importer alone
	err := e.messages(w.add, func(entry) {})
	if err == nil {
		err = w.endPage()
	}
	if err == nil {
		err = w.putJSON(manifestName, Manifest{format, e.Digest, summary, w.pages})
	}
	return explain(cmp.Or(err, w.Close()))
}

type writer struct {
	*zip.Writer
	files map[*zip.File]stored // a sticker may be sent many times
	page  []stored
	size  int
	pages []int
}

func (w *writer) add(m demes.ImportedMessage, file *zip.File) error {
	if _, has := w.files[file]; file != nil && !has {
		if err := w.putFile(file); err != nil {
			return err
		}
	}
	m.SentAt, m.File = m.SentAt.UTC(), w.files[file].File
	w.page, w.size = append(w.page, stored{m, w.files[file].Entry}), w.size+len(m.Text)
	if len(w.page) < pageMessages && w.size < pageBytes {
		return nil
	}
	return w.endPage()
}

func (w *writer) endPage() error {
	if len(w.page) == 0 {
		return nil
	}
	page := w.page
	w.pages, w.page, w.size = append(w.pages, page[len(page)-1].Number), w.page[:0], 0
	return w.putJSON(fmt.Sprintf("pages/%d.json", len(w.pages)), page)
}

func (w *writer) putJSON(name string, value any) error {
	part, err := w.Create(name)
	if err != nil {
		return err
	}
	return json.NewEncoder(part).Encode(value)
}

// fileName returns the name of a file's part.
func fileName(entry int) string { return "files/" + strconv.Itoa(entry) }

// createFile begins the part of a file. It is not compressed, so that a player can seek in it.
func (w *writer) createFile(entry int) (io.Writer, error) {
	return w.CreateHeader(&zip.FileHeader{Name: fileName(entry), Method: zip.Store})
}

func (w *writer) putFile(file *zip.File) error {
	content, err := file.Open()
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	number := len(w.files) + 1
	part, err := w.createFile(number)
	if err != nil {
		return err
	}
	head, err := io.ReadAll(io.LimitReader(content, sniffed))
	if err != nil {
		return err
	}
	size, err := io.Copy(part, io.MultiReader(bytes.NewReader(head), content))
	name := filename.Line(withoutMarks(file.Name), demes.MaxFileName)
	media := filetype.Of(bytes.NewReader(head), int64(len(head)), cmp.Or(typeByEnding[path.Ext(fileKey(name))], "application/octet-stream"))
	w.files[file] = stored{demes.ImportedMessage{File: &demes.ImportedFile{Name: name, Type: media, Size: size}}, number}
	return err
}

// typeByEnding has the formats that may tell their type only at their end.
var typeByEnding = map[string]string{".mp4": "video/mp4", ".mov": "video/quicktime", ".m4a": "audio/mp4"}

// Bundle is an import. It may come from another member, so nothing in it is trusted.
type Bundle struct {
	Manifest
	file  io.ReaderAt
	parts map[string]*zip.File
}

var errDamaged = demes.Problem(demes.CodeBadInput, "This import cannot be read", "It is damaged. Delete it, and import the chat again.")

// damaged maps a read error to errDamaged, except for timeouts and for disk and network errors that are worded for
// the user already.
func damaged(err error) error {
	var timeout interface{ Timeout() bool }
	if errors.As(err, &timeout) && timeout.Timeout() {
		return err
	}
	if known := (*demes.Error)(nil); errors.As(err, &known) && known.Code != demes.CodeFileTooLarge {
		return err
	}
	return errDamaged
}

// Open reads the manifest of a bundle. Errors are for the user.
func Open(file io.ReaderAt, size int64) (*Bundle, error) {
	archive, err := openZip(file, size, MaxEntries+maxPages+1)
	if err != nil {
		return nil, damaged(err)
	}
	b := &Bundle{file: file, parts: map[string]*zip.File{}}
	for _, f := range archive.File {
		b.parts[f.Name] = f
	}
	var m Manifest
	if err := b.readJSON(manifestName, &m); err != nil {
		return nil, err
	}
	if m.Format > format {
		return nil, demes.Problem(demes.CodeNeedsUpdate, "This import needs a newer version of DeMes", "It is kept, and you can read it after the update.")
	}
	validCount := len(m.Pages) > 0 && len(m.Pages) <= maxPages
	validRange := validCount && m.Pages[0] >= 1 && m.Pages[len(m.Pages)-1] <= MaxMessages
	if !validRange || !slices.IsSorted(m.Pages) || len(m.Summary.Authors) > MaxPeople {
		return nil, errDamaged
	}
	b.Manifest = Manifest{m.Format, m.Digest, cleanSummary(m), m.Pages}
	return b, nil
}

// cleanSummary returns the summary of an untrusted manifest, with only the fields that its creator may set.
func cleanSummary(m Manifest) demes.ImportView {
	s := m.Summary
	out := demes.ImportView{Source: "whatsapp", Messages: m.Pages[len(m.Pages)-1], First: s.First, Last: s.Last, Files: s.Files, Missing: s.Missing, Skipped: s.Skipped}
	if s.Source == "telegram" {
		out.Source = s.Source
	}
	for _, a := range s.Authors {
		if _, err := demes.ParseAccountID(a.Account); err != nil {
			a.Account = ""
		}
		a.Name = cleanName(a.Name)
		out.People, out.Authors = append(out.People, a.Name), append(out.Authors, a)
	}
	return out
}

func (b *Bundle) readJSON(name string, into any) error {
	part := b.parts[name]
	if part == nil || part.UncompressedSize64 > maxPartSize {
		return errDamaged
	}
	content, err := part.Open()
	if err != nil {
		return damaged(err)
	}
	defer func() { _ = content.Close() }()
	if err := json.NewDecoder(content).Decode(into); err != nil {
		return damaged(err)
	}
	return nil
}

// page returns the messages of a page, counted from 0.
func (b *Bundle) page(at int) (page []stored, err error) {
	first := 1
	if at > 0 {
		first = b.Pages[at-1] + 1
	}
	if err := b.readJSON(fmt.Sprintf("pages/%d.json", at+1), &page); err != nil {
		return nil, err
	}
	if len(page) != b.Pages[at]-first+1 || len(page) > pageMessages {
		return nil, errDamaged
	}
	for i := range page {
		m := &page[i]
		m.Number, m.Name = first+i, cleanName(m.Name)
		if m.File != nil {
			m.File.Name = filename.Line(m.File.Name, demes.MaxFileName)
		}
	}
	return page, nil
}

// Messages returns up to limit messages that follow a number. It returns fewer if they are very long.
func (b *Bundle) Messages(after, limit int) (demes.ImportedPage, error) {
	out, size := demes.ImportedPage{Messages: []demes.ImportedMessage{}}, 0
	for at, _ := slices.BinarySearch(b.Pages, after+1); at < len(b.Pages); at++ {
		page, err := b.page(at)
		if err != nil {
			return out, err
		}
		for _, m := range page {
			if m.Number <= after {
				continue
			}
			if len(out.Messages) == limit || size > maxPartSize {
				out.Next = m.Number - 1
				return out, nil
			}
			out.Messages, size = append(out.Messages, m.ImportedMessage), size+len(m.Text)
		}
	}
	return out, nil
}

// File returns the file of a message.
func (b *Bundle) File(number int) (demes.ImportedFile, *io.SectionReader, error) {
	none := demes.Problem(demes.CodeUnknownFile, "This imported message has no file", "The export may have been made without media.")
	at, _ := slices.BinarySearch(b.Pages, number)
	if number < 1 || at == len(b.Pages) {
		return demes.ImportedFile{}, nil, none
	}
	page, err := b.page(at)
	if err != nil {
		return demes.ImportedFile{}, nil, err
	}
	m := page[number-page[0].Number]
	if !b.hasFile(m) {
		return demes.ImportedFile{}, nil, none
	}
	content, err := b.content(m)
	return *m.File, content, err
}

func (b *Bundle) hasFile(m stored) bool { return m.File != nil && b.parts[fileName(m.Entry)] != nil }

// content returns the bytes of a message's file, which it must have.
func (b *Bundle) content(m stored) (*io.SectionReader, error) {
	part := b.parts[fileName(m.Entry)]
	offset, err := part.DataOffset()
	if err != nil || part.Method != zip.Store || part.UncompressedSize64 > MaxSize {
		return nil, damaged(err)
	}
	return io.NewSectionReader(b.file, offset, int64(part.UncompressedSize64)), nil
}

// Page returns the messages of a page, counted from 0.
func (b *Bundle) Page(at int) ([]demes.ImportedMessage, error) {
	page, err := b.page(at)
	messages := make([]demes.ImportedMessage, len(page))
	for i, m := range page {
		messages[i] = m.ImportedMessage
	}
	return messages, err
}

// CountBefore returns how many messages precede the first one that was sent at or after t. It uses a binary
// search, so it is approximate where an export's times are out of order.
func (b *Bundle) CountBefore(t time.Time) (count int, err error) {
	count = b.Summary.Messages
	sort.Search(len(b.Pages), func(at int) bool {
		page, pageErr := b.page(at)
		err = cmp.Or(err, pageErr)
		first := slices.IndexFunc(page, func(m stored) bool { return !m.SentAt.Before(t) })
		if first >= 0 {
			count = page[first].Number - 1
		}
		return first >= 0
	})
	return count, err
}
