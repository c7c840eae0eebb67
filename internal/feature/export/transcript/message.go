package transcript

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/wire"
)

// Message is a message as the file shows it.
type Message struct {
	Position        uint64
	ID              demes.EventID
	Author          string
	SentAt          time.Time
	Text            string
	Files           []string // their names
	Hidden          bool     // blacked out, or deleted before the file was made
	Edited          bool
	Void            string
	Poll            *activity.Poll
	ClosedBy        string // who closed the poll. The file does not prove that they had the right to
	Unproven        bool   // its files, and what it replies to: see Original
	SharesImport    bool   // it carries an import, and its caption and file are not shown
	isVoice, isCall bool
	replyTo         string // an event id
	reactions       activity.Reactions
}

// Original is what a message had besides its text. Its proof would show the text that was edited away, so there is none.
type Original struct {
	ReplyTo string   `json:"reply_to,omitempty"` // an event id
	Files   []string `json:"files,omitempty"`    // their names
}

// OriginalOf returns the reply target and file names of a message's content, or nil if it is only a text.
func OriginalOf(said *wire.MessageContent) *Original {
	if said.GetReplyTo() == nil && said.GetFile() == nil {
		return nil
	}
	o := &Original{}
	if said.GetReplyTo() != nil {
		o.ReplyTo = wire.GetRef(said.GetReplyTo()).String()
	}
	for _, f := range wire.Files(said) {
		o.Files = append(o.Files, f.GetName())
	}
	return o
}

// mayShowMore reports whether the file's format can show more than the first format, and records that the file
// uses this.
func (m *Transcript) mayShowMore() bool {
	m.showsMore = m.Format != Format
	return m.showsMore
}

func (m *Transcript) message(e *demes.Event, p *Proof) {
	said, err := wire.OpenContent(e, p.Plain)
	v := &Message{ID: e.ID, Author: m.name(e.ID.Device), SentAt: time.UnixMilli(e.SentAt).UTC(), Void: p.Void, Hidden: err != nil}
	besides := p.Original
	v.Unproven = besides != nil && m.mayShowMore()
	if err == nil && m.Format >= formatStated && wire.IsImport(p.Plain) {
		v.SharesImport, m.sharesImport = true, true
	} else if err == nil {
		v.Text, v.Poll, besides = said.GetText(), activity.BeginPoll(said.GetActivity()), OriginalOf(said)
		v.isVoice = len(wire.Files(said)) == 1 && said.GetFile().GetVoice()
		v.isCall = said.GetActivity().GetCall() != nil
	}
	if besides != nil {
		v.Files = besides.Files
		if besides.ReplyTo != "" && m.mayShowMore() {
			v.replyTo = besides.ReplyTo
		}
	}
	isBehind := m.Last != 0 && m.position >= m.Last
	if p.Void == "" {
		m.position++
		v.Position = m.position
	}
	if !isBehind {
		m.Messages, m.ids[e.ID], m.rows[len(m.rows)-1].message = append(m.Messages, v), v, v
	}
}

// amend applies an amend to a message that is in the file. Of an edited message, the file has only the last text.
func (m *Transcript) amend(e *demes.Event, p *Proof) {
	said, err := wire.OpenContent(e, p.Plain)
	a, by := said.GetAmend(), e.ID.Device
	target := m.ids[wire.GetRef(a.GetTarget())]
	if err != nil || target == nil {
		return
	}
	samePerson := func(d demes.DeviceID) bool {
		account, known := m.Accounts[by]
		return d == by || known && account == m.Accounts[d]
	}
	switch {
	case a.GetBoard() != nil:
	case a.GetAction() != nil:
		if target.Poll != nil && m.recordCert(a.GetAction().GetCert(), by) {
			target.Poll.Apply(m.Accounts[by], a.GetAction())
		}
	case wire.ClosesPoll(a):
		if target.Poll != nil && !target.Poll.Closed {
			target.Poll.Closed, target.ClosedBy = true, m.name(by)
		}
	case a.GetEdit() != "":
		mayEdit := target.Poll == nil && samePerson(target.ID.Device)
		if mayEdit {
			if !target.Hidden || target.ID.Device == by || m.mayShowMore() {
				target.Text, target.Edited, target.Hidden = a.GetEdit(), true, false
			}
		}
		if target.Text == wire.NoCaption && len(target.Files) > 0 && m.mayShowMore() {
			target.Text = ""
		}
	case a.GetReact() != "" && m.mayShowMore():
		target.reactions.Add(a.GetReact(), by, samePerson)
	case a.GetUnreact() != "":
		target.reactions.Remove(a.GetUnreact(), samePerson)
	}
}

// maxQuote is how many characters of a message stand above a reply to it.
const maxQuote = 80

// replyTarget returns the position of the message that v replies to, and a description of it. The position is 0 if
// the file does not have that message. The description is empty if v is no reply.
func (m *Transcript) replyTarget(v *Message) (position uint64, words string) {
	if v.replyTo == "" {
		return 0, ""
	}
	id, _ := demes.ParseEventID(v.replyTo)
	to := m.ids[id]
	if to == nil || to.Position == 0 {
		return 0, "a message that is not in this file"
	}
	return to.Position, fmt.Sprintf("%d, %s: %s", to.Position, to.Author, excerpt(cmp.Or(to.Text, strings.Join(to.Files, ", "))))
}

// excerpt returns the beginning of a text, on one line.
func excerpt(text string) string {
	quote := []rune(cmp.Or(text, "…"))
	if len(quote) > maxQuote {
		quote = append(quote[:maxQuote], '…')
	}
	return strings.Join(strings.Fields(string(quote)), " ")
}

// reaction is an emoji with the people who have given it.
type reaction struct {
	Emoji string   `json:"emoji"`
	By    []string `json:"by"`
}

func (m *Transcript) reactions(v *Message) (out []reaction) {
	for _, r := range v.reactions.First(math.MaxInt) {
		one := reaction{Emoji: wire.GetLine(r.Emoji)}
		for _, d := range r.By {
			one.By = append(one.By, m.name(d))
		}
		out = append(out, one)
	}
	return out
}
