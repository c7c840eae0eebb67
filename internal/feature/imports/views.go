package imports

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/demes-chat/demes"
)

// An imported message is shown as a MessageView with the field Imported. Its id has the form of an event's, so
// that replies and stars can refer to it (spec/formats.md#imported-chats).

// device returns the first part of the ids of an import's messages. It is the same on all devices. It includes the
// importer's account, because a digest is only the importer's claim.
func (one item) device() demes.DeviceID {
	return sha256.Sum256([]byte("DeMes imported chat\x00" + one.By.Account + "\x00" + one.digest))
}

// messageID returns the id of the import's message with the given number.
func (one item) messageID(number int) demes.EventID {
	return demes.EventID{Device: one.device(), Seq: uint64(number)}
}

// has reports whether id names a message of the import.
func (one item) has(id demes.EventID) bool {
	return id.Device == one.device() && id.Seq >= 1 && id.Seq <= uint64(one.Messages)
}

// authorID returns a placeholder for the device of somebody whom an import names. No real device has it.
func authorID(name string) demes.DeviceID {
	return sha256.Sum256([]byte("DeMes imported author\x00" + name))
}

// viewer converts the messages of one import to views.
type viewer struct {
	item
	chat     demes.ChatID
	me       string            // the user's account
	accounts map[string]string // by name: the member whom the importer takes that person for
}

func (im *Imports) viewerOf(chat demes.ChatID, one item) viewer {
	v := viewer{item: one, chat: chat, me: im.node.Describe().Account, accounts: map[string]string{}}
	for _, author := range one.Authors {
		if author.Account != "" {
			v.accounts[author.Name] = author.Account
		}
	}
	return v
}

// view returns an imported message in the form of the chat's own. Its author has no account, since nothing is signed.
func (v viewer) view(m demes.ImportedMessage) demes.MessageView {
	account := v.accounts[m.Name]
	out := demes.MessageView{
		ID: v.messageID(m.Number).String(), Chat: v.chat.String(), Author: demes.Peer{Device: authorID(m.Name).String(), Name: m.Name},
		Text: shownText(v.Source, m.Text), SentAt: m.SentAt, State: demes.StateSettled, Mine: account == v.me,
		Imported: &demes.ImportMark{Import: v.ID, Number: m.Number, Source: v.Source, By: *v.By, Account: account, Edited: m.Edited, Missing: m.Missing},
	}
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
	return demes.FileView{Name: f.Name, Type: f.Type, Size: f.Size, Here: true, Copies: 1, Voice: isVoice}
}
