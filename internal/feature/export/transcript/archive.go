package transcript

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"
)

const (
	// PageName is the name of the page in an archive.
	PageName = "chat.html"
	zipMagic = "PK\x03\x04"
	// maxStem and maxExtension limit the parts of a file's name, in bytes. Windows limits a whole path to 260.
	maxStem, maxExtension = 80, 16
	// maxBuffered limits an archive that is verified from a stream. Its directory is at the end, so it is held in memory.
	maxBuffered = 128 << 20
)

var (
	// safePath matches the paths of files. The number makes them unique, and none a reserved name of Windows.
	safePath    = regexp.MustCompile(`^files/\d+-[\pL\pM\pN._-]*$`)
	unsafeRunes = regexp.MustCompile(`[^\pL\pM\pN_-]+`)
	// extensions has the types that a page shows whatever their files are called.
	extensions = map[string]string{
		"image/jpeg": "jpg", "image/png": "png", "image/gif": "gif", "image/webp": "webp", "image/avif": "avif",
		"audio/ogg": "ogg", "audio/webm": "weba", "audio/mp4": "m4a",
	}

	errLargeStream = errors.New("a ZIP of this size can be checked only as a file, with: demes chat verify FILE")
)

// File is a file of a message. Outside an archive, it has only a name.
type File struct {
	Name    string `json:"name"`
	Path    string `json:"path,omitempty"`
	SHA256  string `json:"sha256,omitempty"`  // it reveals damage, but nobody has signed it
	Reduced bool   `json:"reduced,omitempty"` // the archive has a smaller copy
	Missing bool   `json:"missing,omitempty"` // it was out of reach; with a path, only its end
	Voice   bool   `json:"voice,omitempty"`   // a voice message; from formatPages on
	Spoiler bool   `json:"spoiler,omitempty"` // it is covered until the reader asks for it; from formatMarks3 on
}

func (f File) normalPath() string { return norm.NFC.String(f.Path) }

// Archive writes a ZIP as a stream: first the files, then the page, which can therefore name those that failed.
type Archive struct {
	zip            *zip.Writer
	files          int
	keepsTarEnding bool
}

// NewArchive begins an archive.
func NewArchive(to io.Writer) *Archive { return &Archive{zip: zip.NewWriter(to)} }

// Add stores a file. It fails only if writing does: a file that cannot be read to its end is marked as missing.
func (a *Archive) Add(name, mediaType string, sent time.Time, content io.Reader) (File, error) {
	a.files++
	f := File{Name: name, Path: a.pathFor(name, mediaType)}
	to, err := a.zip.CreateHeader(&zip.FileHeader{Name: f.Path, Method: zip.Store, Modified: sent})
	if err != nil {
		return f, err
	}
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, sum), content)
	f.SHA256, f.Missing = hex.EncodeToString(sum.Sum(nil)), err != nil
	return f, a.zip.Flush() // it repeats an earlier write error
}

// Finish writes the page and the archive's directory.
func (a *Archive) Finish(m *Transcript, now time.Time) error {
	to, err := a.zip.CreateHeader(&zip.FileHeader{Name: PageName, Method: zip.Deflate, Modified: now})
	if err == nil {
		err = m.WriteHTML(io.MultiWriter(&limitWriter{left: MaxFile}, to))
	}
	if err != nil {
		return err
	}
	return a.zip.Close()
}

// pathFor returns a path that is legal on every system, and stays in the archive's folder.
func (a *Archive) pathFor(name, mediaType string) string {
	clean := func(part string, maxBytes int) string {
		part = strings.Trim(unsafeRunes.ReplaceAllString(norm.NFC.String(part), "_"), "_")
		return strings.ToValidUTF8(part[:min(len(part), maxBytes)], "")
	}
	mediaType, _, _ = strings.Cut(mediaType, ";")
	base := strings.TrimSuffix(name, path.Ext(name))
	stem := clean(base, maxStem)
	if packed, isTar := strings.CutSuffix(base, ".tar"); isTar && a.keepsTarEnding {
		stem = clean(packed, maxStem) + ".tar"
	}
	extension := cmp.Or(extensions[mediaType], clean(path.Ext(name), maxExtension))
	return strings.TrimSuffix(fmt.Sprintf("files/%04d-%s.%s", a.files, stem, extension), ".")
}

// openArchive opens the ZIP in file, of which buffered has read the beginning.
func openArchive(file io.Reader, buffered *bufio.Reader) (*zip.Reader, error) {
	content, size, err := randomAccess(file, buffered)
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(content, size)
	if err == nil {
		return archive, nil
	}
	const nameOffset = 30 // in the header of the first file
	name := make([]byte, len(PageName))
	_, _ = content.ReadAt(name, nameOffset) // a shorter file is no export
	if string(name) == PageName || bytes.HasPrefix(name, []byte("files/")) || bytes.HasPrefix(name, []byte(pagesFolder)) {
		return nil, ErrCutOff
	}
	return nil, ErrNoExport
}

// randomAccess returns file itself if it can seek, and otherwise a copy in memory.
func randomAccess(file, buffered io.Reader) (io.ReaderAt, int64, error) {
	type seekable interface {
		io.ReaderAt
		io.Seeker
	}
	if content, is := file.(seekable); is {
		size, err := content.Seek(0, io.SeekEnd)
		if err == nil {
			return content, size, nil
		}
	}
	data, err := io.ReadAll(io.LimitReader(buffered, maxBuffered+1))
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrUnread, err)
	}
	if len(data) > maxBuffered {
		return nil, 0, errLargeStream
	}
	return bytes.NewReader(data), int64(len(data)), nil
}

// verifyArchive verifies an archive's proof and pages, and that it has exactly the files that those name.
func verifyArchive(all []*member, keep bool) (*Transcript, error) {
	members, err := membersOf(all)
	if err != nil {
		return nil, err
	}
	if err := checkDeclaredSizes(members); err != nil {
		return nil, err
	}
	name, read := PageName, readPage // a browser would render the markup in a JSON string
	if members[ProofName] != nil {
		name, read = ProofName, readLines
	}
	text, err := members[name].open()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnread, err)
	}
	defer func() { _ = text.Close() }()
	delete(members, name)
	m, err := verifyText(text, keep, read, read)
	switch {
	case errors.Is(err, errIndexAlone):
		err = fmt.Errorf("%q was taken out", ProofName)
	case err != nil || name == PageName:
	case m.hasPages():
		err = m.verifyPages(members)
	default:
		err = fmt.Errorf("%q was added to it", name)
	}
	if err == nil {
		err = verifyFiles(members, maps.Clone(m.stated.sums))
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// verifyFiles compares files with the expected hashes, which it consumes.
func verifyFiles(files map[string]*member, expected map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		sum, isExpected := expected[name]
		if !isExpected {
			return fmt.Errorf("%q was added to it", name)
		}
		if !hasSum(files[name], sum) {
			return fmt.Errorf("%q was changed", name)
		}
		delete(expected, name)
	}
	if len(expected) > 0 {
		return fmt.Errorf("%q was taken out", slices.Min(slices.Collect(maps.Keys(expected))))
	}
	return nil
}

func hasSum(f *member, want string) bool {
	content, err := f.open()
	if err != nil {
		return false
	}
	defer func() { _ = content.Close() }()
	sum := sha256.New()
	_, err = io.Copy(sum, content)
	return err == nil && hex.EncodeToString(sum.Sum(nil)) == want
}
