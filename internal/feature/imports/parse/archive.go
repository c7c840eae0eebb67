package parse

import (
	"archive/zip"
	"cmp"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
)

// An archive can have several texts that read as a chat, because people send exports to each other. The chat is the
// outermost one that no other names as its attachment.

// maxTried limits the files of an archive that are read as a chat.
const maxTried = 50

// attempt is the result of reading one file of an archive as a chat.
type attempt struct {
	file   *zip.File
	export *Export
	err    error
}

// readArchive reads the chat in a ZIP archive.
func readArchive(file io.ReaderAt, size int64, how Reading) (*Export, error) {
	all, err := listArchive(file, size)
	if err != nil {
		return nil, err
	}
	candidates := slices.DeleteFunc(slices.Clone(all), func(f *zip.File) bool { return rankOf(f.Name) == 0 })
	if len(candidates) == 0 {
		return nil, refuse("The archive has neither WhatsApp's text of a chat nor Telegram's result.json.")
	}
	slices.SortStableFunc(candidates, func(a, b *zip.File) int {
		return cmp.Or(depthOf(a)-depthOf(b), rankOf(b.Name)-rankOf(a.Name))
	})
	var found []attempt
	var firstErr error
	for _, f := range candidates[:min(len(candidates), maxTried)] {
		if len(found) > 0 && (depthOf(f) > depthOf(found[0].file) || isAttachment(f, found)) {
			continue
		}
		export, err := readText(text{f.Open}, f.UncompressedSize64, filesBeside(f, all), how)
		firstErr = cmp.Or(firstErr, err)
		// A file with the name of an export may be the chat although it cannot be read. An attachment must not stand in.
		isBrokenExport := rankOf(f.Name) > otherText && err != errNoExport
		if err == nil || isBrokenExport {
			found = append(found, attempt{f, export, err})
		}
	}
	if len(found) == 0 {
		return nil, firstErr
	}
	return chooseAttempt(found, how.From)
}

// isAttachment reports whether another chat of the archive names a file.
func isAttachment(f *zip.File, chats []attempt) bool {
	return slices.ContainsFunc(chats, func(a attempt) bool { return a.err == nil && a.export.used[f] })
}

// chooseAttempt returns the chat among the files of one depth. Of several that are equally likely, the user chooses one
// by its name.
func chooseAttempt(found []attempt, title string) (*Export, error) {
	best := slices.DeleteFunc(slices.Clone(found), func(a attempt) bool { return isAttachment(a.file, found) })
	if len(best) == 0 { // they name each other
		best = found
	}
	rank := rankOf(best[0].file.Name)
	best = slices.DeleteFunc(best, func(a attempt) bool { return rankOf(a.file.Name) < rank })
	if failed := slices.IndexFunc(best, func(a attempt) bool { return a.err != nil }); failed >= 0 {
		return nil, best[failed].err
	}
	if len(best) == 1 {
		return best[0].export, nil
	}
	var chats []demes.ExportedChat
	for _, a := range best {
		chats = append(chats, demes.ExportedChat{Title: a.file.Name, Messages: a.export.Summary.Messages + a.export.Summary.Skipped})
	}
	at, err := chooseChat(chats, title)
	if at < 0 {
		return &Export{Summary: demes.ImportView{Source: best[0].export.Summary.Source, Chats: chats}}, err
	}
	return best[at].export, nil
}

// listArchive returns the files of an archive that is within the limits.
func listArchive(file io.ReaderAt, size int64) ([]*zip.File, error) {
	archive, err := openZip(file, size, MaxEntries)
	if err != nil {
		return nil, explain(err)
	}
	var unpacked uint64
	for _, f := range archive.File {
		unpacked += min(f.UncompressedSize64, MaxSize+1)
		if unpacked > MaxSize {
			return nil, ErrTooLarge
		}
		if f.Flags&1 != 0 {
			return nil, refuse("The archive has a password. Use the file as the messenger made it.")
		}
	}
	return slices.DeleteFunc(archive.File, func(f *zip.File) bool { return f.FileInfo().IsDir() }), nil
}

// filesBeside returns the files in and below the folder of a chat, by the fileKey of their path from there.
func filesBeside(chat *zip.File, all []*zip.File) map[string]*zip.File {
	folder, _ := path.Split(fileKey(chat.Name))
	files := map[string]*zip.File{}
	for _, f := range all {
		if name, inside := strings.CutPrefix(fileKey(f.Name), folder); inside && f != chat {
			files[name] = f
		}
	}
	return files
}

// fileKey names a file as any system may spell it.
func fileKey(name string) string {
	return strings.ToLower(norm.NFC.String(withoutMarks(strings.ReplaceAll(name, `\`, "/"))))
}

func depthOf(f *zip.File) int { return strings.Count(f.Name, "/") + strings.Count(f.Name, `\`) }

// How likely the name of a file is that of a chat.
const (
	otherText = iota + 1
	telegramPage
	androidText
	telegramJSON
	iPhoneText
)

// rankOf says how likely a file of an archive is a chat, by its name. 0: it is none.
func rankOf(name string) int {
	base := path.Base(fileKey(name))
	switch ending := path.Ext(base); {
	case strings.HasPrefix(base, "._"): // macOS adds these
		return 0
	case base == "_chat.txt":
		return iPhoneText
	case base == "result.json":
		return telegramJSON
	case ending == ".txt" && strings.Contains(base, "whatsapp"):
		return androidText
	case base == "messages.html":
		return telegramPage
	case ending == ".txt" || ending == ".json":
		return otherText
	}
	return 0
}

// openZip reads the directory of an archive, unless that is too long.
func openZip(file io.ReaderAt, size int64, entries int) (*zip.Reader, error) {
	errMany := tooLarge("An archive can have up to 100,000 files. Export the chat without media.")
	bounded := &budget{ReaderAt: file, left: int64(entries) * 300, err: errMany}
	archive, err := zip.NewReader(bounded, size)
	if bounded.left < 0 || archive != nil && len(archive.File) > entries {
		return nil, errMany
	}
	bounded.err = nil
	if errors.Is(err, zip.ErrInsecurePath) { // no name becomes a path
		err = nil
	}
	return archive, err
}

// budget is a ReaderAt that fails with err after a number of bytes, unless err is nil.
type budget struct {
	io.ReaderAt
	left int64
	err  error
}

func (b *budget) ReadAt(p []byte, at int64) (int, error) {
	if b.err != nil {
		b.left -= int64(len(p))
		if b.left < 0 {
			return 0, b.err
		}
	}
	return b.ReaderAt.ReadAt(p, at)
}
