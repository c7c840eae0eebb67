package transcript

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"net/url"
	"path"
	"strings"

	"github.com/demes-chat/demes"
)

var runMarks = map[Kind]string{
	KindImported:  "Not proven: imported messages",
	KindAside:     "Not proven: messages from outside the chat's order",
	KindUnsettled: "Not proven: messages that were still waiting",
	KindChanged:   "Not proven: the message above with its latest changes",
}

// beginRun opens a section of unproven messages. Its mark has no text that a statement supplies.
func (w *pageWriter) beginRun(kind Kind) {
	w.run, w.author = kind, ""
	w.write("<section class=\"unproven\">\n<p class=\"mark\">%s</p>\n", w.say(runMarks[kind]))
}

func (w *pageWriter) endRun() {
	if w.run != "" {
		w.write("</section>\n")
		w.run, w.author = "", ""
	}
}

func (w *pageWriter) dayHeading(d day) {
	w.day, w.author = d, ""
	w.write("<h2 class=\"day\">%s <small dir=\"ltr\">%s</small></h2>\n", w.dayTitle(d), offsetName(d.minutes))
}

// authorColours is the number of colours that the style sheet has for names.
const authorColours = 6

func (w *pageWriter) message(it *item, clock string) {
	if it.Author != w.author || it.Author == "" {
		colour := crc32.ChecksumIEEE([]byte(string([]rune(it.Author)))) % authorColours
		w.write("<p class=\"name c%s\"><bdi>%s</bdi></p>\n", fmt.Sprint(colour), it.Author)
	}
	w.author = it.Author
	if it.Position != 0 {
		w.write(`<article id="m%s">`, fmt.Sprint(it.Position))
	} else {
		w.write("<article>")
	}
	w.reply(it)
	for _, f := range it.files {
		w.attachment(f, it.kind)
	}
	if it.lacksFile {
		w.writeNote("Missing file")
	}
	switch {
	case it.Hidden:
		w.writeNote("This message is not shown.")
	case it.SharesImport:
		w.writeNote("Shared an imported chat")
	case it.isCall:
		w.writeNote("Call")
	default:
		w.text(it.Text)
	}
	w.poll(it)
	for _, r := range it.reactions {
		w.write(`<span class="reaction"><bdi>%s</bdi> <bdi>%s</bdi></span>`, r.Emoji, strings.Join(r.By, ", "))
	}
	if it.Unproven {
		w.writeNote("Not proven: its files, and what it replies to")
	}
	w.write("<footer>%s</footer></article>\n", w.details(it, clock))
}

func (w *pageWriter) writeNote(key string) { w.write(`<p class="note">%s</p>`, w.say(key)) }

// details returns the line below a message. Only a proven one has a number.
func (w *pageWriter) details(it *item, clock string) string {
	parts := []string{clock}
	if it.Edited {
		parts = append(parts, w.say("edited"))
	}
	if it.Void != "" {
		parts = append(parts, w.say("had no effect"))
	}
	if it.Position != 0 {
		parts = append(parts, "#"+w.digits(it.Position))
	}
	return strings.Join(parts, " · ")
}

// reply writes what a message replies to. A stated quote never replaces a proven one.
func (w *pageWriter) reply(it *item) {
	if it.replyTo == "" {
		return
	}
	id, _ := demes.ParseEventID(it.replyTo)
	target, quote := w.of.ids[id], w.of.stated.quotes[it.replyTo]
	switch {
	case target != nil && target.Position != 0:
		address := cmp.Or(w.addressOf(target.Position), "#")
		beginning := w.preview(cmp.Or(target.Text, strings.Join(target.Files, ", ")))
		w.write(`<a class="reply" href="%s"><b><bdi>%s</bdi></b> <bdi>%s</bdi></a>`, address, target.Author, beginning)
	case quote != nil:
		w.write(`<p class="reply stated"><small>%s</small> <b><bdi>%s</bdi></b> <bdi>%s</bdi></p>`, w.say("Not proven"), quote.Author, w.preview(quote.Text))
	default:
		w.write(`<p class="reply">%s</p>`, w.say("In reply to a message that was not saved"))
	}
}

func (w *pageWriter) poll(it *item) {
	for _, c := range it.choices {
		w.write(`<p class="choice"><b>%s</b> <bdi>%s</bdi> <small><bdi>%s</bdi></small>`, w.digits(len(c.By)), c.Option, strings.Join(c.By, ", "))
		if len(c.Late) > 0 {
			w.write("<small>")
			w.sentence(w.say("Next in line: {1}"), strings.Join(c.Late, ", "))
			w.write("</small>")
		}
		w.write("</p>")
	}
	if it.ClosedBy != "" {
		w.write(`<p class="note">`)
		w.sentence(w.say("Closed by {1}"), it.ClosedBy)
		w.write("</p>")
	}
}

// attachment writes a file. Other types than the listed ones get no link, because they might run scripts. Of a path,
// only the number is printed: the rest could put chosen words into a proven message.
func (w *pageWriter) attachment(f File, of Kind) {
	isShownAbove := of == KindChanged
	if f.Path == "" && !isShownAbove || f.Missing {
		w.write(`<p class="note">%s: <bdi>%s</bdi></p>`, w.say("Missing file"), f.Name)
	}
	if f.Path == "" {
		return
	}
	w.files++
	if f.Spoiler {
		w.write("<details><summary>▒▒▒</summary>")
		defer w.write("</details>")
	}
	address := "../" + (&url.URL{Path: f.normalPath()}).EscapedPath()
	switch strings.ToLower(path.Ext(f.Path)) {
	case ".jpg", ".jpeg", ".png", ".apng", ".gif", ".webp", ".avif":
		w.write(`<a class="photo" href="%s"><img alt="%s" loading="lazy" src="%s"></a>`, address, cmp.Or(f.Name, "…"), address)
	case ".mp4", ".mov", ".webm":
		w.write(`<video controls preload="none" src="%s"></video><p class="note"><bdi>%s</bdi></p>`, address, f.Name)
	case ".ogg", ".oga", ".opus", ".mp3", ".m4a", ".wav", ".weba", ".flac":
		label := f.Name
		if f.Voice {
			label = w.say("Voice message")
		}
		w.write(`<audio controls preload="none" src="%s"></audio><p class="note"><bdi>%s</bdi></p>`, address, label)
	case ".pdf", ".txt", ".heic", ".heif":
		w.write(`<p class="file"><a href="%s"><bdi>%s</bdi></a></p>`, address, f.Name)
	default:
		number, _, _ := strings.Cut(path.Base(f.Path), "-")
		w.write(`<p class="file"><bdi>%s</bdi> <small>%s</small></p>`, f.Name, w.say("Number {1} in the folder “files”", number))
	}
	if f.Reduced {
		w.writeNote("A smaller copy")
	}
}
