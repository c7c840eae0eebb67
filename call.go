package demes

import "time"

// MaxInCall is how many devices can be in one call.
const MaxInCall = 16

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

// CallerView is one device in a call. Outside the call, only who it is is known.
type CallerView struct {
	Peer
	Session  string      `json:"session" doc:"Names this joining of the device, for POST /chats/{chat}/call/feeds."`
	Muted    bool        `json:"muted,omitempty"`
	Speaking bool        `json:"speaking,omitempty"`
	Poor     bool        `json:"poor,omitempty" doc:"Its connection loses or delays much, or it is not heard at all."`
	Picture  CallPicture `json:"picture,omitempty" enum:"camera,screen" doc:"What it shows."`
	Paused   bool        `json:"paused,omitempty" doc:"Its picture does not arrive here: there is room only for the voices."`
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
	Offer  string `json:"offer" maxLength:"65536" doc:"A WebRTC offer (SDP) to send one Opus track, and perhaps one VP8 track. It needs no candidates."`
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
}
