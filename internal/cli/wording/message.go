package wording

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/humanparse"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// Commands name a message by its position. One that has none yet is named by a short form of its id,
// such as k3x/12: the beginning of its author's device, and its sequence number. That name stays valid.

// ShortDevice is how many characters of the device a short id has.
const ShortDevice = 3

// MessageName returns what commands call the message with an id and a position.
func MessageName(id string, position *uint64) string {
	if position != nil {
		return fmt.Sprint(*position)
	}
	device, seq, _ := strings.Cut(id, "/")
	return device[:min(len(device), ShortDevice)] + "/" + seq
}

// Text is what commands show of a message. Its spoilers are masked.
func Text(m demes.MessageView) string {
	m.Text = richtext.Masked(m.Text)
	return WholeText(m)
}

// LinkPreview returns a preview on one line, with its domain first.
func LinkPreview(p demes.LinkPreview) string {
	return "[" + p.Domain + "] " + strings.TrimSuffix(p.Title+": "+p.Description, ": ")
}

// WholeText is Text with what the spoilers say.
func WholeText(m demes.MessageView) string {
	m.Text = richtext.Unescape(m.Text)
	switch {
	case m.Problem != nil && m.Problem.Code == demes.CodeNeedsUpdate:
		return "(needs a newer version of DeMes)"
	case m.State == demes.StateFailed && m.Problem != nil && !m.Deleted:
		m.State = ""
		return "(not sent: " + m.Problem.Title + ") " + WholeText(m)
	case m.Imported != nil && m.Imported.Doubtful:
		m.Imported = nil
		return "(imported, perhaps a notice) " + WholeText(m)
	case m.Imported != nil:
		m.Imported = nil
		return "(imported) " + WholeText(m)
	case m.Forwarded:
		m.Forwarded = false
		return "(forwarded) " + WholeText(m)
	case m.LinkPreview != nil:
		preview := *m.LinkPreview
		m.LinkPreview = nil
		return WholeText(m) + "\n" + LinkPreview(preview)
	case m.Newer:
		m.Newer = false
		return WholeText(m) + " (a part needs a newer version of DeMes)"
	case m.DeletedHere:
		return "(deleted from this device)"
	case m.Deleted && m.ExpiresAt != nil && !m.ExpiresAt.After(time.Now()):
		return "(disappeared)"
	case m.Deleted:
		return "(deleted)"
	case m.Problem != nil && m.Problem.Code == demes.CodeNoKeys:
		return "(cannot be decrypted yet)"
	case m.Problem != nil && m.Text == "" && len(m.Files) == 0:
		return "(" + m.Problem.Title + ")"
	case m.StateMissing && m.Poll != nil:
		return m.Text + " (a poll; this device does not have its answers)"
	case m.StateMissing && m.App != nil:
		return strings.TrimSpace(fmt.Sprintf("[%s; this device does not have what is in it] %s", m.App.Name, m.Text))
	case m.App != nil:
		return strings.Join(strings.Fields(fmt.Sprintf("[%s %s] %s", m.App.Name, m.App.Summary, m.Text)), " ")
	case len(m.Files) == 1 && m.Files[0].Type == demes.ImportType:
		return "[shared an imported chat: see demes chat imports]"
	case len(m.Files) > 0:
		text := ""
		for _, f := range m.Files {
			text += fmt.Sprintf("[%s, %s] ", f.Label(), humanparse.SizeText(f.Size))
		}
		return strings.TrimSpace(text + m.Text)
	case m.EditedAt != nil:
		return m.Text + " (edited)"
	}
	return m.Text + pollLines(m.Poll)
}

// pollLines are what tail shows of a poll below its question.
func pollLines(poll *demes.PollView) (out string) {
	if poll == nil {
		return ""
	}
	names := map[string]string{}
	for _, person := range poll.People {
		names[person.Account] = person.Name
	}
	list := func(before string, accounts []string, after string) string {
		if len(accounts) == 0 {
			return ""
		}
		var people []string
		for _, account := range accounts {
			people = append(people, names[account])
		}
		return before + strings.Join(people, ", ") + after
	}
	for i, option := range poll.Options {
		places, have := "", option.By
		if poll.Limit > 0 {
			places = fmt.Sprintf(" (%d of %d)", len(option.By), poll.Limit)
		} else { // taking a vote back needs no order
			have = slices.DeleteFunc(slices.Clone(have), func(account string) bool { return slices.Contains(option.Withdrawn, account) })
		}
		out += fmt.Sprintf("\n  %d %s%s%s%s%s", i+1, option.Text, places, list(": ", have, ""),
			list("; next in line: ", option.Late, ""), list(" [", option.Pending, " …]"))
	}
	if poll.ClosedBy != nil {
		out += "\n  closed by " + poll.ClosedBy.Name
	}
	return out
}

// LengthInBrackets is what a voice message's label adds for its length: " (1:07)", or nothing for 0.
func LengthInBrackets(ms uint32) string {
	return strings.TrimPrefix(demes.FileView{Voice: true, DurationMs: ms}.Label(), demes.FileView{Voice: true}.Label())
}
