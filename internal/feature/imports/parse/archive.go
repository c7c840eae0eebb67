package parse

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// An archive can have several texts that read as a chat, because people send exports to each other. The chat is the
// outermost one that no other names as its attachment.

// These limit the files of an archive that are read as a chat: their number, and their bytes.
const maxTried, maxTriedText = 50, 4 * MaxText

// attempt is the result of reading one file of an archive as a chat.
type attempt struct {
	file   *member
	export *Export
	err    error
}

// readArchive reads the chat among the files of an archive.
func readArchive(all []*member, how Reading) (*Export, error) {
	candidates := slices.DeleteFunc(slices.Clone(all), func(f *member) bool { return rankOf(f.name) == 0 })
	if len(candidates) == 0 {
		return nil, refuse("The archive or folder has neither WhatsApp's text of a chat, nor Telegram's result.json, nor a chat that DeMes has saved.")
	}
	slices.SortStableFunc(candidates, func(a, b *member) int {
		return cmp.Or(depthOf(a)-depthOf(b), rankOf(b.name)-rankOf(a.name))
	})
	var found []attempt
	var firstErr error
	var tried int64
	for _, f := range candidates[:min(len(candidates), maxTried)] {
		if len(found) > 0 && (depthOf(f) > depthOf(found[0].file) || isAttachment(f, found)) {
			continue
		}
		if tried > maxTriedText {
			break
		}
		tried += min(f.size, MaxText)
		export, err := readText(text{f.open}, f.size, filesBeside(f, all), how)
		if err == errOtherPage && rankOf(f.name) == telegramPage {
			err = errHTML
		}
		firstErr = cmp.Or(firstErr, err)
		// A file with the name of an export may be the chat although it cannot be read. An attachment must not stand in.
		isBrokenExport := rankOf(f.name) > otherText && err != errNoExport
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
func isAttachment(f *member, chats []attempt) bool {
	return slices.ContainsFunc(chats, func(a attempt) bool { return a.err == nil && a.export.used[f] })
}

// chooseAttempt returns the chat among the files of one depth. Of several that are equally likely, the user chooses one
// by its name.
func chooseAttempt(found []attempt, title string) (*Export, error) {
	best := slices.DeleteFunc(slices.Clone(found), func(a attempt) bool { return isAttachment(a.file, found) })
	if len(best) == 0 { // they name each other
		best = found
	}
	rank := rankOf(best[0].file.name)
	best = slices.DeleteFunc(best, func(a attempt) bool { return rankOf(a.file.name) < rank })
	if failed := slices.IndexFunc(best, func(a attempt) bool { return a.err != nil }); failed >= 0 {
		return nil, best[failed].err
	}
	if len(best) == 1 {
		return best[0].export, nil
	}
	var chats []demes.ExportedChat
	for _, a := range best {
		chats = append(chats, demes.ExportedChat{Title: a.file.name, Messages: a.export.Summary.Messages + a.export.Summary.Skipped})
	}
	at, err := chooseChat(chats, title)
	if at < 0 {
		return &Export{Summary: demes.ImportView{Source: best[0].export.Summary.Source, Chats: chats}}, err
	}
	return best[at].export, nil
}

// filesBeside returns the files in and below the folder of a chat, by the fileKey of their path from there.
func filesBeside(chat *member, all []*member) map[string]*member {
	folder, _ := path.Split(fileKey(chat.name))
	files := map[string]*member{}
	for _, f := range all {
		if name, inside := strings.CutPrefix(fileKey(f.name), folder); inside && f != chat {
			files[name] = f
		}
	}
	return files
}

// fileKey names a file as any system may spell it. Windows drops final dots.
func fileKey(name string) string {
	name = withoutMarks(strings.ReplaceAll(name, `\`, "/"))
	return strings.TrimRight(strings.ToLower(norm.NFC.String(name)), ".")
}

func depthOf(f *member) int { return strings.Count(f.name, "/") + strings.Count(f.name, `\`) }

// How likely the name of a file is that of a chat.
const (
	otherText = iota + 1
	savedPage
	savedProof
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
	case base == transcript.ProofName:
		return savedProof
	case base == transcript.PageName:
		return savedPage
	case ending == ".txt" || ending == ".json" || ending == ".jsonl":
		return otherText
	}
	return 0
}
