package demes

import (
	"encoding/json"
	"slices"
	"time"
)

// NewPoll is a question with options to choose from.
type NewPoll struct {
	Question string
	Options  []string
	Several  bool
	Limit    int // how many people can have each option; 0: everybody
}

// Choice chooses an option of a poll, or gives it back.
type Choice struct {
	Text   string // of the option; empty: Number counts
	Number int    // of the option, from 0
	Back   bool
}

// In returns the number of the option in a poll.
func (c Choice) In(poll *PollView) (option int, known bool) {
	if poll == nil {
		return 0, false
	}
	if c.Text != "" {
		option = slices.IndexFunc(poll.Options, func(each PollOptionView) bool { return each.Text == c.Text })
		return option, option >= 0
	}
	return c.Number, c.Number >= 0 && c.Number < len(poll.Options)
}

// PollView is a poll, or a list of things that members claim. Limit and By are the same on
// every member that has everything.
type PollView struct {
	Options []PollOptionView `json:"options"`
	Several bool             `json:"several,omitempty"` // a person can choose several options
	Limit   int              `json:"limit,omitempty"`   // how many people can have each option; missing: everybody
	People  []PersonView     `json:"people"`            // everybody who took part, with their names
	// Incomplete: some earlier messages cannot be read yet, and the result may change.
	Incomplete bool `json:"incomplete,omitempty"`
	// ClosedBy has closed the poll: later choices do not count. Missing: it is open.
	ClosedBy *Peer `json:"closed_by,omitempty"`
	// Closing: the poll was closed, and that has no place in the order yet.
	Closing bool `json:"closing,omitempty"`
}

// PollOptionView is an option of a poll. It names people by their accounts.
type PollOptionView struct {
	Text    string   `json:"text"`
	By      []string `json:"by"`                // who chose it, in the order of the chat
	Late    []string `json:"late,omitempty"`    // who claimed it when nothing was left: the first of them is next
	Pending []string `json:"pending,omitempty"` // who chose it and has no place in the order yet
	// Withdrawn are those of By and Late who gave it back, which has no place in the order yet.
	Withdrawn []string `json:"withdrawn,omitempty"`
}

// Limits of a chat's board: what it shows besides its messages (spec/contents.md#the-board).
const (
	MaxDescription = 2000     // a chat's description, in characters
	MaxPicture     = 12 << 10 // the picture of a chat or a person, in bytes
	PictureSide    = 256      // its width and height at most, in pixels
	MaxPhoto       = 32 << 20 // the file that a picture is made from, in bytes
	MaxPins        = 20       // the pinned messages of a chat; one more unpins the oldest
)

// PictureID returns the name by which views refer to a picture; empty for none.
func PictureID(picture []byte) string {
	if len(picture) == 0 {
		return ""
	}
	return Sum(picture).String()
}

// PinsView lists the pinned messages of a chat, the one that was pinned last first.
type PinsView struct {
	Messages []MessageView `json:"messages"`
}

// MaxFolder limits the name of a folder, in characters.
const MaxFolder = 40

// LocationView is a place on earth, in degrees of WGS 84.
type LocationView struct {
	Latitude  float64 `json:"latitude"`
	Longitude float64 `json:"longitude"`
	AccuracyM int     `json:"accuracy_m,omitempty" doc:"By how many metres it may be off."`
	Label     string  `json:"label,omitempty" doc:"The further lines of the message."`
}

// LinkPreview is what the sender of a link says of its page.
type LinkPreview struct {
	URL         string `json:"url" maxLength:"4096" doc:"One of the links of the text."`
	Domain      string `json:"domain,omitempty" doc:"The host of the link, in ASCII. The reader's node finds it itself: always show it."`
	Title       string `json:"title"`
	Description string `json:"description,omitempty"`
	Picture     []byte `json:"picture,omitempty" doc:"A JPEG of up to 8 KiB, in base64."`
}

// LinkPreviewSettings say whether a device fetches pages for previews.
type LinkPreviewSettings struct {
	On bool `json:"on"`
}

// MaxInCall is how many devices can be in one call.
const MaxInCall = 16

// These limit a call while a browser takes part, which sends a copy of its media to each other device.
const (
	MaxInCallWithBrowser   = 8
	MaxPicturesWithBrowser = 4 // cameras and screens
)

// These limit the parts of a CallSignal, in bytes.
const (
	MaxSignalRound = 64
	MaxSignalSDP   = 32 << 10
)

// CallSignal is one side's current description of the WebRTC connection between two pages.
type CallSignal struct {
	Round string `json:"round" maxLength:"64" doc:"Names one attempt to connect. The side with the smaller session chooses it, and offers."`
	SDP   string `json:"sdp" maxLength:"32768" doc:"The offer or answer, with the candidates so far. Empty: the round has failed, so offer again."`
}

// CallRelay is the TURN relay of a chat's server, in the form of WebRTC's RTCIceServer.
type CallRelay struct {
	URLs       []string `json:"urls"`
	Username   string   `json:"username"`
	Credential string   `json:"credential"`
}

// CallView is the call of a chat as this device sees it. A chat has one call at most.
type CallView struct {
	Chat   string `json:"chat"`
	Serial uint64 `json:"serial" doc:"Of two views of a chat's call, the one with the higher serial is newer, within one run of the node."`
	// People is empty if there is no call.
	People  []CallerView `json:"people" doc:"The devices that are in the call, in the order in which this one learned of them. Empty: there is no call."`
	Message string       `json:"message,omitempty" doc:"The message that stands for the call in the chat."`
	BeganAt *time.Time   `json:"began_at,omitempty"`
	// AnsweredAt is where the length of a call counts from.
	AnsweredAt *time.Time `json:"answered_at,omitempty" doc:"When a second person came into the call."`
	Session    string     `json:"session,omitempty" doc:"Set while this device is in the call. Each joining has another one."`
	Ringing    bool       `json:"ringing,omitempty" doc:"The other person of a chat of two calls the user."`
	Waiting    bool       `json:"waiting,omitempty" doc:"The user calls the other person of a chat of two, who has not answered yet."`
	Lost       bool       `json:"lost,omitempty" doc:"The other person of a chat of two was cut off, and may come back."`
	// Forwarder is missing while two talk directly, and outside the call.
	Forwarder *Peer   `json:"forwarder,omitempty" doc:"The device that passes on what this one sends. Missing while two talk directly, and outside the call."`
	Ended     CallEnd `json:"ended,omitempty" enum:"left,no_answer,declined,hung_up,alone,out" doc:"Why this device has just left the call. Missing if its connection has ended."`
	// These two refine Waiting and Ended, whose values programs rely on.
	Unreachable bool `json:"unreachable,omitempty" doc:"With waiting, or the end no_answer: no device of the other person was reached, so it has not rung."`
	CutOff      bool `json:"cut_off,omitempty" doc:"With the ends hung_up and alone: no goodbye came. The others were lost, or are in a new call."`
}

// CallerView is one device in a call. Outside the call, only who and what it is is known, and while it rings its Picture.
type CallerView struct {
	Peer
	Session  string      `json:"session" doc:"Names this joining of the device, for POST /chats/{chat}/call/feeds."`
	Muted    bool        `json:"muted,omitempty"`
	Speaking bool        `json:"speaking,omitempty"`
	Poor     bool        `json:"poor,omitempty" doc:"Its connection loses or delays much, or it is not heard at all."`
	Picture  CallPicture `json:"picture,omitempty" enum:"camera,screen" doc:"What it shows."`
	Paused   bool        `json:"paused,omitempty" doc:"Its picture does not arrive here: there is room only for the voices."`

	Browser        bool   `json:"browser,omitempty" doc:"It runs in a browser, and has no feed."`
	MissesBrowsers bool   `json:"misses_browsers,omitempty" doc:"It and the call's browsers do not hear each other: it has an earlier release, or has joined without pairs."`
	Paired         bool   `json:"paired,omitempty" doc:"Its page and this device's connect to each other: see /chats/{chat}/call/signals."`
	Signal         string `json:"signal,omitempty" doc:"Changes with each new signal that it sends."`
}

// CallPicture is what a device shows in a call.
type CallPicture string

// What a device can show. It shows one at a time.
const (
	PictureNone   CallPicture = "none"
	PictureCamera CallPicture = "camera"
	PictureScreen CallPicture = "screen"
)

// CallEnd says why a device has left a call.
type CallEnd string

// The reasons.
const (
	CallLeft     CallEnd = "left" // the user has hung up, or joined another call
	CallNoAnswer CallEnd = "no_answer"
	CallDeclined CallEnd = "declined"
	CallHungUp   CallEnd = "hung_up" // the other person of a chat of two has left
	CallAlone    CallEnd = "alone"   // nobody else was there for a long time
	CallOut      CallEnd = "out"     // the device is no longer in the chat, or its user has blocked the others
)

// CallChange changes what it names of this device's part in a call.
type CallChange struct {
	Muted   *bool       `json:"muted,omitempty" doc:"The node sends no sound while this is true."`
	Picture CallPicture `json:"picture,omitempty" enum:"none,camera,screen" doc:"What the video track shows. With none, the node sends no picture."`
}

// CallOffer asks to join the call of a chat, or to start one.
type CallOffer struct {
	Offer  string `json:"offer" maxLength:"65536" doc:"A WebRTC offer (SDP) to send one Opus track, and perhaps one VP8 track. It needs no candidates. Empty in the browser app."`
	Pairs  bool   `json:"pairs,omitempty" doc:"The caller connects to each browser in the call itself. Without this, they do not hear each other."`
	Resume bool   `json:"resume,omitempty" doc:"Join only if there is a call, and start none."`
	// Message keeps the consent to one call from carrying into the next.
	Message string `json:"message,omitempty" maxLength:"128" doc:"Join only the call that has this message, and start none."`
	CallChange
}

// CallAnswer completes a WebRTC connection to the node.
type CallAnswer struct {
	Answer  string `json:"answer" doc:"SDP, with all candidates."`
	Session string `json:"session" doc:"The joining whose sound and picture the connection carries."`
}

// CallLineView is what a chat keeps of a call. Whether it still goes on, only CallView says.
type CallLineView struct {
	Answered bool   `json:"answered,omitempty" doc:"Another person than the caller was in it."`
	Joined   bool   `json:"joined,omitempty" doc:"The user was in it, on any device."`
	Declined bool   `json:"declined,omitempty" doc:"The person who was called has declined it."`
	LengthMs uint32 `json:"length_ms,omitempty" doc:"From the answer on. Missing while it goes on, if nobody answered, and if its last device was lost."`
	Ended    bool   `json:"ended,omitempty" doc:"Its last device has left. Missing while it goes on, and if that device was lost."`
	Merged   bool   `json:"merged,omitempty" doc:"It met another call of the chat, and went on as that one. Nobody has missed it."`
}

// AppView is a mini app in a message. Its archive is the message's file.
type AppView struct {
	Name     string        `json:"name"`
	Document string        `json:"document,omitempty"` // the name of what people edit in it
	Summary  string        `json:"summary,omitempty"`  // how things stand, as the app says
	Notes    []AppNoteView `json:"notes,omitempty"`    // what has happened in it, the newest last
	Serial   uint64        `json:"serial"`             // of the last update; 0: there is none
	Pending  int           `json:"pending,omitempty"`  // updates that have no place in the order yet
	Full     bool          `json:"full,omitempty"`     // it takes no more updates
}

// AppNoteView is something that happened in a mini app, in the app's words.
type AppNoteView struct {
	Text   string    `json:"text"`
	By     Peer      `json:"by"`
	SentAt time.Time `json:"sent_at"`
	Href   string    `json:"href,omitempty"` // the place in the app where it happened
}

// Everybody stands for all members where a mini app says whom to notify.
const Everybody = "*"

// AppUpdate is what a mini app tells all its copies.
type AppUpdate struct {
	Payload  json.RawMessage `json:"payload"`
	Info     string          `json:"info,omitempty"`     // what has happened, in a few words
	Document string          `json:"document,omitempty"` // the new name of what people edit in it
	Summary  string          `json:"summary,omitempty"`  // how things stand now
	Href     string          `json:"href,omitempty"`     // the place in the app where info happened, such as index.html#day2
	// Notify has a text for each person who should get a notification, by account or by address in the app.
	// "*" is everybody.
	Notify map[string]string `json:"notify,omitempty"`
}

// AppUpdateView is an update with its place in the order of the chat, which is the same on
// every member. Later updates have higher serials.
type AppUpdateView struct {
	AppUpdate
	Serial  uint64     `json:"serial"`
	By      PersonView `json:"by"`
	Address string     `json:"address"` // what that person is called in this app
	SentAt  time.Time  `json:"sent_at"`
}

// AppUpdatesView are the updates after a serial.
type AppUpdatesView struct {
	Updates []AppUpdateView `json:"updates"`
	Last    uint64          `json:"last"` // serial of the last update that there is now
	// Earlier is how many updates there are up to the serial. If a running app has had another
	// number, or Generation has changed, the order was completed later: the app has to begin anew.
	Earlier    int    `json:"earlier"`
	Generation uint64 `json:"generation"`
}

// ImportType is the media type of the file in which an imported chat is shared (spec/formats.md#imported-chats).
const ImportType = "application/vnd.demes.import+zip"

// DateOrder says how the three numbers of a date are read.
type DateOrder string

// The orders of day, month and year.
const (
	DayFirst   DateOrder = "dmy"
	MonthFirst DateOrder = "mdy"
	YearFirst  DateOrder = "ymd"
)

// NewImport is what the user says about an export of another messenger.
type NewImport struct {
	Dates   DateOrder            // empty: as the file shows
	From    string               // the title of one chat, if the file has several
	Members map[string]AccountID // by name in the file, whom the user takes that person for
	Share   bool                 // the members get it
	DryRun  bool                 // only say what the file has
	// Oversized is how many bytes of a tar archive are in files that can never fit. They need no room on the disk.
	Oversized int64
	// Resumable makes an interruption pause the import. Name is that of its file, which a PausedImport repeats.
	Resumable bool
	Name      string
}

// ImportStatus is what a device is doing with imports.
type ImportStatus struct {
	Running []ImportProgress `json:"running" doc:"The oldest first."`
	Paused  *PausedImport    `json:"paused,omitempty" doc:"A device has at most one. The next resumable import replaces it."`
}

// ImportStage is a part of an import's work.
type ImportStage string

// The stages of an import, in their order.
const (
	ImportReading ImportStage = "reading"
	ImportStoring ImportStage = "storing"
	ImportSharing ImportStage = "sharing"
)

// ImportProgress is how far a stage of an import has come.
type ImportProgress struct {
	Chat  string      `json:"chat"`
	Stage ImportStage `json:"stage" enum:"reading,storing,sharing"`
	Done  int64       `json:"done" doc:"An estimate in bytes. A stage can end below the total, or go on after it."`
	Total int64       `json:"total"`
}

// PausedImport is a resumable import that was interrupted. It has what is needed to repeat the call.
type PausedImport struct {
	Chat     string            `json:"chat"`
	Name     string            `json:"name" doc:"Of the file."`
	Size     int64             `json:"size" doc:"Of the file, in bytes."`
	Dates    DateOrder         `json:"dates,omitempty" enum:"dmy,mdy,ymd"`
	From     string            `json:"from,omitempty"`
	Members  map[string]string `json:"members" doc:"Accounts, by name in the file."`
	Share    bool              `json:"share"`
	Stored   int64             `json:"stored" doc:"How many bytes a repeated call need not store again."`
	Unshared []string          `json:"unshared,omitempty" doc:"If set, all is stored and the file is not needed: share these imports to finish."`
}

// ImportView is a chat from another messenger. Nothing in it is signed by the people whom it names.
type ImportView struct {
	ID       string         `json:"id" doc:"Empty after a dry run."`
	Source   string         `json:"source" enum:"whatsapp,telegram,demes," doc:"Empty if the import is not on this device yet."`
	Messages int            `json:"messages"`
	People   []string       `json:"people" doc:"The names in the file, those with the most messages first."`
	Authors  []ImportAuthor `json:"authors" doc:"More about the same people."`
	First    time.Time      `json:"first,omitzero"`
	Last     time.Time      `json:"last,omitzero"`
	Files    int            `json:"files" doc:"Pictures, voice messages and other files that came with it."`
	Size     int64          `json:"size,omitempty" doc:"About the size of the file that shares it, in bytes. A dry run stops counting above the largest file that travels by mail."`
	Missing  int            `json:"missing" doc:"Messages whose file the export lacks."`
	Skipped  int            `json:"skipped" doc:"How much of the file is not imported, such as the other messenger's lines about who joined."`
	LeftOut  []LeftOut      `json:"left_out,omitempty" doc:"Only in the answer to an import: what skipped counts, by reason."`
	Known    int            `json:"known,omitempty" doc:"Only in the answer to an import: messages of the file that the user's earlier imports have. They are not added again."`
	Chats    []ExportedChat `json:"chats,omitempty" doc:"Only after a dry run of a file with several chats: choose one with from. All else is empty then."`
	Dates    []DateReading  `json:"dates,omitempty" doc:"Only after a dry run of a file whose dates can be read in several ways: choose one."`
	By       *Peer          `json:"by,omitempty" doc:"Who imported it. That person vouches for it, and nobody else."`
	Mine     bool           `json:"mine,omitempty" doc:"The user imported it."`
	Message  string         `json:"message,omitempty" doc:"The message with which it was shared. Without one, only this device has it."`
	Existing bool           `json:"existing,omitempty" doc:"The chat had this import already, so nothing was added."`
	Overlaps bool           `json:"overlaps,omitempty" doc:"Only in the answer to an import: the chat has another import of the same people and days, so messages may show twice."`
	Problem  *ProblemView   `json:"problem,omitempty" doc:"Why it cannot be read."`
	Place    Place          `json:"place,omitempty" doc:"Only in the answer that shares it: what became of the place where its photos and videos were taken. With unsure, the members do not get those from which it cannot be removed."`

	LastMessage string `json:"last_message,omitempty" doc:"The id of its last message. The others have the same first part, and their numbers as the second. A message that another import had first is listed under that one's id, and both work."`

	OverLimit *OverLimit `json:"over_limit,omitempty" doc:"Only in the answer to an import: the files that do not fit into it. Their messages are imported, and count as missing."`

	Unused *UnusedFiles `json:"unused,omitempty" doc:"Only in the answer to an import: the files of the export that no message names. They are not imported."`

	Whole     *ImportExtent `json:"whole,omitempty" doc:"The whole export. The other fields describe what it has added to earlier imports. Missing if it cannot be read."`
	Elsewhere int           `json:"elsewhere,omitempty" doc:"Only in the list: how many messages of the whole export other imports have too, with their files. They stay on this device if it is deleted."`
	KeepsIDs  []string      `json:"keeps_ids,omitempty" doc:"The first parts of the ids that its messages have kept from earlier imports."`
}

// OverLimit describes the files of an export that do not fit into an import.
type OverLimit struct {
	Count int            `json:"count"`
	Size  int64          `json:"size" doc:"Of all of them, in bytes."`
	Files []ImportedFile `json:"files" doc:"The 1,000 largest, without their types."`
}

// UnusedFiles describes the files of an export that no message names.
type UnusedFiles OverLimit

// ImportExtent describes all messages of an export.
type ImportExtent struct {
	Messages int            `json:"messages"`
	Files    int            `json:"files"`
	First    time.Time      `json:"first,omitzero"`
	Last     time.Time      `json:"last,omitzero"`
	Authors  []ImportAuthor `json:"authors"`
}

// MaxPastName limits the name of somebody in an import, in characters.
const MaxPastName = 100

// LeftOutReason says why a part of an export is not imported.
type LeftOutReason string

// The reasons.
const (
	LeftOutNotice  LeftOutReason = "notice"  // a line of the messenger itself, such as who joined or called
	LeftOutDeleted LeftOutReason = "deleted" // what stands for a deleted message
	LeftOutEmpty   LeftOutReason = "empty"   // a message of which the export has no content
	LeftOutHeading LeftOutReason = "heading" // a line before the first message
	LeftOutPresent LeftOutReason = "present" // a message of a saved chat that the chat still has
)

// LeftOut is all that is not imported for one reason.
type LeftOut struct {
	Reason LeftOutReason `json:"reason" enum:"notice,deleted,empty,heading,present" doc:"notice: the messenger's own lines. deleted: deleted messages. empty: messages without content in the export. heading: lines before the first message. present: messages of a saved chat that the chat still has."`
	Count  int           `json:"count"`
	Lines  []LeftOutLine `json:"lines" doc:"The first 1,000."`
}

// LeftOutLine is a line or message of an export that is not imported.
type LeftOutLine struct {
	Number int    `json:"number" doc:"Of the line in WhatsApp's text, or of the message in Telegram's or a saved chat, from 1."`
	Text   string `json:"text" doc:"Its first 300 characters."`
}

// ExportedChat is one of the chats in a file.
type ExportedChat struct {
	Title    string `json:"title" doc:"No other chat of the file has it."`
	Messages int    `json:"messages" doc:"With the messenger's own lines."`
}

// ImportAuthor is somebody whom an import names.
type ImportAuthor struct {
	Name     string `json:"name"`
	Messages int    `json:"messages"`
	Account  string `json:"account,omitempty" doc:"The member whom the importer takes this person for."`
}

// DateReading is one way to read the dates of a file.
type DateReading struct {
	Order DateOrder `json:"order" enum:"dmy,mdy,ymd"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// ImportedMessage is a message of an import.
type ImportedMessage struct {
	Number  int           `json:"number" doc:"Its place in the import, from 1."`
	Name    string        `json:"name"`
	SentAt  time.Time     `json:"sent_at"`
	Text    string        `json:"text"`
	Edited  bool          `json:"edited,omitempty"`
	File    *ImportedFile `json:"file,omitempty"`
	Missing bool          `json:"missing,omitempty" doc:"It had a file, which the export lacks."`

	Spoiler   bool      `json:"spoiler,omitempty" doc:"Its file is to be covered until the reader asks for it."`
	Doubtful  bool      `json:"doubtful,omitempty" doc:"It may be a line of the other messenger itself, or a part of the message before it. Its name is ? if it has none."`
	SourceID  int64     `json:"source_id,omitempty" doc:"Its id in the other messenger, if the export has ids."`
	ChangedAt time.Time `json:"changed_at,omitzero" doc:"The time of its last edit or reaction, if the export has that."`
}

// ImportedFile is the file of an imported message.
type ImportedFile struct {
	Name  string `json:"name"`
	Type  string `json:"type"`
	Size  int64  `json:"size"`
	Voice bool   `json:"voice,omitempty" doc:"A saved chat marks it as a voice message. Any audio/ogg counts as one too."`
}

// ImportedPage is a part of an import.
type ImportedPage struct {
	Messages []ImportedMessage `json:"messages" doc:"Oldest first."`
	Next     int               `json:"next,omitempty" doc:"If more follow: the after of the next page."`
}

// ImportMark says where an imported message comes from. Its importer vouches for it, and nobody else.
type ImportMark struct {
	Import  string `json:"import" doc:"The id of the import."`
	Number  int    `json:"number" doc:"Its place in the import, from 1."`
	Source  string `json:"source" enum:"whatsapp,telegram,demes"`
	By      Peer   `json:"by" doc:"Who imported it."`
	Account string `json:"account,omitempty" doc:"The member whom the importer takes its author for."`
	Edited  bool   `json:"edited,omitempty"`
	Missing bool   `json:"missing,omitempty" doc:"It had a file, which the export lacks."`

	Spoiler  bool `json:"spoiler,omitempty" doc:"Its file is to be covered until the reader asks for it."`
	Doubtful bool `json:"doubtful,omitempty" doc:"It may be a line of the other messenger itself, or a part of the message before it."`
}

// PastQuery selects a page of the messages that were imported into a chat. At most one of the first four is set.
type PastQuery struct {
	After, Before, Around *EventID
	Since                 time.Time
	Limit                 int
}

// PastPage is a page of the messages that were imported into a chat.
type PastPage struct {
	Messages []MessageView `json:"messages" doc:"Oldest first. They have the field imported, and no position."`
	HasOlder bool          `json:"has_older"`
	HasNewer bool          `json:"has_newer"`
	Total    int           `json:"total,omitempty" doc:"How many imported messages the chat has."`
}

// AsImported returns a hit that has the field Imported in the form of the search of imports.
func (h HitView) AsImported() ImportedHit {
	return ImportedHit{Chat: h.Chat, Import: h.Imported.Import, Number: h.Imported.Number, Message: h.Message, Name: h.Author.Name, SentAt: h.SentAt, Parts: h.Parts}
}

// ImportedHit is an imported message that a search has found.
type ImportedHit struct {
	Chat   string        `json:"chat"`
	Import string        `json:"import"`
	Number int           `json:"number"`
	Name   string        `json:"name"`
	SentAt time.Time     `json:"sent_at"`
	Parts  []SnippetPart `json:"parts" doc:"The part of its text around the first match."`

	Message string `json:"message,omitempty" doc:"Its id, for replies and stars."`
}

// Skipped is a chat or an import that a search had to leave out, so it may have further hits.
type Skipped struct {
	Chat    string      `json:"chat" doc:"Empty if a search of all chats waits for the index."`
	Import  string      `json:"import,omitempty" doc:"Missing if the whole chat, or all its imports, were left out."`
	Problem ProblemView `json:"problem"`
}
