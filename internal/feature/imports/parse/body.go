package parse

import (
	"regexp"
	"strings"

	"github.com/demes-chat/demes"
)

// This file tells WhatsApp's own words in a message from the user's. An iPhone puts a direction mark before them, and
// Android puts them into brackets. People can type both, so the file's dialect has to agree. Otherwise the text stays
// as it is.

var (
	// "<attached: 0001-PHOTO.jpg>", perhaps after a caption or the name of a document.
	attachedOnIPhone = regexp.MustCompile(`<[^<>:：\n]{1,40}[:：] ?([^<>\n]+\.[\pL\d]{1,8})\p{Cf}*>`)
	// "IMG-20231231-WA0001.jpg (file attached)", and a caption in the next lines. Old iPhones have angle brackets.
	attachedOnAndroid = regexp.MustCompile(`^([^\n]+\.[\pL\d]{0,8})\p{Cf}* [(<]([^()<>\n]{1,40})[)>]$`)
	trailingTag       = regexp.MustCompile(`\s*(\p{Cf}*)<([^<>\n]{2,80})>\p{Cf}*$`)
	// omittedInEnglish is what an English iPhone writes for a file that is left out.
	omittedInEnglish = regexp.MustCompile(`^(?:image|video|audio|sticker|GIF|document|Contact card) omitted$`)

	editedWords = words(`edited|bearbeitet|modifi|edit[óa]|bewerkt|edytow|düzenlen|diedit|изменен|ویرایش|تعديل|נערכה|编辑|編集|편집`)
)

// maxOmittedWords is how many words an iPhone needs to say that a file is left out.
const maxOmittedWords = 6

func trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return isMark(r) || r == ' ' || r == '\n' })
}

// wholeTag returns the words in angle brackets that fill the first line of a body, or "".
func wholeTag(body string) string {
	first, _, _ := strings.Cut(body, "\n")
	tag, isOpened := strings.CutPrefix(trim(first), "<")
	tag, isClosed := strings.CutSuffix(tag, ">")
	if !isOpened || !isClosed || strings.ContainsAny(tag, "<>:") {
		return ""
	}
	return trim(tag)
}

// cutAttachment splits a body whose first line has the form of a file on Android. Otherwise file is "".
func cutAttachment(body string) (file, label, caption string) {
	first, caption, _ := strings.Cut(body, "\n")
	if !strings.HasSuffix(first, ")") && !strings.HasSuffix(first, ">") {
		return "", "", ""
	}
	parts := attachedOnAndroid.FindStringSubmatch(first)
	if parts == nil {
		return "", "", ""
	}
	return trim(parts[1]), parts[2], trim(caption)
}

// readBody reads what follows a name.
func (d *dialect) readBody(r record, name, body string) (e entry) {
	e.Name = cleanName(name)
	e.Text, e.Edited = d.cutEdited(body)
	if d.isIPhone && d.readIPhoneFile(&e, r) || d.readAndroidFile(&e) {
		return e
	}
	e.leftOut = d.reasonToLeaveOut(r, name, e.Text)
	e.Doubtful = e.leftOut == "" && d.isDoubtful(name, e.Text)
	switch {
	case e.leftOut != "":
		e.Text = ""
	case d.isIPhone && strings.HasPrefix(e.Text, d.mark): // a place, a poll, or dictated text
		e.Text = strings.ReplaceAll(e.Text, d.mark, "")
	}
	return e
}

// cutEdited removes the note that a message was edited, and reports whether there was one.
func (d *dialect) cutEdited(body string) (text string, isEdited bool) {
	if !strings.HasSuffix(trim(body), ">") {
		return body, false
	}
	at := trailingTag.FindStringSubmatchIndex(body)
	if at == nil || at[0] == 0 {
		return body, false
	}
	tag := body[at[4]:at[5]]
	isMarked := d.isIPhone && at[3] > at[2] && !strings.Contains(tag, ":")
	if isPhrase(d.edited, tag) || isMarked && editedWords.MatchString(tag) {
		return body[:at[0]], true
	}
	return body, false
}

// readAndroidFile reads a body that stands for a file in the way of Android, and reports whether it is one.
func (d *dialect) readAndroidFile(e *entry) bool {
	if tag := wholeTag(e.Text); tag != "" && d.isOmittedTag(tag) {
		_, caption, _ := strings.Cut(e.Text, "\n")
		e.Missing, e.Text = true, trim(caption)
		return true
	}
	file, label, caption := cutAttachment(e.Text)
	if file == "" || !d.isAttachedLabel(file, label) {
		return false
	}
	e.attached, e.Text = file, caption
	if !d.isFile(file) && !strings.Contains(caption, file) { // nothing else is left of it
		e.Text = trim(file + "\n" + caption)
	}
	return true
}

func (d *dialect) isOmittedTag(tag string) bool {
	isLearned := d.omittedTag != "" && phraseOf(tag) == d.omittedTag
	isOfOldIPhone := d.isIPhone && omittedInEnglish.MatchString(tag)
	return isLearned || isPhrase(d.omitted, tag) || isOfOldIPhone
}

// isAttachedLabel reports whether the words in brackets after the name of a file are WhatsApp's.
func (d *dialect) isAttachedLabel(file, label string) bool {
	isLearned := d.attachedLabel != "" && phraseOf(label) == d.attachedLabel
	isOfOtherLanguage := d.isFile(file) && languageOfLabel(label) != nil
	return isLearned || isPhrase(d.attached, label) || isOfOtherLanguage
}

// readIPhoneFile reads a body that stands for a file in the way of an iPhone, and reports whether it is one. Such a
// record has a direction mark before its stamp, unless an editor has removed the marks.
func (d *dialect) readIPhoneFile(e *entry, r record) bool {
	isMarkedRecord := strings.HasPrefix(r.stamp, d.mark)
	if open := strings.LastIndexByte(e.Text, '<'); open >= 0 {
		if at := attachedOnIPhone.FindStringSubmatchIndex(e.Text[open:]); at != nil && at[0] == 0 {
			before, tag := e.Text[:open], e.Text[open:]
			if file := trim(tag[at[2]:at[3]]); d.isFile(file) || isMarkedRecord && strings.HasSuffix(before, d.mark) {
				e.attached, e.Text = file, trim(before+tag[at[1]:])
				return true
			}
		}
	}
	at := strings.LastIndex(e.Text, d.mark)
	if at < 0 && !strings.HasSuffix(e.Text, " omitted") {
		return false
	}
	caption, ownWords := trim(e.Text[:max(at, 0)]), trim(e.Text[max(at, 0):])
	isShort := !strings.ContainsAny(ownWords, "\n:") && len(strings.Fields(ownWords)) <= maxOmittedWords
	isDeletion := isPhrase(d.deleted, ownWords) || isAdminDeletion(ownWords)
	isMarked := isMarkedRecord && at >= 0 && !isDeletion
	isOwn := isMarked && isShort && ownWords != ""
	if isOwn || omittedInEnglish.MatchString(ownWords) {
		e.Missing, e.Text = true, caption
		return true
	}
	return false
}

// reasonToLeaveOut returns why a body is no message of a person, or "" if it is or may be one.
func (d *dialect) reasonToLeaveOut(r record, name, body string) demes.LeftOutReason {
	isMarked := d.isIPhone && strings.HasPrefix(body, d.mark)
	mayBeGreeting := r.isFirst && (isMarked || strings.Contains(body, "WhatsApp")) // an editor may have removed the mark
	switch {
	case trim(body) == "" || body == null && d.writesNull():
		return demes.LeftOutEmpty
	case mayBeGreeting && d.isGreeting(body), d.isIPhone && d.language == unknownLanguage && opensChat(r, body):
		return demes.LeftOutNotice
	case d.isIPhone && !isMarked:
		return ""
	case isPhrase(d.deleted, body), isMarked && isAdminDeletion(body):
		return demes.LeftOutDeleted
	case isPhrase(d.waiting, body):
		return demes.LeftOutEmpty
	case isPhrase(d.missedCalls, body), isMarked && d.isCertainNotice(markedLine{name, body}):
		return demes.LeftOutNotice
	}
	return ""
}

// null is what Android writes for a message that can be viewed once.
const null = "null"

// writesNull reports whether null is WhatsApp's word in this file. In German it is a number.
func (d *dialect) writesNull() bool { return !d.isIPhone && d.language != german }
