package transcript

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
)

// Statement is something that the chat shows and the file cannot prove. Exactly one field is set. Statements are
// stored apart from the entries, never change what those show, and are marked wherever they are rendered.
type Statement struct {
	Message       *StatedMessage `json:"message,omitempty"`
	Quote         *Quote         `json:"quote,omitempty"`
	Files         *MessageFiles  `json:"files,omitempty"`
	MissingImport *MissingImport `json:"missing_import,omitempty"`
}

// statementLine is a statement as JSON Lines have it. It shares no field with the line of an entry.
type statementLine struct {
	Statement *Statement `json:"not_proven"`
}

// Kind says why a message has no proof.
type Kind string

// The kinds of stated messages.
const (
	KindImported  Kind = "imported"
	KindAside     Kind = "aside"     // of the prologue, or otherwise outside the exporter's log
	KindUnsettled Kind = "unsettled" // pending, or in the outbox
	KindChanged   Kind = "changed"   // a settled message with the amends that its entry cannot prove
)

// StatedMessage is a message without proof.
type StatedMessage struct {
	Kind      Kind       `json:"kind"`
	After     uint64     `json:"after,omitempty"` // the position that it follows, if it is set aside or changed
	Importer  string     `json:"importer,omitempty"`
	Author    string     `json:"author"`
	SentAt    string     `json:"sent_at"`
	Text      string     `json:"text,omitempty"`
	Edited    bool       `json:"edited,omitempty"`
	ReplyTo   string     `json:"reply_to,omitempty"` // an event id
	Files     []File     `json:"files,omitempty"`
	LacksFile bool       `json:"lacks_file,omitempty"` // the other messenger did not export it
	Choices   []choice   `json:"choices,omitempty"`
	ClosedBy  string     `json:"closed_by,omitempty"`
	Reactions []reaction `json:"reactions,omitempty"`
}

// Quote is the beginning of a stated message that another one replies to.
type Quote struct {
	ID     string `json:"id"` // as the reply has it
	Author string `json:"author"`
	Text   string `json:"text"`
}

// MessageFiles says where an archive has the files of a proven message.
type MessageFiles struct {
	ID    string `json:"id"`
	Files []File `json:"files"`
}

// MissingImport is an import that the exporter could not read.
type MissingImport struct {
	Importer string `json:"importer,omitempty"`
	Partly   bool   `json:"partly,omitempty"` // reading the merged past broke off
}

// NotProven counts the statements of a file.
type NotProven struct {
	Imported       int `json:"imported"`
	Aside          int `json:"aside" doc:"Messages outside the exporter's log, such as those from before a guest joined."`
	Unsettled      int `json:"unsettled"`
	Changed        int `json:"changed" doc:"Messages that are shown again, with their unsettled changes."`
	Files          int `json:"files" doc:"Files in the archive."`
	ReducedFiles   int `json:"reduced_files" doc:"Photos of which it has only a smaller copy."`
	MissingFiles   int `json:"missing_files" doc:"Files that it lacks, or has only a part of."`
	MissingImports int `json:"missing_imports"`
}

// statements holds the statements of a transcript.
type statements struct {
	past   spool       // the lines of imported messages
	others []Statement // all the rest, which the following fields index

	anchored  []*StatedMessage // set aside or changed
	unsettled []*StatedMessage
	quotes    map[string]*Quote
	files     map[string][]File // by message id
	missing   []*MissingImport
	sums      map[string]string // of the archive's files, by path
	count     NotProven
}

var errStatement = errors.New("a part that is not proven is damaged")

// NotProven returns how much of the file has no proof.
func (m *Transcript) NotProven() NotProven { return m.stated.count }

// HasStatements reports whether the file has any statement.
func (m *Transcript) HasStatements() bool { return m.stated.count.Imported+len(m.stated.others) > 0 }

// State adds a statement to a new file.
func (m *Transcript) State(s Statement) error {
	m.Format = max(m.Format, formatStated)
	raw := marshal(statementLine{&s})
	if s.isImported() {
		return m.addStatement(s, raw)
	}
	_, err := m.readStatement(raw) // so that the page has invalid UTF-8 replaced, as the data has
	return err
}

func (s Statement) isImported() bool { return s.Message != nil && s.Message.Kind == KindImported }

func (s Statement) hasVoice() bool {
	isVoice := func(f File) bool { return f.Voice }
	inMessage := s.Message != nil && slices.ContainsFunc(s.Message.Files, isVoice)
	return inMessage || s.Files != nil && slices.ContainsFunc(s.Files.Files, isVoice)
}

// readStatement adds the statement in a line, and reports whether the line has one.
func (m *Transcript) readStatement(raw []byte) (bool, error) {
	var l statementLine
	if m.Format < formatStated || json.Unmarshal(raw, &l) != nil || l.Statement == nil {
		return false, nil
	}
	canonical := marshal(l)
	if !equivalentJSON(raw, canonical) {
		return true, errShown
	}
	return true, m.addStatement(*l.Statement, canonical)
}

func (m *Transcript) addStatement(s Statement, line []byte) error {
	all := &m.stated
	m.size += int64(len(line))
	if len(all.others) >= MaxEntries || len(all.sums) >= MaxEntries {
		return ErrTooLarge
	}
	if m.Format < formatPages && s.hasVoice() {
		return errStatement
	}
	if s.isImported() {
		all.past.add(escapeBraces(line, s.Message.Text))
	} else {
		all.others = append(all.others, s)
	}
	return all.index(s)
}

// escapeBraces escapes the braces of a text in its line, if they exceed maxObjects. Only an imported text is that long.
func escapeBraces(line []byte, text string) []byte {
	if bytes.Count(line, []byte("{")) <= maxObjects {
		return line
	}
	quoted := marshal(text)
	return bytes.Replace(line, quoted, bytes.ReplaceAll(quoted, []byte("{"), []byte(`\u007b`)), 1)
}

func (all *statements) index(s Statement) error {
	if all.sums == nil {
		all.quotes, all.files, all.sums = map[string]*Quote{}, map[string][]File{}, map[string]string{}
	}
	switch s {
	case Statement{}:
		return errStatement
	case Statement{Message: s.Message}:
		return all.indexMessage(s.Message)
	case Statement{Files: s.Files}:
		all.files[s.Files.ID] = append(all.files[s.Files.ID], s.Files.Files...)
		return all.indexFiles(s.Files.Files)
	case Statement{Quote: s.Quote}:
		all.quotes[s.Quote.ID] = s.Quote
	case Statement{MissingImport: s.MissingImport}:
		all.missing = append(all.missing, s.MissingImport)
		all.count.MissingImports++
	default:
		return errStatement
	}
	return nil
}

func (all *statements) indexMessage(v *StatedMessage) error {
	switch v.Kind {
	case KindImported:
		all.count.Imported++
	case KindAside:
		all.count.Aside++
		all.anchored = append(all.anchored, v)
	case KindChanged:
		all.count.Changed++
		all.anchored = append(all.anchored, v)
	case KindUnsettled:
		all.count.Unsettled++
		all.unsettled = append(all.unsettled, v)
	default:
		return errStatement
	}
	return all.indexFiles(v.Files)
}

func (all *statements) indexFiles(files []File) error {
	for _, f := range files {
		if f.Missing {
			all.count.MissingFiles++
		}
		if f.Path == "" {
			continue
		}
		path := f.normalPath()
		if _, isTaken := all.sums[path]; isTaken || !safePath.MatchString(path) {
			return errStatement
		}
		all.sums[path] = f.SHA256
		all.count.Files++
		if f.Reduced {
			all.count.ReducedFiles++
		}
	}
	return nil
}

// Gaps returns a line for each thing that the file lacks, or has without proof.
func (m *Transcript) Gaps() []string {
	lines, count := m.Header.Gaps(), m.stated.count
	add := func(n int, what string) {
		if n > 0 {
			lines = append(lines, fmt.Sprintf("%s: %d.", what, n))
		}
	}
	add(count.Imported, "Not proven: messages imported from another messenger")
	add(count.Aside, "Not proven: messages from before this device last joined, or that it has set aside")
	add(count.Unsettled, "Not proven: messages that have no place in the chat's order yet")
	add(count.Changed, "Not proven: messages shown again with their latest changes")
	add(len(m.stated.quotes), "Not proven: quotes of such messages")
	add(count.Files, "Not proven: the contents of photos and other files")
	add(count.ReducedFiles, "Photos of which only a smaller copy was within reach")
	add(count.MissingFiles, "Files that were out of reach, each named at its message")
	for _, one := range m.stated.missing {
		if one.Partly {
			lines = append(lines, "Some imported messages are missing: an import could not be read to its end.")
		} else {
			lines = append(lines, fmt.Sprintf("An import by %q is missing: it was not on this device, or could not be read.", excerpt(one.Importer)))
		}
	}
	return lines
}

// UnknownTargets returns the ids that the file's messages reply to, and that no entry has.
func (m *Transcript) UnknownTargets() (ids []demes.EventID) {
	seen := map[demes.EventID]bool{}
	add := func(target string) {
		if target == "" {
			return
		}
		if id, err := demes.ParseEventID(target); err == nil && m.ids[id] == nil && !seen[id] {
			seen[id] = true
			ids = append(ids, id)
		}
	}
	for _, v := range m.Messages {
		add(v.replyTo)
	}
	for _, v := range slices.Concat(m.stated.anchored, m.stated.unsettled) {
		add(v.ReplyTo)
	}
	return ids
}

// QuoteOf returns the quote of a message, for the replies that name it by id.
func QuoteOf(id demes.EventID, v demes.MessageView) *Quote {
	text := v.Text
	for _, f := range v.Files {
		text = cmp.Or(text, f.Name)
	}
	return &Quote{ID: id.String(), Author: v.Author.Name, Text: excerpt(text)}
}

// StatedFrom converts a message as the chat shows it.
func StatedFrom(kind Kind, v demes.MessageView) *StatedMessage {
	out := &StatedMessage{Kind: kind, Author: v.Author.Name, SentAt: v.SentAt.UTC().Format(timeLayout), Text: v.Text, Edited: v.EditedAt != nil, ReplyTo: v.ReplyTo}
	if mark := v.Imported; mark != nil {
		out.Importer, out.Edited, out.LacksFile = mark.By.Name, mark.Edited, mark.Missing
	}
	for _, f := range v.Files {
		out.Files = append(out.Files, File{Name: f.Name})
	}
	for _, r := range v.Reactions {
		one := reaction{Emoji: r.Emoji}
		for _, who := range r.By {
			one.By = append(one.By, who.Name)
		}
		out.Reactions = append(out.Reactions, one)
	}
	switch {
	case v.Poll != nil && v.StateMissing: // a part of the votes would be a wrong result
		for _, option := range v.Poll.Options {
			out.Text += "\n- " + option.Text
		}
	case v.Poll != nil:
		out.setPoll(v.Poll)
	}
	return out
}

func (v *StatedMessage) setPoll(poll *demes.PollView) {
	names := map[string]string{}
	for _, person := range poll.People {
		names[person.Account] = person.Name
	}
	for _, option := range poll.Options {
		standing := func(accounts []string) (out []string) {
			for _, account := range accounts {
				if !slices.Contains(option.Withdrawn, account) {
					out = append(out, names[account])
				}
			}
			return out
		}
		v.Choices = append(v.Choices, choice{option.Text, standing(slices.Concat(option.By, option.Pending)), standing(option.Late)})
	}
	if poll.ClosedBy != nil {
		v.ClosedBy = poll.ClosedBy.Name
	}
}
