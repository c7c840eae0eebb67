package imports

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

// An imported message is shown as a MessageView with the field Imported. Its id has the form of an event's, so
// that replies and stars can refer to it (spec/formats.md#imported-chats).

func (one item) origin() parse.Origin {
	return parse.Origin{Account: one.By.Account, Digest: one.manifest.Digest}
}

// authorID returns a placeholder for the device of somebody whom an import names. No real device has it.
func authorID(name string) demes.DeviceID {
	return sha256.Sum256([]byte("DeMes imported author\x00" + name))
}

// accountOf returns the member whom a source's importer, or else an earlier one, takes a shown name for.
func (p *past) accountOf(source int, name string) string {
	for _, accounts := range slices.Backward(p.members[:source+1]) {
		if account := accounts[name]; account != "" {
			return account
		}
	}
	return ""
}

// isMine reports whether a shown name is the user's.
func (p *past) isMine(source int, name string) bool {
	if p.myName != "" {
		return name == p.myName
	}
	return p.accountOf(source, name) == p.me
}

// view returns an imported message in the form of the chat's own. Its author has no account, since nothing is signed.
func (p *past) view(at row, m demes.ImportedMessage) demes.MessageView {
	source := int(at.source)
	v := &p.sources[source]
	m.Name = p.nameOf(source, m.Name)
	out := demes.MessageView{
		ID: p.idOf(at).String(), Chat: p.chat.String(), Author: demes.Peer{Device: authorID(m.Name).String(), Name: m.Name},
		Text: v.shownText(m), SentAt: m.SentAt.Add(time.Duration(at.shift) * time.Minute), State: demes.StateSettled, Mine: p.isMine(source, m.Name),
		Imported: &demes.ImportMark{Import: v.ID, Number: m.Number, Source: v.Source, By: *v.By, Account: p.accountOf(source, m.Name), Edited: m.Edited, Missing: m.Missing},
	}
	out.Imported.Spoiler, out.Imported.Doubtful = m.Spoiler, m.Doubtful
	if m.File != nil {
		file := fileView(*m.File)
		file.ID = fmt.Sprintf("%s-%d", v.ID, m.Number)
		file.Path = fmt.Sprintf("imports/%s/messages/%d/file", v.ID, m.Number)
		out.Files = []demes.FileView{file}
	}
	return out
}

// fileView returns the view of an imported file, without an id.
func fileView(f demes.ImportedFile) demes.FileView {
	isVoice := strings.HasPrefix(f.Type, "audio/ogg") // both messengers record in this format
	isVoice = isVoice || f.Voice && strings.HasPrefix(f.Type, "audio/")
	return demes.FileView{Name: f.Name, Type: f.Type, Size: f.Size, Here: true, Copies: 1, Voice: isVoice}
}
