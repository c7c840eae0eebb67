package transcript

import "slices"

// releasedWords has the wordsSum of each language in every release. After a change of the catalogue, add the new
// sums, and never remove one: saved chats carry those words.
var releasedWords = []string{
	"18bde7607c2334cf22a6eaf5326069e8c1c959cad8b71ecb8886805fa72b70b8", // en
	"4868c244c6f36558880f18fae6a3b8b771bc4a394f8b34b265ec5ffa21d2cb1b", // de
	"65679db2dfc35ce5e807644c6dc4b47e4781577236740ea2b50c3e1e045763b3", // fa
}

// wordsIn returns the catalogue in one of Languages.
func wordsIn(language string) map[string]string {
	column := slices.Index(Languages, language) - 1
	words := map[string]string{}
	for english, translations := range catalogue {
		words[english] = english
		if column >= 0 {
			words[english] = translations[column]
		}
	}
	return words
}

const (
	monthNames   = "January,February,March,April,May,June,July,August,September,October,November,December"
	weekdayNames = "Sunday,Monday,Tuesday,Wednesday,Thursday,Friday,Saturday"
)

// catalogue has the German and the Persian for each text of the pages. The keys are a part of the format. The Persian
// months are those of the Solar Hijri calendar.
var catalogue = map[string][2]string{
	monthNames:         {"Januar,Februar,März,April,Mai,Juni,Juli,August,September,Oktober,November,Dezember", "فروردین,اردیبهشت,خرداد,تیر,مرداد,شهریور,مهر,آبان,آذر,دی,بهمن,اسفند"},
	weekdayNames:       {"Sonntag,Montag,Dienstag,Mittwoch,Donnerstag,Freitag,Samstag", "یکشنبه,دوشنبه,سه\u200cشنبه,چهارشنبه,پنجشنبه,جمعه,شنبه"},
	"{1}, {2} {3} {4}": {"{1}, {2}. {3} {4}", "{1} {2} {3} {4}"},
	"{1}, part {2}":    {"{1}, Teil {2}", "{1}، بخش {2}"},
	"All months":       {"Alle Monate", "همهٔ ماه\u200cها"},
	"Earlier":          {"Früher", "قبلی"},
	"Later":            {"Später", "بعدی"},
	"Messages: {1}":    {"Nachrichten: {1}", "پیام\u200cها: {1}"},

	"edited":                     {"bearbeitet", "ویرایش\u200cشده"},
	"had no effect":              {"ohne Wirkung", "بی\u200cاثر"},
	"Call":                       {"Anruf", "تماس"},
	"Place":                      {"Ort", "مکان"},
	"Voice message":              {"Sprachnachricht", "پیام صوتی"},
	"Shared an imported chat":    {"Hat einen importierten Chat geteilt", "یک گفتگوی واردشده را هم\u200cرسانی کرد"},
	"This message is not shown.": {"Diese Nachricht wird nicht gezeigt.", "این پیام نشان داده نمی\u200cشود."},
	"In reply to a message that was not saved": {"Antwort auf eine Nachricht, die nicht gespeichert wurde", "در پاسخ به پیامی که ذخیره نشده است"},
	"Next in line: {1}":                        {"Als Nächste dran: {1}", "در نوبت: {1}"},
	"Closed by {1}":                            {"Beendet von {1}", "{1} آن را بست"},
	"Missing file":                             {"Fehlende Datei", "فایل موجود نیست"},
	"A smaller copy":                           {"Eine kleinere Kopie", "نسخهٔ کوچک\u200cتر"},
	"Number {1} in the folder “files”":         {"Nummer {1} im Ordner „files“", "شمارهٔ {1} در پوشهٔ «files»"},

	"Not proven":                    {"Nicht belegt", "اثبات\u200cنشده"},
	"Not proven: imported messages": {"Nicht belegt: importierte Nachrichten", "اثبات\u200cنشده: پیام\u200cهای واردشده"},
	"Not proven: messages from outside the chat's order":          {"Nicht belegt: Nachrichten außerhalb der Reihenfolge des Chats", "اثبات\u200cنشده: پیام\u200cهای بیرون از ترتیب گفتگو"},
	"Not proven: messages that were still waiting":                {"Nicht belegt: Nachrichten, die noch warteten", "اثبات\u200cنشده: پیام\u200cهایی که هنوز در انتظار بودند"},
	"Not proven: the message above with its latest changes":       {"Nicht belegt: die Nachricht darüber mit ihren letzten Änderungen", "اثبات\u200cنشده: پیام بالا با آخرین تغییرهایش"},
	"Not proven: what photos, recordings and files contain":       {"Nicht belegt: der Inhalt von Fotos, Aufnahmen und Dateien", "اثبات\u200cنشده: محتوای عکس\u200cها، صداها و فایل\u200cها"},
	"Not proven: its files, and what it replies to":               {"Nicht belegt: ihre Dateien und worauf sie antwortet", "اثبات\u200cنشده: فایل\u200cهایش و اینکه پاسخ به چیست"},
	"Anybody can have written what stands beside a dashed line.":  {"Was neben einer gestrichelten Linie steht, kann jeder geschrieben haben.", "آنچه کنار خط\u200cچین آمده را هر کسی ممکن است نوشته باشد."},
	"Names and the title are not proven.":                         {"Namen und Titel sind nicht belegt.", "نام\u200cها و عنوان اثبات نشده\u200cاند."},
	"To see whether this chat was changed, check its ZIP with:":   {"Ob dieser Chat verändert wurde, zeigt eine Prüfung seiner ZIP-Datei mit:", "برای دیدن اینکه این گفتگو تغییر کرده یا نه، فایل ZIP آن را با این دستور بررسی کنید:"},
	"The numbered messages are signed as complete and unchanged:": {"Die nummerierten Nachrichten sind als vollständig und unverändert unterschrieben:", "کامل و دست\u200cنخورده بودن پیام\u200cهای شماره\u200cدار امضا شده است:"},
	"{1} did not sign.":                                       {"{1} hat nicht unterschrieben.", "{1} امضا نکرد."},
	"Missing files: {1}":                                      {"Fehlende Dateien: {1}", "فایل\u200cهای ناموجود: {1}"},
	"Missing messages: {1}":                                   {"Fehlende Nachrichten: {1}", "پیام\u200cهای ناموجود: {1}"},
	"Photos saved as a smaller copy: {1}":                     {"Als kleinere Kopie gespeicherte Fotos: {1}", "عکس\u200cهای ذخیره\u200cشده با نسخهٔ کوچک\u200cتر: {1}"},
	"Imported chats that are missing or partial: {1}":         {"Fehlende oder unvollständige importierte Chats: {1}", "گفتگوهای واردشدهٔ ناموجود یا ناقص: {1}"},
	"Later edits, votes and reactions that are missing: {1}":  {"Fehlende spätere Bearbeitungen, Stimmen und Reaktionen: {1}", "ویرایش\u200cها، رأی\u200cها و واکنش\u200cهای بعدی که نیامده\u200cاند: {1}"},
	"Edits, votes and reactions that were still waiting: {1}": {"Bearbeitungen, Stimmen und Reaktionen, die noch warteten: {1}", "ویرایش\u200cها، رأی\u200cها و واکنش\u200cهایی که هنوز در انتظار بودند: {1}"},

	"Somebody":             {"Jemand", "کسی"},
	"{1} started the chat": {"{1} hat den Chat begonnen", "{1} گفتگو را آغاز کرد"},
	"{2} joined":           {"{2} ist beigetreten", "{2} پیوست"},
	"{2} left":             {"{2} ist gegangen", "{2} رفت"},
	"{2} was removed":      {"{2} wurde entfernt", "{2} حذف شد"},
	"{1} removed {2}":      {"{1} hat {2} entfernt", "{1}، {2} را حذف کرد"},
	"{2} added a device":   {"{2} hat ein Gerät hinzugefügt", "{2} دستگاهی افزود"},
	"A device of {2} is no longer in the chat": {"Ein Gerät von {2} ist nicht mehr im Chat", "یکی از دستگاه\u200cهای {2} دیگر در گفتگو نیست"},
	"{1} removed a device of {2}":              {"{1} hat ein Gerät von {2} entfernt", "{1} یکی از دستگاه\u200cهای {2} را حذف کرد"},
	"{2} has a new role: {3}":                  {"{2} hat eine neue Rolle: {3}", "{2} نقش تازه\u200cای دارد: {3}"},
	"{1} gave {2} a new role: {3}":             {"{1} hat {2} eine neue Rolle gegeben: {3}", "{1} به {2} نقش تازه\u200cای داد: {3}"},
	"founder":                                  {"Gründer", "بنیان\u200cگذار"},
	"admin":                                    {"Admin", "مدیر"},
	"member":                                   {"Mitglied", "عضو"},
	"{3} is now called {2}":                    {"{3} heißt jetzt {2}", "نام {3} اکنون {2} است"},
	"{1} changed the title to “{3}”":           {"{1} hat den Titel in „{3}“ geändert", "{1} عنوان را به «{3}» تغییر داد"},
	"{1} turned off disappearing messages":     {"{1} hat verschwindende Nachrichten ausgeschaltet", "{1} پیام\u200cهای ناپدیدشونده را خاموش کرد"},
	"{1} set messages to disappear after {3}":  {"{1} lässt Nachrichten nach {3} verschwinden", "{1} تعیین کرد که پیام\u200cها پس از {3} ناپدید شوند"},
	"{1} s":                      {"{1} Sek.", "{1} ثانیه"},
	"{1} min":                    {"{1} Min.", "{1} دقیقه"},
	"{1} h":                      {"{1} Std.", "{1} ساعت"},
	"{1} days":                   {"{1} Tagen", "{1} روز"},
	"The server {2} was added":   {"Der Server {2} wurde hinzugefügt", "سرور {2} افزوده شد"},
	"{1} removed the server {2}": {"{1} hat den Server {2} entfernt", "{1} سرور {2} را حذف کرد"},
}
