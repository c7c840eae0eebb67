package parse

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/richtext"
)

func TestAnArchivesChatIsNoAttachment(t *testing.T) {
	const at, old = "13/01/2024, 09:00 - ", "13/01/2020, 09:00 - Cy: the attachment\n"
	const telegram = `{"messages": [{"date": "2024-01-13T09:00:00", "from": "Ann", "text": "the chat"}]}`
	sends := at + "Ann: the chat\n" + at + "Ann: WhatsApp Chat with Cy.txt (file attached)\n"
	for name, file := range map[string]string{
		"an export in a folder":  zipOf("files/WhatsApp Chat with Cy.txt", old, "result.json", telegram),
		"a text with its name":   zipOf("whatsapp numbers.txt", "0151 000", "files/_chat.txt", old, "result.json", telegram),
		"an export before it":    zipOf("WhatsApp Chat with Cy.txt", old, "WhatsApp Chat with Ann.txt", sends),
		"a chat that is renamed": zipOf("WhatsApp Chat with Cy.txt", old, "ann.txt", sends),
		"a note outside":         zipOf("readme.txt", "\xff\x00\xc3", "Export/result.json", telegram),
	} {
		if got := shown(t, file, false); !strings.HasPrefix(got, "Ann|the chat") {
			t.Errorf("%s: %s", name, got)
		}
	}
	refused(t, "a chat that is damaged", zipOf("result.json", telegram[:40], "files/WhatsApp Chat with Cy.txt", old), "cut short")
	refused(t, "a chat as a web page", zipOf("messages.html", "<html>", "files/WhatsApp Chat with Cy.txt", old), "format JSON")
}

func TestTheUserChoosesOneOfSeveralChats(t *testing.T) {
	chat := func(head, from string) string {
		return fmt.Sprintf(`{%s, "messages": [{"date": "2024-01-13T09:00:00", "from": %q, "text": "hi"}]}`, head, from)
	}
	account := `{"about": "x", "personal_information": {"first_name": "Ann"}, "contacts": {"list": [{"name": 1}]}, "chats": {"about": "y", "list": [` +
		chat(`"type": "saved_messages"`, "Ann") + `, {"name": "Empty", "messages": []}, ` + chat(`"name": "Trip"`, "Bo") + `]}, "left_chats": {"list": [` + chat(`"name": "Trip"`, "Cy") + `]}}`
	two := zipOf("WhatsApp A.txt", "13/01/2024, 09:00 - Di: hi", "WhatsApp B.txt", "13/01/2024, 09:00 - Ed: hi")
	for _, c := range []struct{ file, from, want string }{
		{account, "", "[] [{Saved Messages 1} {Trip 1} {Trip #2 1}]"},
		{account, "trip", "[Bo] []"},
		{zipOf("DataExport/result.json", account), "Trip #2", "[Cy] []"},
		{two, "", "[] [{WhatsApp A.txt 1} {WhatsApp B.txt 1}]"},
		{two, "WhatsApp B.txt", "[Ed] []"},
	} {
		e, err := Read(strings.NewReader(c.file), int64(len(c.file)), Reading{From: c.from, Now: now})
		if err != nil || fmt.Sprint(e.Summary.People, e.Summary.Chats) != c.want {
			t.Errorf("from %q: %+v, %v, want %s", c.from, e, err, c.want)
		}
	}
	if _, err := Read(strings.NewReader(account), int64(len(account)), Reading{From: "Work", Now: now}); !errors.Is(err, &demes.Error{Code: demes.CodeChatAmbiguous}) {
		t.Errorf("a title that it lacks: %v", err)
	}
}

func TestNoContentOfTelegramIsLost(t *testing.T) {
	for fields, want := range map[string]string{
		`"text": "", "todo_list": {"title": "Pack", "answers": [{"text": "tent", "id": 1}, {"text": ["the ", {"type": "bold", "text": "map"}], "id": 2}]}`:      "Pack¶- tent¶- the **map**",
		`"type": "service", "actor": "Ann", "action": "todo_append_tasks", "items": [{"text": "rope"}]`:                                                         "- rope",
		`"text": "", "inline_bot_buttons": [[{"type": "url", "text": "Open", "data": "https://example.org"}, {"type": "callback", "text": "No", "data": "x"}]]`: "[Open] https://example.org¶[No]",
		`"text": ["price ", {"type": "strikethrough", "text": "100 "}, "80, ", {"type": "spoiler", "text": "he\ndies"}]`:                                        "price ~~100~~ 80, ||he||¶||dies||",
		`"text": ["un", {"type": "spoiler", "text": "dead"}, " un", {"type": "bold", "text": "seen"}, {"type": "pre", "text": "a*b"}]`:                          "un^||^dead^||^ un^**^seen^**^¶```¶a*b¶```",
		`"text": "", "place_name": "Cafe", "location_information": {"latitude": 1, "longitude": 2}, "live_location_period_seconds": 60`:                         "geo:1.000000,2.000000¶Cafe",
		`"text": "", "future": {"type": "card", "blocks": [{"text": "one"}, {"text": "two", "user_id": "user1"}]}`:                                              "one¶two",
		`"text": "", "paid_stars_amount": 5`: "paid_stars_amount: 5",
	} {
		got := shown(t, `{"messages": [{"date": "2024-01-13T09:00:00", "from": "Ann", `+fields+`}]}`, false)
		got = strings.ReplaceAll(got, richtext.Separator, "^")
		if got != "Ann|"+want {
			t.Errorf("%s:\ngot  %s\nwant Ann|%s", fields, got, want)
		}
	}
}

func TestATextMatchesWhatEarlierReleasesStoredOfIt(t *testing.T) {
	for text, earlier := range map[string]string{
		`"rm *tmp*\n- apples (3)"`: "rm *tmp*\n- apples (3)",
		`["un", {"type": "italic", "text": "real"}, " ", {"type": "spoiler", "text": "a|b"}]`: "unreal ||a\u200b|\u200bb||",
	} {
		m, err := bundleOf(t, `{"messages": [{"date": "2024-01-13T09:00:00", "from": "Ann", "text": `+text+`}]}`).Message(1)
		old := m
		old.Text = earlier
		if err != nil || fingerprintOf(m, 0) != fingerprintOf(old, 0) {
			t.Errorf("%q does not match %q: %v", m.Text, earlier, err)
		}
	}
}
