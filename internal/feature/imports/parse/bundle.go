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
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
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
	maxPages = MaxText/pageBytes + MaxMessages/pageMessages + 2
	// sniffed is how much of a file is looked at for its type.
	sniffed = 64 << 10
)

// Manifest says what a bundle has.
type Manifest struct {
	Format  int              `json:"format"`
	Digest  string           `json:"digest"`
	Summary demes.ImportView `json:"summary"`
	Pages   []int            `json:"pages"` // the number of the last message of each
	// IsWhole is false in the bundles of earlier releases, which left out what other imports had.
	IsWhole bool  `json:"whole,omitempty"`
	Later   Later `json:"later,omitzero"`
	// IsEscaped is false in the bundles of earlier releases, which wrote Telegram's italics between single stars.
	IsEscaped bool `json:"escaped,omitempty"`
}

// stored is a message in a page.
type stored struct {
	demes.ImportedMessage
	Entry int           `json:"entry,omitempty"`      // its file is files/ENTRY
	Sum   merge.FileSum `json:"sum,omitempty,string"` // of that file
	Place int           `json:"place,omitempty"`      // in the export, from 1; 0: its number
	Was   Ref           `json:"was,omitzero"`         // the id that it keeps
}

// Write writes the export as a bundle, which is a ZIP archive.
func (e *Export) Write(to io.Writer) error {
	w := &writer{Writer: zip.NewWriter(to), files: map[*member]stored{}}
	summary := e.Summary
	summary.LeftOut, summary.Known, summary.OverLimit, summary.Unused = nil, 0, nil, nil // they are for the importer alone
	err := e.writeMessages(w, true)
	m := Manifest{Format: format, Digest: e.Digest, Summary: summary, Pages: w.pages, IsWhole: true, IsEscaped: true, Later: Later{Origins: e.origins}}
	if err == nil && e.Summary.Known > 0 {
		err = e.writeMessages(w, false)
		m.Later.Extent, m.Later.Repeats = e.Extent(), w.pages[len(m.Pages):]
	}
	if err == nil {
		err = w.putJSON(manifestName, m)
	}
	return explain(cmp.Or(err, w.Close()))
}

type writer struct {
	*zip.Writer
	files map[*member]stored // a sticker may be sent many times
	page  []stored
	size  int
	pages []int
	count int
}

// add writes a message under the next number. m.Number is its place in the export.
func (w *writer) add(m stored, file *member) error {
	if _, has := w.files[file]; file != nil && !has {
		if err := w.putFile(file); err != nil {
			return err
		}
	}
	w.count++
	if m.Number != w.count {
		m.Place, m.Number = m.Number, w.count
	}
	m.SentAt, m.File, m.Entry, m.Sum = m.SentAt.UTC(), w.files[file].File, w.files[file].Entry, w.files[file].Sum
	w.page, w.size = append(w.page, m), w.size+len(m.Text)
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
	return w.putJSON(pageName(len(w.pages)-1), page)
}

func (w *writer) putJSON(name string, value any) error {
	part, err := w.Create(name)
	if err != nil {
		return err
	}
	return json.NewEncoder(part).Encode(value)
}

// pageName returns the name of a page's part. Pages are counted from 0.
func pageName(at int) string { return fmt.Sprintf("pages/%d.json", at+1) }

// fileName returns the name of a file's part.
func fileName(entry int) string { return "files/" + strconv.Itoa(entry) }

// createFile begins the part of a file. It is not compressed, so that a player can seek in it.
func (w *writer) createFile(entry int) (io.Writer, error) {
	return w.CreateHeader(&zip.FileHeader{Name: fileName(entry), Method: zip.Store})
}

func (w *writer) putFile(file *member) error {
	content, err := file.open()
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
	name := file.shownName()
	claim := typeByEnding[path.Ext(fileKey(name))]
	if file.isVoice {
		claim = cmp.Or(claim, "audio/mpeg") // the one sound format that its content may not reveal
	}
	media := filetype.Of(bytes.NewReader(head), int64(len(head)), cmp.Or(claim, "application/octet-stream"))
	w.files[file] = stored{ImportedMessage: demes.ImportedMessage{File: &demes.ImportedFile{Name: name, Type: media, Size: size, Voice: file.isVoice}}, Entry: number, Sum: file.sum}
	return err
}

// typeByEnding has the formats that may tell their type only at their end.
var typeByEnding = map[string]string{".mp4": "video/mp4", ".mov": "video/quicktime", ".m4a": "audio/mp4"}

// Bundle is an import. It may come from another member, so nothing in it is trusted. It is not safe for concurrent use.
type Bundle struct {
	Manifest
	file  io.ReaderAt
	parts map[string]*zip.File
	ends  []int            // Pages, and then Later.Repeats
	cache map[int][]stored // some pages that were read for single messages

	sums      map[int]merge.FileSum // by entry: those that were computed
	sumBudget int64                 // bytes that may still be read for that
}

var errDamaged = demes.Problem(demes.CodeBadInput, "This import cannot be read", "The import is damaged. Delete it, and import the chat again.")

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
	b := &Bundle{file: file, parts: map[string]*zip.File{}, cache: map[int][]stored{}, sums: map[int]merge.FileSum{}, sumBudget: size}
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
	b.ends = slices.Concat(m.Pages, m.Later.Repeats)
	validCount := len(m.Pages) > 0 && len(b.ends) <= maxPages
	validRange := validCount && b.ends[0] >= 1 && b.ends[len(b.ends)-1] <= MaxMessages
	validPeople := max(len(m.Summary.Authors), len(m.Later.Extent.Authors)) <= MaxPeople
	validOrigins := len(m.Later.Origins) <= MaxOrigins && !slices.ContainsFunc(m.Later.Origins, func(o Origin) bool { return !o.IsValid() })
	validPages := validRange && slices.IsSorted(b.ends)
	if !validPages || !validPeople || !validOrigins {
		return nil, errDamaged
	}
	m.Summary = cleanSummary(m)
	if len(m.Later.Repeats) > 0 {
		m.Later.Extent.Messages = b.ends[len(b.ends)-1]
		m.Later.Extent.Authors = cleanAuthors(m.Later.Extent.Authors)
	}
	b.Manifest = m
	return b, nil
}

// cleanSummary returns the summary of an untrusted manifest, with only the fields that its creator may set.
func cleanSummary(m Manifest) demes.ImportView {
	s := m.Summary
	out := demes.ImportView{Source: "whatsapp", Messages: m.Pages[len(m.Pages)-1], First: s.First, Last: s.Last, Files: s.Files, Missing: s.Missing, Skipped: s.Skipped}
	if s.Source == "telegram" || s.Source == "demes" {
		out.Source = s.Source
	}
	out.Authors = cleanAuthors(s.Authors)
	for _, a := range out.Authors {
		out.People = append(out.People, a.Name)
	}
	return out
}

func cleanAuthors(authors []demes.ImportAuthor) []demes.ImportAuthor {
	out := []demes.ImportAuthor{}
	for _, a := range authors {
		if _, err := demes.ParseAccountID(a.Account); err != nil {
			a.Account = ""
		}
		a.Name = cleanName(a.Name)
		out = append(out, a)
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
		first = b.ends[at-1] + 1
	}
	if err := b.readJSON(pageName(at), &page); err != nil {
		return nil, err
	}
	if len(page) != b.ends[at]-first+1 || len(page) > pageMessages {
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

// Messages returns up to limit added messages that follow a number. It returns fewer if they are very long.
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
	if number < 1 || number > b.Extent().Messages {
		return demes.ImportedFile{}, nil, none
	}
	m, err := b.find(number)
	if err != nil {
		return demes.ImportedFile{}, nil, err
	}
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

// Message returns the message with a number, which must exist.
func (b *Bundle) Message(number int) (demes.ImportedMessage, error) {
	m, err := b.find(number)
	return m.ImportedMessage, err
}

// maxCachedPages suffices for a reader who alternates between added messages and repeats.
const maxCachedPages = 4

func (b *Bundle) find(number int) (stored, error) {
	at, _ := slices.BinarySearch(b.ends, number)
	if b.cache[at] == nil {
		page, err := b.page(at)
		if err != nil {
			return stored{}, err
		}
		if len(b.cache) == maxCachedPages {
			clear(b.cache)
		}
		b.cache[at] = page
	}
	return b.cache[at][number-b.cache[at][0].Number], nil
}
