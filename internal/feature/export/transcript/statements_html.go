package transcript

import (
	"net/url"
	"path"
	"strings"
	"time"
)

// statedHead is the head of a page with statements, which may load pictures and sounds from its own folder.
var statedHead = markup(strings.NewReplacer(
	"'unsafe-inline'", "'unsafe-inline'; img-src 'self' file:; media-src 'self' file:",
	"</style>", `.unproven { margin: 0.375rem 0; padding: 0.5rem 0.75rem; border: 1px dashed #8a6d1d; background: #fffaeb; overflow: hidden; }
img, video, audio { display: block; max-width: 100%%; max-height: 30rem; }
</style>`).Replace(pageHead))

var kindLabels = map[Kind]string{
	KindImported:  "imported by ",
	KindAside:     "outside this device's part of the chat's order",
	KindUnsettled: "it has no place in the chat's order yet",
	KindChanged:   "the message above with its latest changes",
}

// stated renders a message without proof. The mark precedes all text that the statement supplies.
func (b *htmlBuffer) stated(m *Transcript, v *StatedMessage) {
	b.write("<article class=\"unproven\">\n<header>Not proven: %s<bdi>%s</bdi></header>\n", kindLabels[v.Kind], v.Importer)
	at, _ := instant(v.SentAt).(time.Time)
	a := &article{
		Message: &Message{Author: v.Author, SentAt: at.UTC(), Text: v.Text, Edited: v.Edited, ClosedBy: v.ClosedBy, replyTo: v.ReplyTo},
		Choices: v.Choices, Reactions: v.Reactions,
	}
	m.setReply(a)
	b.messageHeader(a)
	b.messageBody(a)
	for _, f := range v.Files {
		b.write("<p>File: <bdi>%s</bdi></p>\n", f.Name)
		b.file(f)
	}
	if v.LacksFile {
		b.write("<p class=\"hidden\">The import lacks this message's file.</p>\n")
	}
	b.write("</article>\n")
}

// statedFiles renders the files of a proven message.
func (b *htmlBuffer) statedFiles(files []File) {
	if len(files) == 0 {
		return
	}
	b.write("<div class=\"unproven\">\n<header>Not proven: the contents of files</header>\n")
	for _, f := range files {
		b.file(f)
	}
	b.write("</div>\n")
}

// file renders what an archive has of a file. Other types than the listed ones get no link, because they might run
// scripts.
func (b *htmlBuffer) file(f File) {
	if f.Missing {
		b.write("<p class=\"hidden\">Out of reach, and not saved in full: <bdi>%s</bdi></p>\n", f.Name)
	}
	if f.Path == "" {
		return
	}
	address := (&url.URL{Path: f.normalPath()}).EscapedPath()
	switch strings.ToLower(path.Ext(f.Path)) {
	case ".jpg", ".jpeg", ".png", ".apng", ".gif", ".webp", ".avif":
		b.write("<a href=\"%s\"><img alt=\"Photo\" loading=\"lazy\" src=\"%s\"></a>\n", address, address)
	case ".mp4", ".mov", ".webm":
		b.write("<video controls preload=\"none\" src=\"%s\"></video>\n", address)
	case ".ogg", ".oga", ".opus", ".mp3", ".m4a", ".wav", ".weba":
		b.write("<audio controls preload=\"none\" src=\"%s\"></audio>\n", address)
	case ".pdf", ".txt", ".heic", ".heif":
		b.write("<p>Saved as <a href=\"%s\"><bdi>%s</bdi></a></p>\n", address, f.Path)
	default:
		b.write("<p>Saved as <bdi>%s</bdi></p>\n", f.Path)
	}
	if f.Reduced {
		b.write("<header>A smaller copy: the original was out of reach.</header>\n")
	}
}
