package transcript

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
)

const timeLayout = "2006-01-02T15:04:05.000Z"

// line is an entry as JSON Lines have it: what it says, and its proof.
type line struct {
	Message      uint64     `json:"message,omitempty"` // its number in the chat
	Author       string     `json:"author,omitempty"`
	SentAt       string     `json:"sent_at,omitempty"`
	Text         string     `json:"text,omitempty"`  // with all edits in the file
	Files        []string   `json:"files,omitempty"` // their names
	Edited       bool       `json:"edited,omitempty"`
	Hidden       bool       `json:"hidden,omitempty"`
	Choices      []choice   `json:"choices,omitempty"`
	ReplyTo      *uint64    `json:"reply_to,omitempty"` // the number of that message; 0: it is not in the file
	Reactions    []reaction `json:"reactions,omitempty"`
	Unproven     bool       `json:"unproven,omitempty"` // files and reply_to
	Changed      []string   `json:"changed,omitempty"`  // who came or went, and what else has changed, in words
	SharesImport bool       `json:"shares_import,omitempty"`
	Evidence     *Proof     `json:"proof"`
}

// choice is an option of a poll with the people who have it.
type choice struct {
	Option string   `json:"option"`
	By     []string `json:"by"`
	Late   []string `json:"late,omitempty"`
}

// WriteJSON writes the transcript as JSON Lines: the header, and a line for each entry and statement.
func (m *Transcript) WriteJSON(to io.Writer) error {
	if m.proofs == nil {
		return errNotKept
	}
	lines := json.NewEncoder(to) // it escapes <, > and &: the lines can stand in a page
	err, i := lines.Encode(m.Header), 0
	if err == nil {
		_, err = io.Copy(to, m.stated.past.open())
	}
	for p, failed := range m.proofs {
		if err = cmp.Or(err, failed); err != nil {
			break
		}
		err = lines.Encode(m.lineOf(i, &p))
		i++
	}
	for _, s := range m.stated.others {
		if err == nil {
			err = lines.Encode(statementLine{&s})
		}
	}
	return err
}

// JSON returns what WriteJSON writes.
func (m *Transcript) JSON() []byte { return written(m.WriteJSON) }

// written returns the bytes that write produces, or nil if it fails.
func written(write func(io.Writer) error) []byte {
	var out bytes.Buffer
	if write(&out) != nil {
		return nil
	}
	return out.Bytes()
}

func marshal(value any) []byte {
	out, _ := json.Marshal(value) // these types give no error
	return out
}

// lineOf returns the line of an entry. The first one is 0.
func (m *Transcript) lineOf(i int, p *Proof) *line {
	l := &line{Changed: sentences(m.rows[i].changes), Evidence: p}
	if v := m.rows[i].message; v != nil {
		l.Message, l.Author, l.Text, l.Edited, l.Hidden = v.Position, v.Author, v.Text, v.Edited, v.Hidden
		l.Files, l.SharesImport = v.Files, v.SharesImport
		l.SentAt = v.SentAt.Format(timeLayout)
		l.Choices, l.Reactions, l.Unproven = m.choices(v), m.reactions(v), v.Unproven
		if position, words := m.replyTarget(v); words != "" {
			l.ReplyTo = &position
		}
	}
	return l
}

// choices returns the result of the poll in a message.
func (m *Transcript) choices(v *Message) (out []choice) {
	if v.Poll == nil {
		return nil
	}
	for i, text := range v.Poll.Asked.GetOptions() {
		have, late := v.Poll.Places(i)
		out = append(out, choice{text, m.people(have), m.people(late)})
	}
	return out
}
