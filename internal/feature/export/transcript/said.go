package transcript

import (
	"bufio"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// Said is a message as an import takes it over.
type Said struct {
	ID         demes.EventID // zero unless it is proven
	IsImported bool
	Author     string
	Account    demes.AccountID // of the author; zero unless it is proven
	SentAt     time.Time
	Text       string // in the chat's markup, followed by the options of a poll
	Edited     bool
	Files      []File
	LacksFile  bool // it had one, of which not even the name is known
}

// ReadData reads JSON Lines, or the data block of a page. It verifies those, and not what a page shows.
func ReadData(file io.Reader) (*Transcript, error) {
	return verifyText(file, false, readLines, func(text *bufio.Reader, keep bool) (*Transcript, error) {
		_, data, err := digestPage(text)
		if err != nil {
			return nil, err
		}
		values := newValues(data)
		values.inPage = true
		return values.read(keep)
	})
}

// EachSaid calls visit once for each message that the chat showed, in its latest form, until that fails. One that was
// deleted or blacked out has neither text nor file.
func (m *Transcript) EachSaid(visit func(Said) error) error {
	changed := map[uint64]*StatedMessage{} // by position
	for _, v := range m.stated.anchored {
		if v.Kind == KindChanged {
			changed[v.After] = v
		}
	}
	return m.eachItem(func(it *item) error {
		if it.Message == nil || it.kind == KindChanged {
			return nil
		}
		if it.Void != "" || it.SharesImport || it.isCall {
			return nil
		}
		id := it.ID
		if v := changed[it.Position]; v != nil && it.Position != 0 {
			latest := statedItem(v)
			if len(it.files) > 0 {
				latest.files = it.files
			}
			it = latest
		}
		said := m.saidIn(it)
		said.ID, said.IsImported = id, it.kind == KindImported
		said.Account = m.Accounts[id.Device]
		return visit(said)
	})
}

// recordingEndings are those of the formats in which voice messages are recorded.
var recordingEndings = []string{".ogg", ".opus", ".weba", ".m4a"}

func (m *Transcript) saidIn(it *item) Said {
	said := Said{Author: it.Author, SentAt: it.SentAt, Text: it.Text, Edited: it.Edited, Files: slices.Clone(it.files), LacksFile: it.lacksFile}
	for _, c := range it.choices {
		said.Text += fmt.Sprintf("\n- %s (%d)", c.Option, len(c.By))
	}
	isVoiceUnknown := m.Format < formatPages && (it.kind != "" || it.Unproven)
	for i, f := range said.Files {
		if isVoiceUnknown && slices.Contains(recordingEndings, strings.ToLower(path.Ext(f.Path))) {
			said.Files[i].Voice = true
		}
	}
	return said
}
