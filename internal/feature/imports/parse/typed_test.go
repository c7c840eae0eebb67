package parse

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// phone writes an export as one kind of phone does.
type phone struct {
	stamp    string // a layout of package time
	greeting string
	notices  string // with | between them; ^ is the direction mark
	omitted  string
	mark     string // before the stamp of a message with a file
}

var phones = []phone{
	{"1/2/06, 3:04 PM - ", "Messages and calls are end-to-end encrypted.", "Ana added Cy", "<Media omitted>", ""},
	{"02/01/2006, 15:04 - ", "Messages and calls are end-to-end encrypted.", "Cy left|Ana made up a new kind of notice", "<Media omitted>", ""},
	{"02.01.06, 15:04 - ", "Nachrichten und Anrufe sind Ende-zu-Ende-verschlüsselt.", "Ana hat Cy hinzugefügt.", "<Medien ausgeschlossen>", ""},
	{"2006-01-02 15:04 - ", "Meddelanden och samtal är komplett krypterade.", "Ana lade till Cy", "<Media har utelämnats>", ""},
	{"[02.01.06, 15:04:05] ", "Ana: \u200eMessages and calls are end-to-end encrypted.", "Cy: ^Ana added Cy|~\u202fDi: ^~\u202fDi left|\u202a+1\u00a0555\u202c: ^\u202a+1\u00a0555\u202c was added", "\u200eimage omitted", leftToRight},
	{"[2/1/2006، 15:04:05] ", "Ana: \u200fالرسائل والمكالمات مشفرة تمامًا", "Cy: \u200f\u200fتغيّر رمز أمانك مع Cy. \u200fانقر هنا", "\u200fلم يتم إدراج الصورة", rightToLeft},
	{"[02.01.06, 15:04:05] ", "Trip: Rom: \u200eNachrichten sind Ende-zu-Ende-verschlüsselt.", "Ben: ^Ben hat die Gruppe verlassen.|Cy: ^Du hast Cy entfernt.|Trip: Rom: ^Du bist jetzt Admin.", "\u200eBild weggelassen", leftToRight},
	{
		"[2.1.2006, 15.04.05] ", "Kerho: \u200eViestit ja puhelut ovat salattuja. Kukaan keskustelun ulkopuolinen ei voi lukea niitä.",
		"Cy: ^Cy poistui|Kerho: ^Vaihdoit kuvakkeen|Ben: ^Äänipuhelu. ^Ei vastausta|小明: ^你添加了小明", "\u200ekuva jätetty pois", leftToRight,
	},
	{"02/01/06 15:04:05: ", "Messages are secured with end-to-end encryption.", "Cy left", "<\u200eimage omitted>", ""},
}

// typedLines look like something of WhatsApp's own.
var typedLines = []string{
	"hello", "Done - see you", "- milk", "Reminder: rent", "Reminder: bins", `he said "no: never"`, "at 10:30 - ok", "12:30: lunch", "Null", "NULL",
	"I paid 12.50 (joint account)", "see example.com (attached below)", "notes.txt (read it)", "IMG-20240113-WA0001.jpg (the best one)",
	"<absent tomorrow>", "<insert joke here>", "<social media is bad>", "ok <edited by me>", "see <link: example.com>", "the image omitted",
	"I left the keys under the mat", "Ben left", "Ben hat die Gruppe verlassen.", "Ben added salt", "that call was deleted", "Was this message deleted?", "voice call", "Tento text byl smazán",
	"4/6/24 9:00 - home", "4/20/24 2:30pm - finals", "25/4/24 18:00 - Berlin", "21/03/2024 18:00 - Dinner: pizza", "31.12.24 20:00 Uhr - Ben: party",
	"[13/01, 08:00] Ben: pasted", "[13/01/2024, 08:00] Ben: pasted too",
}

// typedText returns a message of up to four lines. Later ones may begin with a stamp in the phone's own form.
func (p phone) typedText(r *rand.Rand, now time.Time) string {
	lines := []string{typedLines[r.IntN(len(typedLines))]}
	for range r.IntN(4) {
		line := typedLines[r.IntN(len(typedLines))]
		if r.IntN(8) == 0 {
			line = now.AddDate(0, 2, r.IntN(30)).Format(p.stamp) + []string{"home", "Dinner: pizza", "Ben left"}[r.IntN(3)]
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// The converse holds too: no notice becomes a message, a part of one, or a person. It may stay as a doubtful line.
func TestEveryTypedLineSurvives(t *testing.T) {
	names := []string{"Ana", "Ben", `Ben 6'2"`, "+49 151 000", `Bo "B" Ek`}
	for seed := range uint64(10 * len(phones)) {
		r, p := rand.New(rand.NewPCG(seed, 0)), phones[seed%uint64(len(phones))]
		at := time.Date(2024, 3, 20, 10, 0, 0, 0, time.UTC)
		file, notices := at.Format(p.stamp)+p.greeting+"\n", 1
		var want []string
		write := func(mark, name, body, shown string) {
			file += mark + at.Format(p.stamp) + name + ": " + body + "\n"
			want = append(want, at.Format("2006-01-02 15:04 ")+name+"|"+strings.ReplaceAll(shown, "\n", "¶"))
		}
		for range 20 {
			at = at.Add(time.Duration(r.IntN(600)) * time.Minute)
			switch name := names[r.IntN(len(names))]; r.IntN(8) {
			case 0:
				all := strings.Split(strings.ReplaceAll(p.notices, "^", leftToRight), "|")
				file, notices = file+at.Format(p.stamp)+all[r.IntN(len(all))]+"\n", notices+1
			case 1:
				write(p.mark, name, p.omitted, "|missing")
			default:
				text := p.typedText(r, at)
				write("", name, text, text)
			}
		}
		for _, name := range names { // a chat goes on, so the dates that were typed lie ahead of it
			write("", name, "bye", "bye")
		}
		lines := strings.Split(shown(t, file, true), "\n")
		got := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return strings.HasSuffix(line, "|doubtful") })
		doubtful := len(lines) - len(got)
		for i := range want {
			if i >= len(got) || got[i] != want[i] {
				t.Fatalf("seed %d: message %d is\n%q, want\n%q, in\n%s", seed, i+1, got[min(i, len(got)-1)], want[i], file)
			}
		}
		if s := bundleOf(t, file).Summary; s.Messages != len(want)+doubtful || s.Skipped != notices-doubtful || len(s.People) != len(names) {
			t.Fatalf("seed %d: %d messages of %q and %d left out, want %d and %d", seed, s.Messages, s.People, s.Skipped, len(want), notices)
		}
	}
}

func TestDoubtfulLinesOfShortChats(t *testing.T) {
	const us, iPhone = "3/20/24, 10:00 AM - ", "[20.03.24, 10:00:00] "
	for file, want := range map[string]string{
		us + "Ana: games\n4/6/24 9:00 - home\n25/4/24 18:00 - Berlin\nbring water":                               "Ana|games¶4/6/24 9:00 - home¶25/4/24 18:00 - Berlin¶bring water",
		us + "Ana: games\n25/4/24, 6:00 PM - Berlin: Olympia\n" + us + "Ana: ok":                                 "Ana|games¶25/4/24, 6:00 PM - Berlin: Olympia\nAna|ok",
		us + "Ben: Reminder: rent\n" + us + "Ben: Reminder: bins":                                                "Ben|Reminder: rent\nBen|Reminder: bins",
		us + "Ana: the log:\n" + us + "boiler off\n" + us + "Ana added Cy\n" + us + "Ana: ok":                    "Ana|the log:\n?|boiler off|doubtful\nAna|ok",
		iPhone + "Ana: oi\n" + iPhone + "Ben: \u200eMensagem apagada por um admin (você)":                        "Ana|oi",
		iPhone + "Ana: hi\n" + leftToRight + iPhone + "Ben: \u200eDiese Nachricht wurde von Admin Ana gelöscht.": "Ana|hi",
		iPhone + "Ben: This message was deleted by admin Ana":                                                    "Ben|This message was deleted by admin Ana",
		us + "Ana: hi\n" + us + "Ben: This message was deleted by admin Ana":                                     "Ana|hi\nBen|This message was deleted by admin Ana|doubtful",
		us + "Ben: plan.pdf (file attached)":                                                                     "Ben|plan.pdf|missing",
		"20/03/17 10:00:00: Ben: - milk":                                                                         "Ben|- milk",
		iPhone + "Ana: \u200eI left the keys under the mat":                                                      "Ana|I left the keys under the mat",
		leftToRight + iPhone + "Ana: plan.txt \u200edocument manquant":                                           "Ana|plan.txt|missing",
		"20.03.24, 10:00 - Ana: <Medien ausgeschlossen>\n20.03.24, 10:01 - Ben: null":                            "Ana||missing\nBen|null",
	} {
		if got := shown(t, file, false); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

func TestTheSummaryShowsAllThatIsLeftOut(t *testing.T) {
	const at = "20/03/2024, 10:00 - "
	e, err := read("Our trip\n"+at+"Ana added Ben\n"+at+"Ana: hi\n"+at+"Ben: This message was deleted\n"+at+"Ana: You deleted this message\n"+at+"Ben: null\n"+at+"Ben: Missed voice call", "")
	if err != nil {
		t.Fatal(err)
	}
	want := `6 [{heading 1 [{1 Our trip}]} {notice 2 [{2 @Ana added Ben} {7 @Ben: Missed voice call}]} ` +
		`{deleted 2 [{4 @Ben: This message was deleted} {5 @Ana: You deleted this message}]} {empty 1 [{6 @Ben: null}]}]`
	if got := strings.ReplaceAll(fmt.Sprint(e.Summary.Skipped, e.Summary.LeftOut), at, "@"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAMarkedLineIsJudgedByTheOtherNotices(t *testing.T) {
	const notices = "Cy: ^Cy ändrade gruppens beskrivning\nAna: ^Detta meddelande raderades\nBen: ^Detta meddelande raderades\n"
	for lines, want := range map[string]string{
		"Ana: ^Du ändrade gruppens beskrivning":                   "\nAna|Du ändrade gruppens beskrivning|doubtful",
		"Ana: ^Banana och Ananas till Ben":                        "\nAna|Banana och Ananas till Ben",
		"Di: ^a\nDi: ^b\nDi: ^c\nDi: ^d\nDi: ^e\nDi: ^Ja, ^gärna": "\nDi|a\nDi|b\nDi|c\nDi|d\nDi|e\nDi|Ja, gärna",
	} {
		file := strings.NewReplacer("\n", "\n[20.03.24, 10:00:00] ", "^", leftToRight).Replace("\nAna: hej\n" + notices + lines)
		if got := shown(t, file, false); got != "Ana|hej\nAna|Detta meddelande raderades|doubtful\nBen|Detta meddelande raderades|doubtful"+want {
			t.Errorf("%q: got %q", lines, got)
		}
	}
}

func TestTelegramsReactionsDeletedAccountsAndMissingDocuments(t *testing.T) {
	const date, reacted = `"date": "2024-01-13T09:00:00"`, `"reactions": [{"recent": [{"date": "2024-01-13T09:05:00"}]}]`
	chat := `{"messages": [{` + date + `, "from_id": "user1", "text": "a", "edited": "2024-01-13T09:05:00", ` + reacted + `},
		{` + date + `, "from_id": "user2", "text": "b", "edited": "2024-01-13T09:06:00", ` + reacted + `},
		{` + date + `, "from": "Ana", "file": "(File not included.)", "file_name": "plan.pdf"}], "name": "Trip"}`
	if got := shown(t, chat, false); got != "Deleted Account|a\nDeleted Account #2|b|edited\nAna|plan.pdf|missing" {
		t.Error(got)
	}
	e, err := read(`{"chats": {"list": [`+chat+","+chat+"]}}", "")
	if err != nil || e.Summary.Chats[0].Title != "Trip" {
		t.Errorf("with the title after the messages: %+v, %v", e, err)
	}
}
