package parse

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/richtext"
)

const deletedAccount = "Deleted Account"

// telegramMessage is an element of a chat's list of messages.
type telegramMessage struct {
	telegramFields
	// others are the fields that may have content, and that telegramFields lacks.
	others map[string]json.RawMessage
}

// telegramFields are the fields of a message that are understood.
type telegramFields struct {
	ID         json.Number
	Type       string
	Date       string
	Unix       json.Number `json:"date_unixtime"` // older exports lack it
	Edited     string
	EditedUnix json.Number     `json:"edited_unixtime"`
	IsSpoiler  bool            `json:"media_spoiler"`
	From       string          // null for a deleted account
	FromID     json.RawMessage `json:"from_id"` // a number in older exports
	Actor      string          // of a service message
	ActorID    json.RawMessage `json:"actor_id"`
	Action     string
	Source     json.RawMessage `json:"forwarded_from"` // a name, or null
	Text       telegramText
	Photo      string
	File       string
	FileName   string `json:"file_name"`
	MediaType  string `json:"media_type"` // empty for a document
	Reactions  json.RawMessage
	Emoji      string `json:"sticker_emoji"`
	Poll       *struct {
		Question telegramText
		Answers  []struct {
			Text   telegramText
			Voters int
		}
	}
	Checklist *struct {
		Title   telegramText
		Answers []checklistItem
	} `json:"todo_list"`
	Items   []checklistItem                        // that a service message adds to a checklist
	Buttons [][]struct{ Type, Text, Data string }  `json:"inline_bot_buttons"`
	Place   *struct{ Latitude, Longitude float64 } `json:"location_information"`
	Contact *struct {
		First string `json:"first_name"`
		Last  string `json:"last_name"`
		Phone string `json:"phone_number"`
	} `json:"contact_information"`
}

type checklistItem struct {
	Text telegramText
}

// handledFields are those of telegramFields, and those that have nothing that a person wrote.
var handledFields = strings.Fields(`type edited from actor action forwarded_from text photo file sticker_emoji poll todo_list items inline_bot_buttons
	location_information contact_information text_entities reactions saved_from via_bot author width height thumbnail file_name media_spoiler contact_vcard`)

// isBookkeeping reports whether the name of a field says that it is a number, a time or a kind.
func isBookkeeping(key string) bool {
	switch key[strings.LastIndexByte(key, '_')+1:] {
	case "id", "ids", "type", "date", "unixtime", "size", "seconds":
		return true
	}
	return false
}

// UnmarshalJSON reads the understood fields, and retains the others.
func (m *telegramMessage) UnmarshalJSON(raw []byte) error {
	if err := cmp.Or(json.Unmarshal(raw, &m.telegramFields), json.Unmarshal(raw, &m.others)); err != nil {
		return err
	}
	maps.DeleteFunc(m.others, func(key string, _ json.RawMessage) bool {
		return isBookkeeping(key) || slices.Contains(handledFields, key)
	})
	return nil
}

// author returns the name and id of who wrote a message. The name is empty for a deleted account.
func (m *telegramMessage) author() (name, id string) {
	if m.Type == "service" {
		return m.Actor, string(m.ActorID)
	}
	return m.From, string(m.FromID)
}

// entry converts a message. zone is for a date without one.
func (m *telegramMessage) entry(zone *time.Location) (e entry, hasDate bool) {
	name, _ := m.author()
	e.Name, e.Edited = cmp.Or(name, deletedAccount), m.isEdited()
	e.SourceID, _ = m.ID.Int64() // without one, edits are found by their time
	e.Spoiler = m.IsSpoiler
	lines := m.understoodLines()
	if m.Type != "service" {
		e.attached = cmp.Or(m.Photo, m.File) // a file that is left out has a sentence for a path
		for _, line := range m.otherLines(len(lines) == 0 && e.attached == "") {
			lines = append(lines, richtext.Escape(line))
		}
	}
	if m.MediaType == "" {
		e.document = m.FileName
	}
	if source := deletedAccount; m.Source != nil && json.Unmarshal(m.Source, &source) == nil {
		lines = slices.Insert(lines, 0, "↪ "+richtext.Escape(cleanName(source))) // a sign needs no translation
	}
	e.Text = richtext.Simplify(strings.Trim(strings.Join(lines, "\n"), "\n"))
	switch {
	case e.Text != "" || e.attached != "":
	case m.Type == "service":
		e.leftOut, e.original = demes.LeftOutNotice, strings.Join(append([]string{m.Date, e.Name + ":", m.Action}, m.otherLines(false)...), " ")
	default:
		e.leftOut, e.original = demes.LeftOutEmpty, m.Date+" "+e.Name+": "+m.Type
	}
	e.SentAt, hasDate = telegramTime(m.Unix, m.Date, zone)
	if at, isChanged := telegramTime(m.EditedUnix, m.Edited, zone); isChanged && at.Year() > 1970 {
		e.ChangedAt = at.UTC()
	}
	return e, hasDate
}

// telegramTime reads a time from its Unix seconds, or else from its text.
func telegramTime(unix json.Number, text string, zone *time.Location) (at time.Time, isValid bool) {
	seconds, err := unix.Int64()
	if err == nil {
		at = time.Unix(seconds, 0).UTC()
	} else {
		at, err = time.ParseInLocation("2006-01-02T15:04:05", text, zone)
	}
	return at, err == nil && at.Year() >= 1970 && at.Year() < 2100
}

// isEdited reports whether a message was edited. Telegram also sets that time when somebody reacts.
func (m *telegramMessage) isEdited() bool {
	isReaction := bytes.Contains(m.Reactions, []byte(strconv.Quote(m.Edited)))
	return m.Edited != "" && !strings.HasPrefix(m.Edited, "1970") && !isReaction
}

// understoodLines returns the text of a message, followed by its poll, checklist, place, contact and buttons as text.
func (m *telegramMessage) understoodLines() []string {
	lines, items := []string{cmp.Or(string(m.Text), m.Emoji)}, m.Items
	if p := m.Poll; p != nil {
		lines = append(lines, string(p.Question))
		for _, a := range p.Answers {
			lines = append(lines, fmt.Sprintf("- %s (%d)", a.Text, a.Voters))
		}
	}
	if c := m.Checklist; c != nil {
		lines, items = append(lines, string(c.Title)), c.Answers
	}
	for _, item := range items {
		lines = append(lines, "- "+string(item.Text))
	}
	if p := m.Place; p != nil {
		lines = append(lines, fmt.Sprintf("geo:%.6f,%.6f", p.Latitude, p.Longitude))
	}
	if c := m.Contact; c != nil {
		lines = append(lines, richtext.Escape(strings.Join(strings.Fields(c.First+" "+c.Last+" "+c.Phone), " ")))
	}
	for _, button := range slices.Concat(m.Buttons...) {
		line := "[" + button.Text + "]"
		if button.Type == "url" {
			line += " " + button.Data
		}
		lines = append(lines, richtext.Escape(line))
	}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// otherLines returns the texts in the fields that are not understood, such as the address of a place or a kind of
// message that is newer than this program. If orNames is true and they have no text, it names the fields instead.
func (m *telegramMessage) otherLines(orNames bool) (lines []string) {
	keys := slices.Sorted(maps.Keys(m.others))
	for _, key := range keys {
		decoder := json.NewDecoder(bytes.NewReader(m.others[key]))
		lines = appendTexts(lines, decoder, true)
	}
	if len(lines) > 0 || !orNames {
		return lines
	}
	for _, key := range keys {
		var compact bytes.Buffer
		_ = json.Compact(&compact, m.others[key]) // it has been decoded before
		lines = append(lines, fmt.Sprintf("%s: %.200s", key, compact.Bytes()))
	}
	return lines
}

// appendTexts reads one valid JSON value. If wanted is true, it appends its strings in their order, except for
// bookkeeping.
func appendTexts(texts []string, from *json.Decoder, wanted bool) []string {
	token, _ := from.Token()
	if text, isText := token.(string); isText && wanted && text != "" {
		return append(texts, text)
	}
	opening, isNested := token.(json.Delim)
	if !isNested {
		return texts
	}
	for from.More() {
		var key string
		if opening == '{' {
			name, _ := from.Token()
			key, _ = name.(string)
		}
		texts = appendTexts(texts, from, wanted && !isBookkeeping(key))
	}
	_, _ = from.Token() // the closing bracket
	return texts
}
