package parse

import (
	"bytes"
	"errors"
	"path"
	"regexp"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// saved is a chat that DeMes has saved, in any format (spec/contents.md#exports).
type saved struct {
	*transcript.Transcript
	files    map[string]*member // by fileKey
	numbered map[string]string  // the keys of those by their numbers, for names that an archiver has garbled

	present       map[demes.EventID]bool // proven messages that the importing chat has
	skipsUnproven bool                   // it is taken to have its messages without an id too
}

var (
	jsonStart  = regexp.MustCompile(`^\[?\s*\{`)
	fileNumber = regexp.MustCompile(`^files/\d+-`)
)

// mayBeSaved reports whether a text begins like a page, or like the JSON Lines of a saved chat.
func mayBeSaved(head []byte) bool {
	hasHeader := jsonStart.Match(head) && bytes.Contains(head, []byte(`"demes_minutes"`))
	return hasHeader || bytes.HasPrefix(head, []byte("<"))
}

// readSaved reads a saved chat. Its texts come from its proofs, and whatever a page shows is ignored.
func (e *Export) readSaved(t text, head []byte, how Reading) error {
	raw, err := t.open()
	if err != nil {
		return err
	}
	defer func() { _ = raw.Close() }()
	m, err := transcript.ReadData(raw)
	switch {
	case errors.Is(err, transcript.ErrNoExport):
		return whyNotSaved(head)
	case errors.Is(err, transcript.ErrUnread):
		return err
	case err != nil:
		return transcript.Problem(err)
	}
	s := &saved{Transcript: m, files: e.files, numbered: map[string]string{}}
	for key := range e.files {
		if number := fileNumber.FindString(key); number != "" {
			s.numbered[number] = max(s.numbered[number], key)
		}
	}
	e.Summary.Source, e.source = "demes", s
	if how.Has != nil && m.Chat == how.Into.String() {
		return s.findPresent(how.Has)
	}
	return nil
}

var errOtherPage = refuse("This web page lacks the chat’s data. Of a chat that DeMes has saved, choose the whole ZIP or folder.")

// whyNotSaved explains a text that begins like a saved chat, and is none.
func whyNotSaved(head []byte) error {
	switch {
	case jsonStart.Match(head):
		return errDamagedExport
	case bytes.Contains(head, []byte("<title>Exported Data</title>")): // Telegram's, in every language
		return errHTML
	}
	return errOtherPage
}

// findPresent notes which messages the chat still has that the file was saved from. Unproven messages have no id to
// look up, so they count as present unless the chat lacks a proven one, as after clearing it or joining late.
func (s *saved) findPresent(has func(demes.EventID) (bool, error)) error {
	s.present, s.skipsUnproven = map[demes.EventID]bool{}, true
	return s.EachSaid(func(said transcript.Said) error {
		isEmpty := said.Text == "" && len(said.Files) == 0
		if said.ID == (demes.EventID{}) || isEmpty {
			return nil
		}
		isPresent, err := has(said.ID)
		s.present[said.ID] = isPresent
		s.skipsUnproven = s.skipsUnproven && isPresent
		return err
	})
}

// isPresent reports whether the importing chat has a message as its own.
func (s *saved) isPresent(said transcript.Said) bool {
	if said.ID == (demes.EventID{}) {
		return s.skipsUnproven && !said.IsImported
	}
	return s.present[said.ID]
}

// each gives an entry for each file of a message. The first has the text.
func (s *saved) each(do func(entry) error) error {
	people, number := namesakes{}, 0
	return s.EachSaid(func(said transcript.Said) error {
		number++
		if said.Account != (demes.AccountID{}) {
			said.Author = people.name(said.Author, said.Account.String())
		}
		if s.isPresent(said) {
			return do(entry{leftOut: demes.LeftOutPresent, number: number, original: said.Author + ": " + said.Text})
		}
		one := entry{number: number, original: said.Author}
		one.ImportedMessage = demes.ImportedMessage{Name: said.Author, SentAt: said.SentAt, Text: said.Text, Edited: said.Edited, Missing: said.LacksFile}
		if len(said.Files) == 0 {
			return do(one)
		}
		for _, f := range said.Files {
			if err := do(s.withFile(one, f)); err != nil {
				return err
			}
			one.Text, one.Edited = "", false
		}
		return nil
	})
}

// withFile attaches a file to an entry, and gives it back its name. A missing document is named if that changes no text.
func (s *saved) withFile(one entry, f transcript.File) entry {
	key := fileKey(f.Path)
	if s.files[key] == nil {
		key = s.numbered[fileNumber.FindString(key)]
	}
	if file := s.files[key]; file != nil && !f.Missing {
		file.title, file.isVoice = f.Name, f.Voice
		one.attached, one.Spoiler = key, f.Spoiler
		return one
	}
	one.Missing = true
	isMedia := f.Voice || mediaEnding.MatchString(strings.ToLower(path.Ext(f.Name)))
	if one.Text == "" && !isMedia {
		one.document = f.Name
	}
	return one
}

var mediaEnding = regexp.MustCompile(`^\.(?:jpe?g|png|gif|webp|avif|heic|mp4|mov|webm|ogg|opus)$`)
