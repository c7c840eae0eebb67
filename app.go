package demes

import (
	"encoding/json"
	"time"
)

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
