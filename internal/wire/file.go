package wire

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// mediaType is the form of a media type without parameters.
var mediaType = regexp.MustCompile(`^[a-z0-9][a-z0-9.+-]*/[a-z0-9][a-z0-9.+-]*$`)

// ValidFileType reports whether a media type has the right form. It says nothing about the
// file: the sender may have lied.
func ValidFileType(text string) bool {
	return len(text) <= demes.MaxFileType && mediaType.MatchString(text)
}

// ValidFileName reports whether a file may be sent under a name. It must be a name and not a
// path, on one line, without characters that hide its end.
func ValidFileName(name string) bool {
	return validLine(name, demes.MaxFileName) && !strings.ContainsAny(name, `/\`) && strings.Trim(name, ". ") != ""
}

// Files returns all files of a message.
func Files(content *MessageContent) []*File {
	if content.GetFile() == nil {
		return nil
	}
	return append([]*File{content.GetFile()}, content.GetMoreFiles()...)
}

// fileOverhead is what a further file takes of the limit of a message's text, besides its name
// and preview: its id, key, numbers and media type.
const fileOverhead = 300

// SizeWithFiles returns what a caption and its files take of demes.MaxText.
func SizeWithFiles(caption string, files []*File) int {
	size := len(caption)
	for i, f := range files {
		size += len(f.GetPreview())
		if i > 0 {
			size += fileOverhead + len(f.GetName())
		}
	}
	return size
}

// CheckFiles checks what a message says about its files. Its text is their caption.
func CheckFiles(content *MessageContent) error {
	files := Files(content)
	if len(files) > demes.MaxFiles {
		return fmt.Errorf("%d files: %w", len(files), ErrMalformed)
	}
	for i, f := range files {
		if err := checkFile(f); err != nil {
			return err
		}
		if slices.ContainsFunc(files[:i], func(other *File) bool { return bytes.Equal(other.GetId(), f.GetId()) }) {
			return fmt.Errorf("the same file twice: %w", ErrMalformed)
		}
	}
	if size := SizeWithFiles(content.GetText(), files); !utf8.ValidString(content.GetText()) || size > demes.MaxText {
		return fmt.Errorf("caption of %d bytes, %d with the previews: %w", len(content.GetText()), size, ErrMalformed)
	}
	return nil
}

func checkFile(f *File) error {
	_, id := Bytes32(f.GetId())
	_, key := Bytes32(f.GetKey())
	_, hash := Bytes32(f.GetKeyHash())
	hasKeyOrHash := key || hash
	switch {
	case !id || !hasKeyOrHash || f.GetSize() > chunks.MaxFile:
		return fmt.Errorf("file without id, without key or of %d bytes: %w", f.GetSize(), ErrMalformed)
	case !ValidFileName(f.GetName()) || !ValidFileType(f.GetType()):
		return fmt.Errorf("name or type of a file: %w", ErrMalformed)
	}
	return nil
}

// FilesIn returns the files in a stored content; none if it says nothing valid about files.
func FilesIn(plain []byte) []*File {
	content := readStored(plain)
	if CheckFiles(content) != nil {
		return nil
	}
	return Files(content)
}

// Reduced returns the descriptor of a photo's reduced copy, or nil if it names none that is valid. The copy has no
// key if the photo has none.
func Reduced(photo *File) *File {
	_, hasID := Bytes32(photo.GetReducedId())
	isSmaller := photo.GetReducedSize() <= demes.MaxMailedFile && photo.GetSize() > demes.MaxMailedFile
	if !hasID || !isSmaller || !strings.HasPrefix(photo.GetType(), "image/") {
		return nil
	}
	reduced := new(File)
	reduced.Id, reduced.Size, reduced.Type = photo.GetReducedId(), uint64(photo.GetReducedSize()), "image/jpeg"
	reduced.Name = strings.TrimSuffix(photo.GetName(), path.Ext(photo.GetName())) + ".reduced.jpg"
	if len(photo.GetKey()) > 0 {
		key := ReducedKey(photo.GetKey())
		reduced.Key = key[:]
	}
	return reduced
}

// ReducedKey derives the key of a photo's reduced copy from the photo's key.
func ReducedKey(key []byte) chunks.Key {
	return chunks.Key(demes.Sum([]byte("DeMes 1 reduced copy\x00"), key))
}

// StoredFilesIn returns the files in a stored content, followed by the reduced copies of its photos.
func StoredFilesIn(plain []byte) []*File {
	files := FilesIn(plain)
	for _, f := range files {
		if reduced := Reduced(f); reduced != nil {
			files = append(files, reduced)
		}
	}
	return files
}

// AppKind is the kind of a mini app's file, besides its part of the gallery.
const AppKind demes.GalleryKind = "apps"

// FileKindsIn returns the kind of each file in a stored content.
func FileKindsIn(plain []byte) (kinds []demes.GalleryKind) {
	content := readStored(plain)
	for _, f := range Files(content) {
		kinds = append(kinds, demes.FileView{Type: f.GetType(), Voice: SoundOf(f).Voice}.Gallery())
	}
	if content.GetActivity().GetApp() != nil {
		kinds = append(kinds, AppKind)
	}
	return kinds
}

// SoundOf returns what a file says about its sound. What is beyond the limits is ignored, not refused: stored files
// stay visible.
func SoundOf(f *File) demes.NewFile {
	sound := demes.NewFile{Type: f.GetType(), DurationMs: f.GetDurationMs(), Voice: f.GetVoice(), Waveform: f.GetWaveform()}
	if sound.CheckSound() != nil {
		return demes.NewFile{}
	}
	return sound
}

// NamesIn returns the names of the files in a stored content, one per line.
func NamesIn(plain []byte) string {
	var names []string
	for _, f := range FilesIn(plain) {
		names = append(names, f.GetName())
	}
	return strings.Join(names, "\n")
}
