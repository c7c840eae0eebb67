package demes

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// MessageState is how far a message has come.
type MessageState string

// The states of a message, in the order in which it passes through them.
const (
	StatePending MessageState = "pending" // only on this device
	StateSent    MessageState = "sent"    // at least one other device holds it
	StateSettled MessageState = "settled" // it has its position, unless it is from before this device entered the chat again
	StateFailed  MessageState = "failed"  // consumed void; Problem says why
)

// ReactionView is one emoji that members put to a message.
type ReactionView struct {
	Emoji string `json:"emoji"`
	By    []Peer `json:"by"`
	Mine  bool   `json:"mine"`
}

// Progress is how far something that takes time has come.
type Progress struct {
	Done  uint64 `json:"done"`
	Total uint64 `json:"total"`
}

// MessageView is a message as this device sees it.
type MessageView struct {
	ID       string       `json:"id"`
	Chat     string       `json:"chat"`
	Position *uint64      `json:"position"`
	Author   Peer         `json:"author"`
	Text     string       `json:"text"`
	Tree     []TextNode   `json:"tree,omitempty"` // the text's marks, read; missing where it has none
	SentAt   time.Time    `json:"sent_at"`
	State    MessageState `json:"state"`
	HeldBy   int          `json:"held_by"`
	Members  int          `json:"members"`
	ReplyTo  string       `json:"reply_to,omitempty"`
	Problem  *ProblemView `json:"problem,omitempty"`
	Files    []FileView   `json:"files,omitempty"`
	Mine     bool         `json:"mine,omitempty"` // the user wrote it, on any device
	// OnlyHere: it is settled, but not sent.
	OnlyHere bool `json:"only_here,omitempty" doc:"The message is settled, because this device alone decides the order, but no other device is known to have it. Do not call it sent. That ends when another member's held reaches its position."`
	// Mailed: a relay has taken it, and no other device is known to have it.
	Mailed bool `json:"mailed,omitempty" doc:"A relay has taken the user's message, and no other device is known to have it yet. It arrives even if this device goes offline. Do not call it delivered."`
	// ReadAhead: the user has read it before it settled, and the read position does not cover it yet.
	ReadAhead bool `json:"read_ahead,omitempty" doc:"The user has read the message before it settled, and the desk's read_position does not cover it yet."`
	// Replies counts the replies in the thread that the message begins.
	Replies int `json:"replies,omitempty" doc:"How many replies the thread has that this message begins, with the replies to those. A reply has no count."`

	EditedAt  *time.Time     `json:"edited_at,omitempty"`
	Deleted   bool           `json:"deleted,omitempty"`
	Reactions []ReactionView `json:"reactions,omitempty"`
	Poll      *PollView      `json:"poll,omitempty"`
	App       *AppView       `json:"app,omitempty"`
	Call      *CallLineView  `json:"call,omitempty"`       // the message stands for a call; its text is "Call"
	ExpiresAt *time.Time     `json:"expires_at,omitempty"` // when it disappears
	// Discarded: its author was blocked when it came, or the user was out of the chat. It only keeps its place in the order. Do not show it. Deleted is set too.
	Discarded bool `json:"discarded,omitempty"`
	// DeletedHere: with Deleted, the user has deleted it from this device. Other devices may have it.
	DeletedHere bool `json:"deleted_here,omitempty"`
	// Newer: a part of the message, or a change to it, can be shown only by a newer version of DeMes.
	Newer bool `json:"newer,omitempty"`
	// StateMissing: it may have been changed in a part of the chat that this device lacks.
	StateMissing bool `json:"state_missing,omitempty" doc:"It may have been changed in a part of the chat that this device lacks. Its poll has no result and takes no vote, and its app does not open."`
	// FilesDelivered counts the people in the audience who have all its files.
	FilesDelivered *int `json:"files_delivered,omitempty" doc:"Only of the user's messages with files: how many people in the audience have all of them. It caps delivered and read in the chat's receipts."`
	// Starred: the user has starred it. Only their own devices know.
	Starred bool `json:"starred,omitempty"`
	// Forwarded: its author says that it is a copy of another message.
	Forwarded bool `json:"forwarded,omitempty" doc:"Its author says that it is a copy of another message."`

	Location    *LocationView `json:"location,omitempty" doc:"The place that the text names in its first line."`
	LinkPreview *LinkPreview  `json:"link_preview,omitempty"`
	SendAt      *time.Time    `json:"send_at,omitempty" doc:"Only of a scheduled message. It gets another id when it is sent."`
	Elsewhere   bool          `json:"elsewhere,omitempty" doc:"The scheduled message is sent by another device of the user."`

	Imported *ImportMark `json:"imported,omitempty" doc:"It comes from another messenger. Its author has signed nothing, and has no account and no real device."`
}

// PreviewView is what a list of chats shows of one.
type PreviewView struct {
	Chat string       `json:"chat"`
	At   time.Time    `json:"at" doc:"The latest time among its last messages; without messages, when it last changed."`
	Last *MessageView `json:"last,omitempty" doc:"Its last message that is not discarded, and has not disappeared."`
}

// FileView is a file that was sent to a chat.
type FileView struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	SaveAs  string `json:"save_as,omitempty"` // a near name that is legal on every system, if the name is not
	Type    string `json:"type"`              // media type, as the sender says
	Size    int64  `json:"size"`
	Preview []byte `json:"preview,omitempty"` // a small picture, in base64
	Width   uint32 `json:"width,omitempty"`   // of a picture or film, in pixels
	Height  uint32 `json:"height,omitempty"`
	Here    bool   `json:"here"`              // this device has all of it
	Copies  int    `json:"copies"`            // members' devices that are known to have all of it
	Keepers int    `json:"keepers,omitempty"` // keepers that have it too, without the key
	Place   Place  `json:"place,omitempty"`   // only in the answer to a call that asked to remove it

	DurationMs uint32 `json:"duration_ms,omitempty"` // of a sound or film, as the sender says
	Voice      bool   `json:"voice,omitempty"`       // a voice message
	Waveform   []byte `json:"waveform,omitempty"`    // of a sound: up to 64 levels from 0 to 255, in base64

	Waits         FileWait     `json:"waits,omitempty" enum:"connection,mailbox,posting,tomorrow,later" doc:"What the file waits for. If it is not here, it cannot be read now: it arrives over a connection, or may also arrive by mailbox. If it is here, this device has sent it and a member who is offline lacks it: it needs a connection, is still to be posted to the mailbox (do not say that DeMes can be closed), or is posted tomorrow or later because today's budget is spent."`
	PostedPercent int          `json:"posted_percent,omitempty" doc:"With waits, for a file that is still to be posted: how much of it the mailbox has."`
	WaitsFor      *Peer        `json:"waits_for,omitempty" doc:"With waits, for a file that is not here: somebody who has it. Missing if that is another device of the user, or nobody is known."`
	LackedBy      []string     `json:"lacked_by,omitempty" doc:"For a file that is here and waits for a connection: the offline devices that lack it."`
	Reduced       *ReducedFile `json:"reduced,omitempty" doc:"A smaller JPEG of a large photo, which travels by mailbox. It is read like a file, by its id."`

	Server ServerCopy `json:"server,omitempty" enum:"waiting,uploading,stored,full" doc:"For the user's own file that the mailbox does not carry whole, in a chat with a server: whether that has it. waiting: it is not connected. full: it has no room."`

	Dropped bool `json:"dropped,omitempty" doc:"The user has dropped it from this device to make room. Reading it fetches it again."`

	Path string `json:"path,omitempty" doc:"Only of an imported file: the route of its bytes, below that of its chat."`
}

// MaxMailedFile is the size of the largest file that travels in one letter, in bytes: one chunk.
const MaxMailedFile = 256 << 10

// MaxMailedInParts is the size of the largest file that travels through a mailbox, in bytes: eight letters.
const MaxMailedInParts = 8 * MaxMailedFile

// FileWait says what a file waits for, before it is on this device or on its way to the others.
type FileWait string

// What a file can wait for.
const (
	WaitsForConnection FileWait = "connection" // between a device that has it and one that lacks it
	WaitsForMailbox    FileWait = "mailbox"    // it is not here, and may arrive by mailbox or over a connection
	WaitsForPosting    FileWait = "posting"    // this device still has to post it to the mailbox
	WaitsForTomorrow   FileWait = "tomorrow"   // this device has posted as many files today as it may
	WaitsForLater      FileWait = "later"      // other files use up tomorrow's budget too
)

// IsUnposted reports whether the file waits for this device to post it.
func (w FileWait) IsUnposted() bool {
	return w == WaitsForPosting || w == WaitsForTomorrow || w == WaitsForLater
}

// ReducedFile is the reduced copy of a photo.
type ReducedFile struct {
	ID   string `json:"id"`
	Size int64  `json:"size"`
	Here bool   `json:"here"` // this device has it
}

// Place says what became of the place where a photo or video was taken.
type Place string

// What can become of a place.
const (
	PlaceRemoved Place = "removed" // all metadata that could tell it is gone
	PlaceNone    Place = "none"    // unchanged: no such metadata, or neither picture nor video
	PlaceUnsure  Place = "unsure"  // it cannot be removed: damaged, or of an unknown format. Such a file is not sent
)

// SentFile is a file with the message that sent it.
type SentFile struct {
	FileView
	Message string    `json:"message"`
	Author  Peer      `json:"author"`
	SentAt  time.Time `json:"sent_at"`
}

// NewFile is a file that the user sends.
type NewFile struct {
	Name    string
	Type    string
	Caption string
	Preview []byte
	Width   uint32
	Height  uint32
	ReplyTo *EventID // the message that it replies to, if any

	DurationMs uint32 // of a sound or film, up to MaxDurationMs
	Voice      bool   // a sound that is a voice message
	Waveform   []byte // of a sound: up to MaxWaveform levels

	Original bool // send the exact bytes, with all that could tell where a photo or video was taken
}

// TextKind says what a part of a message's text is.
type TextKind string

// The kinds of blocks, then those of the parts within a paragraph or an item.
const (
	TextParagraph TextKind = "paragraph"
	TextCodeBlock TextKind = "code-block"
	TextQuote     TextKind = "quote"
	TextList      TextKind = "list"
	TextItem      TextKind = "item"

	TextPlain   TextKind = "text"
	TextBold    TextKind = "bold"
	TextItalic  TextKind = "italic"
	TextStruck  TextKind = "struck"
	TextCode    TextKind = "code"
	TextLink    TextKind = "link"
	TextMention TextKind = "mention" // "@Ann": perhaps nobody is called that
)

// TextNode is a part of a message's text. Its strings are characters, never markup.
type TextNode struct {
	Kind     TextKind   `json:"kind"`
	Text     string     `json:"text,omitempty"`
	Href     string     `json:"href,omitempty"`  // of a link: http, https or mailto
	Start    int        `json:"start,omitempty"` // of a numbered list: its first number
	Children []TextNode `json:"children,omitempty"`
	// Accounts are the people whom a mention means and notifies. Missing: nobody was called that.
	Accounts []string `json:"accounts,omitempty"`
	// All marks an admin's "@all", which means every member.
	All bool `json:"all,omitempty"`
	// Hidden makes a plain text a spoiler: Text is only a mask, to be shown until the reader asks for these.
	Hidden []TextNode `json:"hidden,omitempty"`
}

// PageHead is the chat's last settled position and the running hash right
// after that message.
type PageHead struct {
	Generation uint64 `json:"generation"`
	Position   uint64 `json:"position"`
	Hash       string `json:"hash"`
}

// PageView is a page of a chat's messages: settled ones by position, then those that are
// not settled yet. What this device has kept from before it entered the chat again stands
// where it entered, without a position.
type PageView struct {
	Messages []MessageView `json:"messages"`
	Head     PageHead      `json:"head"`
}

// ThreadView is a message with the replies to it, and the replies to those.
type ThreadView struct {
	ID string `json:"id" doc:"The id of the message that began the thread."`
	// Root is missing if this device does not have it.
	Root    *MessageView  `json:"root,omitempty" doc:"That message. Missing if this device does not have it."`
	Replies []MessageView `json:"replies" doc:"Settled replies by position, then unsettled ones. Deleted ones are left out."`
	Earlier int           `json:"earlier" doc:"How many replies come before these."`
}

// SearchQuery says which messages somebody looks for. What is empty does not matter.
type SearchQuery struct {
	Text   string // words, or their beginnings
	Chat   ChatID
	From   string // the beginning of a member's name, an account or a device
	Since  time.Time
	Before time.Time
	Files  bool // only messages with files
	Limit  int
}

// HitView is a message that a search has found.
type HitView struct {
	Chat     string        `json:"chat"`
	Message  string        `json:"message"` // its id
	Snippet  string        `json:"snippet"` // the part of its text around the first match; the names of its files follow the text
	Parts    []SnippetPart `json:"parts"`   // the snippet again, with what was found marked
	Position *uint64       `json:"position"`
	Author   Peer          `json:"author"`
	SentAt   time.Time     `json:"sent_at"`
	Imported *ImportMark   `json:"imported,omitempty"`
}

// SnippetPart is a part of a snippet.
type SnippetPart struct {
	Text  string `json:"text"`
	Found bool   `json:"found,omitempty"`
}

// Limits of what a message says about a sound or film.
const (
	MaxDurationMs = 24 * 60 * 60 * 1000 // a day
	MaxWaveform   = 64                  // levels: as many bars as fit into a message on a phone
)

// CheckSound returns why a file cannot have its length, waveform or mark as a voice message, or nil.
func (f NewFile) CheckSound() error {
	switch {
	case f.DurationMs > MaxDurationMs || len(f.Waveform) > MaxWaveform:
		return Problem(CodeBadInput, "The length or the waveform is too long", "A file can last up to 24 hours, and a waveform has up to 64 levels.")
	case (f.Voice || len(f.Waveform) > 0) && !strings.HasPrefix(f.Type, "audio/"):
		return Problem(CodeBadInput, "This file is not a sound", "Only a sound file can be a voice message or have a waveform.")
	}
	return nil
}

// pictureTypes has some formats under two names: stored messages have what their sender's system called a file.
var pictureTypes = []string{"image/png", "image/apng", "image/vnd.mozilla.apng", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/heic", "image/heif"}

// IsPicture reports whether the page shows the file as a picture. None of these formats can run a script.
func (f FileView) IsPicture() bool {
	return slices.Contains(pictureTypes, f.Type)
}

// Label says in English what a file is: "Photo", "Voice message (0:12)", or else its name.
func (f FileView) Label() string {
	length := ""
	if f.DurationMs > 0 {
		length = " (" + playingTime(f.DurationMs) + ")"
	}
	switch {
	case f.Voice:
		return "Voice message" + length
	case f.Type == "image/gif":
		return "GIF"
	case f.IsPicture():
		return "Photo"
	case strings.HasPrefix(f.Type, "video/"):
		return "Video" + length
	}
	return f.Name
}

// playingTime writes a length as players do: 0:12 or 1:02:03. The shortest is 0:01.
func playingTime(ms uint32) string {
	s := max(1, (int64(ms)+500)/1000)
	if s >= 3600 {
		return fmt.Sprintf("%d:%02d:%02d", s/3600, s/60%60, s%60)
	}
	return fmt.Sprintf("%d:%02d", s/60, s%60)
}

// GalleryKind names a part of a chat's gallery.
type GalleryKind string

// The parts of a gallery. Every file is in exactly one.
const (
	GalleryMedia GalleryKind = "media" // pictures and videos
	GalleryVoice GalleryKind = "voice" // voice messages
	GalleryFiles GalleryKind = "files" // all other files
	GalleryLinks GalleryKind = "links"
)

// Gallery returns the part of the gallery that has the file.
func (f FileView) Gallery() GalleryKind {
	switch {
	case f.Voice:
		return GalleryVoice
	case f.IsPicture() || strings.HasPrefix(f.Type, "video/"):
		return GalleryMedia
	}
	return GalleryFiles
}

// GalleryItem is a file or a link, with the message that has it.
type GalleryItem struct {
	File      *FileView   `json:"file,omitempty"`
	Link      string      `json:"link,omitempty"`
	Message   string      `json:"message"` // its id
	Position  *uint64     `json:"position"`
	Author    Peer        `json:"author"`
	SentAt    time.Time   `json:"sent_at"`
	ExpiresAt *time.Time  `json:"expires_at,omitempty"` // when the message disappears
	Imported  *ImportMark `json:"imported,omitempty"`
}

// GalleryPage is a page of a chat's gallery, the newest message first.
type GalleryPage struct {
	Items []GalleryItem `json:"items"`
	// Next is the position before which the next page begins; absent on the last. A page that has it may be empty.
	Next uint64 `json:"next,omitempty"`
}
