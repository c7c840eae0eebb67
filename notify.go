package demes

// NotifyView is what a notification says. It lacks what NotifySettings hide.
type NotifyView struct {
	Title   string `json:"title"` // of the chat
	From    string `json:"from"`
	Text    string `json:"text"`    // of the last message, or its beginning; without one, what it brings, in English
	Message string `json:"message"` // its id
	Mention bool   `json:"mention"`
	Count   int    `json:"count"` // messages that came at once
	// Change is set if somebody has joined. From is that person then, and there is no message.
	Change *ChangeView `json:"change,omitempty"`
	// Disappears: the message has a timer. Do not give its text to anything that would keep it.
	Disappears bool `json:"disappears,omitempty"`
	// Uncaptioned counts the files of a message without a text, if Text describes them in English.
	Uncaptioned int `json:"uncaptioned,omitempty" doc:"The number of files, if text only describes them."`

	Kind       NotifyKind `json:"kind,omitempty" enum:"photo,video,voice,file,poll,app,call" doc:"What the message brings besides text."`
	DurationMs uint32     `json:"duration_ms,omitempty" doc:"Of a voice message."`
	Hidden     bool       `json:"hidden,omitempty" doc:"The user hides what messages say. If names are hidden too, title and from are empty."`
	Silent     bool       `json:"silent,omitempty" doc:"The user wants no sound."`
	Corrects   bool       `json:"corrects,omitempty" doc:"Nothing new has come: this takes the place of the chat's last notification, which is no longer true."`
}

// NotifyKind says what a message brings besides text.
type NotifyKind string

// The kinds. Files of several kinds are NotifyFile.
const (
	NotifyPhoto NotifyKind = "photo"
	NotifyVideo NotifyKind = "video"
	NotifyVoice NotifyKind = "voice"
	NotifyFile  NotifyKind = "file"
	NotifyPoll  NotifyKind = "poll"
	NotifyApp   NotifyKind = "app"
	NotifyCall  NotifyKind = "call"
)

// NotifyShow says how much a notification shows.
type NotifyShow string

// How much a notification can show.
const (
	ShowText    NotifyShow = "text"    // the chat, the sender and the message
	ShowName    NotifyShow = "name"    // the chat and the sender
	ShowNothing NotifyShow = "nothing" // only that there is something new
)

// NotifySettings hold for all notifications of this device, however they are shown.
type NotifySettings struct {
	Sound bool       `json:"sound"`
	Show  NotifyShow `json:"show" enum:"text,name,nothing" doc:"With text, a notification shows chat, sender and message. With name, it leaves out the message."`
}

// NotifyChange changes the settings that it names.
type NotifyChange struct {
	Sound *bool       `json:"sound,omitempty"`
	Show  *NotifyShow `json:"show,omitempty" enum:"text,name,nothing"`
}
