package parse

import (
	"regexp"
	"slices"
	"strings"
)

// WhatsApp writes its own words into the text, in the phone's language. Where their form does not tell them from what
// a person has typed, they must be exactly a phrase of the file's language. So a missing phrase costs a line too many,
// never a message.

// language has WhatsApp's phrases in one language. They are in lower case, and lack a final period.
type language struct {
	encrypted   string   // a part of the first line, about encryption
	omitted     []string // on Android, in angle brackets: the file is left out
	attached    []string // on Android, in round brackets after the name of a file
	edited      []string // in angle brackets after a text
	deleted     []string
	missedCalls []string
	calls       []string // only on an iPhone
	waiting     []string // the message has never arrived
	// notices matches the lines about members and settings; nil: they are not known.
	notices *regexp.Regexp
}

func phrases(list string) []string { return strings.Split(list, "|") }

func words(list string) *regexp.Regexp { return regexp.MustCompile(`(?i)` + list) }

var english = &language{
	encrypted: "end-to-end encrypt", omitted: phrases("media omitted|video note omitted"), attached: phrases("file attached|attached"),
	edited: phrases("this message was edited"), deleted: phrases("this message was deleted|you deleted this message|you deleted this message as admin"),
	missedCalls: phrases("missed voice call|missed video call|missed group voice call|missed group video call"),
	calls:       phrases("voice call|video call"), waiting: phrases("waiting for this message|waiting for this message. this may take a while"),
	notices: words(` (?:added|removed) \S| (?:left|joined|left the group|(?:was|were) (?:added|removed))$| joined (?:using|from|via) | created (?:this |the )?(?:group|community)|` +
		` (?:changed|deleted|reset|revoked) (?:the|this|their|your)| changed (?:from .+ )?to \+| pinned a message| turned o(?:n|ff) | started a (?:video |voice )?call| requested to join|` +
		`(?:now|no longer) an admin|blocked this (?:contact|business)| is a contact|disappearing messages|message timer|business account|this (?:chat|group|business) `),
}

var german = &language{
	encrypted: "ende-zu-ende", omitted: phrases("medien ausgeschlossen"), attached: phrases("datei angehängt|angehängt"), edited: phrases("diese nachricht wurde bearbeitet"),
	deleted: phrases("diese nachricht wurde gelöscht|du hast diese nachricht gelöscht"), missedCalls: phrases("verpasster sprachanruf|verpasster videoanruf"),
	calls: phrases("sprachanruf|videoanruf"), waiting: phrases("warte auf diese nachricht. das kann einen moment dauern"),
}

var unknownLanguage = &language{}

var languages = []*language{
	english,
	german,
	{ // Spanish
		encrypted: "de extremo a extremo", omitted: phrases("multimedia omitido|archivo omitido"), attached: phrases("archivo adjunto"), edited: phrases("se editó este mensaje"),
		deleted: phrases("se eliminó este mensaje|eliminaste este mensaje|este mensaje fue eliminado"), missedCalls: phrases("llamada perdida|videollamada perdida|llamada de voz perdida"),
	},
	{ // Portuguese
		encrypted: "ponta a ponta", omitted: phrases("mídia oculta|arquivo de mídia oculto|ficheiro não revelado"), attached: phrases("arquivo anexado|ficheiro anexado"), edited: phrases("mensagem editada|esta mensagem foi editada"),
		deleted:     phrases("mensagem apagada|esta mensagem foi apagada|essa mensagem foi apagada|você apagou esta mensagem|apagou esta mensagem"),
		missedCalls: phrases("chamada de voz perdida|chamada de vídeo perdida"),
	},
	{ // French
		encrypted: "de bout en bout", omitted: phrases("médias omis|fichier omis"), attached: phrases("fichier joint"), edited: phrases("ce message a été modifié"),
		deleted: phrases("ce message a été supprimé|vous avez supprimé ce message"), missedCalls: phrases("appel vocal manqué|appel vidéo manqué"),
	},
	{ // Italian
		encrypted: "crittografati", omitted: phrases("media omessi"), attached: phrases("file allegato"), edited: phrases("questo messaggio è stato modificato"),
		deleted: phrases("questo messaggio è stato eliminato|hai eliminato questo messaggio"), missedCalls: phrases("chiamata vocale persa|videochiamata persa"),
	},
	{ // Dutch
		encrypted: "versleuteld", omitted: phrases("media weggelaten"), attached: phrases("bestand bijgevoegd"), edited: phrases("dit bericht is bewerkt"),
		deleted: phrases("dit bericht is verwijderd|u hebt dit bericht verwijderd|je hebt dit bericht verwijderd"), missedCalls: phrases("gemiste spraakoproep|gemiste video-oproep"),
	},
	{ // Russian
		encrypted: "сквозным шифрованием", omitted: phrases("без медиафайлов"), attached: phrases("файл добавлен"), edited: phrases("сообщение изменено"),
		deleted: phrases("данное сообщение удалено|вы удалили данное сообщение"), missedCalls: phrases("пропущенный аудиозвонок|пропущенный видеозвонок"),
	},
	{ // Czech
		encrypted: "koncovým šifrováním", omitted: phrases("média vynechány"), attached: phrases("soubor byl přiložen"),
		deleted: phrases("tato zpráva byla odstraněna|tuto zprávu jste odstranil/a|tato zpráva byla smazána|tuto zprávu jste smazal/a"),
	},
	{ // Indonesian
		encrypted: "terenkripsi", omitted: phrases("media tidak disertakan"), attached: phrases("file terlampir"), edited: phrases("pesan ini diedit"),
		deleted: phrases("pesan ini dihapus|pesan ini telah dihapus|anda menghapus pesan ini|anda telah menghapus pesan ini"),
	},
	{encrypted: "uçtan uca", omitted: phrases("medya dahil edilmedi"), attached: phrases("dosya ekli"), deleted: phrases("bu mesaj silindi|bu mesajı sildiniz")},
	{encrypted: "наскрізним шифруванням", deleted: phrases("це повідомлення було видалено|ви видалили це повідомлення")},
	{encrypted: "مشفرة", attached: phrases("الملف مرفق"), deleted: phrases("تم حذف هذه الرسالة|لقد حذَفت هذه الرسالة|أنت حذفت هذه الرسالة")},
	{encrypted: "एन्क्रिप्टेड", deleted: phrases("यह मैसेज डिलीट कर दिया गया है|आपने यह मैसेज डिलीट किया")},
	{encrypted: "การเข้ารหัส", deleted: phrases("ข้อความนี้ถูกลบแล้ว|คุณได้ลบข้อความนี้")},
	{encrypted: "mã hóa đầu cuối", deleted: phrases("tin nhắn này đã bị xóa|bạn đã xoá tin nhắn này")},
	{encrypted: "暗号化", deleted: phrases("このメッセージは削除されました|このメッセージを削除しました")},
}

// maxPhraseLength is in bytes.
const maxPhraseLength = 120

// phraseOf returns a text as the lists of a language spell it, or "" if it is too long for a phrase.
func phraseOf(text string) string {
	if len(text) > maxPhraseLength {
		return ""
	}
	return strings.ToLower(strings.TrimRight(trim(text), ".。"))
}

func isPhrase(list []string, text string) bool { return slices.Contains(list, phraseOf(text)) }

// isGreeting reports whether a text reads like WhatsApp's first line, about encryption.
func (l *language) isGreeting(text string) bool {
	return l.encrypted != "" && strings.Contains(strings.ToLower(text), l.encrypted)
}

// votes counts the evidence for each language.
type votes map[*language]int

// greetingVotes lets the first line outweigh phrases that people quote.
const greetingVotes = 1000

// languageByPhrase finds the language of a whole message that may be WhatsApp's own.
var languageByPhrase = func() map[string]*language {
	all := map[string]*language{}
	for _, l := range languages {
		for _, phrase := range l.deleted {
			all[phrase] = l
		}
		for _, phrase := range l.omitted {
			all["<"+phrase+">"] = l
		}
	}
	return all
}()

// addBody counts what follows the name in the first line of a record.
func (v votes) addBody(body string) {
	if len(v) == 0 && v.addGreeting(body) {
		return
	}
	l := languageByPhrase[phraseOf(body)]
	if l == nil && strings.ContainsAny(body, ")>") {
		l = languageOfLabel(body)
	}
	v[l]++
}

// languageOfLabel returns the language that has the words in brackets with which a body ends, or nil.
func languageOfLabel(body string) *language {
	label := phraseOf(strings.TrimRight(trim(body[strings.LastIndexAny(body, "(<")+1:]), ")>"))
	for _, l := range languages {
		if slices.Contains(l.attached, label) || slices.Contains(l.edited, label) || slices.Contains(l.omitted, label) {
			return l
		}
	}
	return nil
}

// addNotice counts a line without a name that precedes all messages, and so cannot be typed.
func (v votes) addNotice(text string, kind noticeKind) {
	isGreeting := len(v) == 0 && v.addGreeting(text)
	if !isGreeting && kind == likelyNotice {
		v[english]++
	}
}

func (v votes) addGreeting(text string) bool {
	at := slices.IndexFunc(languages, func(l *language) bool { return l.isGreeting(text) })
	if at >= 0 {
		v[languages[at]] += greetingVotes
	}
	return at >= 0
}

// winner returns the language with the most votes.
func (v votes) winner() *language {
	best := unknownLanguage
	for _, l := range languages {
		if v[l] > v[best] {
			best = l
		}
	}
	return best
}

// noticeKind says how much a text looks like a line of WhatsApp itself.
type noticeKind uint8

const (
	noNotice noticeKind = iota
	likelyNotice
	certainNotice
)

// securityWords occur in the notices that WhatsApp lists out of order.
var securityWords = words(`security code (?:with .+ )?changed|end-to-end encrypt|ende-zu-ende|sicherheitsnummer für|código de seguridad con|código de segurança|code de sécurité avec|codice di sicurezza con`)

// noticeIn classifies a text by its words.
func noticeIn(text string) noticeKind {
	text = withoutMarks(text)
	switch {
	case securityWords.MatchString(text):
		return certainNotice
	case english.notices.MatchString(text):
		return likelyNotice
	}
	return noNotice
}
