package parse

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// chatFolder matches where Telegram's export of an account has the files of one chat.
var chatFolder = regexp.MustCompile(`^chats/[^/]+/`)

// isAccessory reports whether a fileKey is that of a file that a file manager has added, or of a preview of Telegram.
func isAccessory(key string) bool {
	base := path.Base(key)
	isSystemFile := slices.ContainsFunc(transcript.SystemFiles, func(name string) bool { return strings.EqualFold(name, base) })
	return isSystemFile || strings.HasPrefix(base, "._") || strings.HasSuffix(base, "_thumb.jpg")
}

// unusedFiles returns the files beside the chat that no message names, or nil. A saved chat lists its files itself.
func (e *Export) unusedFiles() *demes.UnusedFiles {
	if e.Summary.Source == "demes" {
		return nil
	}
	isOfAccount, ownFolders := false, map[string]bool{}
	for key, f := range e.files {
		folder := chatFolder.FindString(key)
		isOfAccount = isOfAccount || folder != ""
		ownFolders[folder] = ownFolders[folder] || e.used[f] && folder != ""
	}
	var files []*member
	for key, f := range e.files {
		isOfOtherChat := isOfAccount && !ownFolders[chatFolder.FindString(key)]
		if !e.used[f] && !isOfOtherChat && !isAccessory(key) {
			files = append(files, f)
		}
	}
	if len(files) == 0 {
		return nil
	}
	slices.SortFunc(files, func(a, b *member) int { return cmp.Or(cmp.Compare(b.size, a.size), strings.Compare(a.name, b.name)) })
	unused := &demes.UnusedFiles{Count: len(files)}
	for i, f := range files {
		unused.Size += f.size
		if i < maxNamedFiles {
			unused.Files = append(unused.Files, demes.ImportedFile{Name: f.shownName(), Size: f.size})
		}
	}
	return unused
}
